import CorbelAPI
import Revisions

/// A layer's objects as they are applied, with secrets filled in and the layer's label on each.
struct LayerManifests {
    /// In the order in which they are applied.
    let objects: [Unstructured]
    /// The same objects with fingerprints in place of the sensitive values. Only these are hashed.
    let masked: [Unstructured]
    /// The sensitive variables whose values are missing.
    let missingSecrets: [String]

    /// The manifests of a layer that has been removed.
    static let none = LayerManifests(RevisionLayer(profile: "", name: "", type: .addon), secrets: SensitiveValues())

    init(_ layer: RevisionLayer, secrets: SensitiveValues) {
        let (objects, missing) = Self.objects(of: layer, filledWith: secrets.values)
        self.objects = objects
        masked = secrets.values.isEmpty ? objects : Self.objects(of: layer, filledWith: secrets.fingerprints).objects
        missingSecrets = missing.sorted()
    }

    private static func objects(
        of layer: RevisionLayer, filledWith values: [String: String]
    ) -> (objects: [Unstructured], missing: Set<String>) {
        var missing: Set<String> = []
        let prepared = layer.manifests.map { manifest in
            let filled = SecretPlaceholder.filling(manifest.json, with: values)
            missing.formUnion(filled.missing)
            return Self.prepared(Unstructured(json: filled.tree), layer: layer.name)
        }
        let places = prepared.map { LayerPlan.place(of: $0.groupKind) }
        let order = prepared.indices.sorted { (places[$0], $0) < (places[$1], $1) }
        return (order.map { prepared[$0] }, missing)
    }

    /// Whether the layer has the object or, if it is a namespace, objects in it.
    func needs(_ key: ObjectKey) -> Bool {
        objects.contains { object in
            if key.kind == Namespace.groupKind, object.namespace == key.name { return true }
            return object.key == key || Self.mayBeSame(object.key, key)
        }
    }

    /// Whether two keys may refer to the same object. For an unwatched kind, it is unknown which namespace the server
    /// gives an object whose manifest names none.
    private static func mayBeSame(_ one: ObjectKey, _ other: ObjectKey) -> Bool {
        one.kind == other.kind && one.name == other.name && (one.namespace.isEmpty || other.namespace.isEmpty)
            && !LayerPlan.observedKinds.contains(one.kind)
    }

    /// The metadata that an API server assigns. Exported manifests contain it, and another API server would reject it,
    /// or garbage-collect the object because its owner does not exist there.
    private static let assignedFields = [
        "creationTimestamp", "deletionGracePeriodSeconds", "deletionTimestamp", "generation", "managedFields",
        "ownerReferences", "resourceVersion", "selfLink", "uid",
    ]

    private static func prepared(_ manifest: Unstructured, layer: String) -> Unstructured {
        var object = manifest
        object.json["metadata", "labels", LayerInventory.layerLabel] = .string(layer)
        object.json["status"] = nil
        // Keep the nulls that many tools write. Dropping them would change the digest, and so reapply every layer.
        for field in assignedFields where object.json["metadata", field]?.isNull == false {
            object.json["metadata", field] = nil
        }
        // Default the namespace as the API server does, so that the manifest's key matches the live object's.
        if LayerPlan.clusterKinds.contains(object.groupKind) {
            object.namespace = ""
        } else if object.namespace.isEmpty, LayerPlan.observedKinds.contains(object.groupKind) {
            object.namespace = "default"
        }
        guard object.groupKind == Secret.groupKind, let texts = object.json["stringData"]?.stringMap else {
            return object
        }
        // The server stores only `data`, so a manifest needs the same form to be compared with it.
        for (key, text) in texts { object.json["data", key] = .string(Base64.encode(Array(text.utf8))) }
        object.json["stringData"] = nil
        return object
    }
}
