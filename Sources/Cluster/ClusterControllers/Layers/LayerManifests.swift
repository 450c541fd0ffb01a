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

    /// The metadata that an object has only at the server that stores it. Exported manifests contain it, and another
    /// server refuses it, or deletes the object because its owner does not exist there.
    private static let assignedFields = [
        "creationTimestamp", "deletionGracePeriodSeconds", "deletionTimestamp", "generation", "managedFields",
        "ownerReferences", "resourceVersion", "selfLink", "uid",
    ]

    private static func prepared(_ manifest: Unstructured, layer: String) -> Unstructured {
        var object = manifest
        object.json["metadata", "labels", LayerInventory.layerLabel] = .string(layer)
        object.json["status"] = nil
        // Nulls, which many tools write, stay: they do no harm, and a new release that dropped them would find another
        // digest, apply every layer again, and let those above it wait.
        for field in assignedFields where object.json["metadata", field]?.isNull == false {
            object.json["metadata", field] = nil
        }
        // The server does the same, and live objects have to be found by their keys.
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

/// The values of a revision's sensitive variables by name, as far as their Secrets exist.
struct SensitiveValues {
    private(set) var values: [String: String] = [:]
    /// What stands for the values where they are hashed.
    ///
    /// The hashes are in the layer's inventory and in its pods, which more people may read than Secrets. A plain hash
    /// would let them find a short value by trying. A fingerprint therefore includes the UID of the value's Secret:
    /// it is random, and only those who may read the Secret see it.
    private(set) var fingerprints: [String: String] = [:]

    init() {}

    init(of revision: ClusterRevision, _ scope: ClusterScope) {
        for variable in revision.variables {
            guard let reference = variable.secret, let secret: Secret = scope.find(reference.name),
                let encoded = secret.json["data", reference.key]?.stringValue, let bytes = Base64.decode(encoded)
            else { continue }
            values[variable.name] = String(decoding: bytes, as: UTF8.self)
            fingerprints[variable.name] = ContentDigest.sha256(Array("\(secret.uid) \(encoded)".utf8))
        }
    }
}
