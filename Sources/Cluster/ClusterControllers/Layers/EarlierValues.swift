import ControlLoop
import CorbelAPI
import Revisions

/// What the objects that layers have only amended would be without them.
///
/// Server-side apply removes a field that its last manager gives up, and remembers no earlier value. So each such
/// object has a record, which is written before the object is. It is a Secret, because the object may be one. It
/// belongs to no layer, because the object may move.
struct EarlierValues {
    private static let annotation = "corbel.dev/earlier-values-of"

    private let scope: ClusterScope
    /// By the description of the object's key.
    private var records: [String: Secret] = [:]

    init(_ scope: ClusterScope) {
        self.scope = scope
        for secret in scope.snapshot.list(Secret.self, namespace: scope.namespace) {
            guard let key = secret.annotation(Self.annotation), secret.name == name(for: key) else { continue }
            records[key] = secret
        }
    }

    /// Returns the record for a live object or for a manifest.
    func record(of key: ObjectKey) -> Secret? {
        records.isEmpty ? nil : records[key.description] ?? records[key.inOtherScope.description]
    }

    /// Returns the records of all objects but these.
    func records(except keys: @autoclosure () -> [ObjectKey]) -> [Secret] {
        if records.isEmpty { return [] }
        let used = Set(keys().compactMap { record(of: $0)?.name })
        return records.values.filter { !used.contains($0.name) }.sorted { $0.name < $1.name }
    }

    /// Records the values that no layer has set, any of which the next manifest may take over.
    func save(_ live: Unstructured, _ decision: inout Decision) {
        let present = record(of: live.key)
        var values = restored(live).json
        values["status"] = nil
        for field in LayerManifest.assignedFields { values["metadata", field] = nil }
        var secret = present ?? Secret(namespace: scope.namespace, name: name(for: live.key.description))
        secret.annotations[Self.annotation] = live.key.description
        secret.encodedData = ["object": Base64.encode(values.encoded)]
        if let present { decision.update(secret, from: present) } else { decision.create(secret) }
    }

    /// Returns the object with the earlier values in all fields that a layer has set, and without the layer's marks.
    func restored(_ live: Unstructured) -> Unstructured {
        var object = live
        if let earlier = values(of: live), let json = OwnedFields(of: live)?.restoring(live.json, to: earlier) {
            object = Unstructured(json: json).keepingVolumeSizes(of: live)
            object.json["metadata", "managedFields"] = OwnedFields.managersWithoutLayers(of: live)
        }
        object.json["metadata", "labels", LayerInventory.layerLabel] = nil
        return object
    }

    /// Returns the manifest with the earlier values of the fields that a layer has set, and no longer sets. One write
    /// then makes the whole change. Such a field is given up as soon as another client changes it.
    func completing(_ manifest: Unstructured, over live: Unstructured) -> Unstructured {
        guard let earlier = values(of: live), earlier["apiVersion"] == manifest.json["apiVersion"],
            let json = OwnedFields(of: live)?.completing(manifest.json, from: earlier)
        else { return manifest }
        let completed = Unstructured(json: json)
        return live.hasKind(.volumeClaim) ? completed.keepingVolumeSizes(of: live) : completed
    }

    /// Returns the earlier data of a Secret, which no message may show.
    func secrets(of live: Unstructured) -> [String] {
        live.hasKind(Secret.groupKind) ? values(of: live)?["data"]?.stringMap?.values.sorted() ?? [] : []
    }

    private func values(of live: Unstructured) -> JSONValue? {
        guard let text = record(of: live.key)?.encodedData["object"], let bytes = Base64.decode(text) else {
            return nil
        }
        return try? JSONValue(parsing: bytes)
    }

    private func name(for key: String) -> String {
        "\(scope.name).earlier.\(LayerManifest.digest(of: Array(key.utf8)))"
    }
}
