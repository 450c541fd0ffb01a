import ControlLoop
import CorbelAPI
import Digests
import Revisions

/// An object of a layer as it is applied, with secrets filled in and the layer's label.
struct LayerManifest {
    let object: Unstructured
    /// The same object with placeholders in place of the sensitive values. Only this is hashed.
    let masked: Unstructured
    let key: ObjectKey
    let place: LayerPlan.Place
    let digest: String
    /// The sensitive values in `object`.
    let secrets: [String]
    /// The placeholders whose values are missing.
    let missingSecrets: [String]
    /// The hash of its data, if it is a ConfigMap or a Secret.
    let dataHash: String?
    /// The ConfigMaps and Secrets that its pods read.
    let sources: [ObjectKey]

    init(_ manifest: Unstructured, layer: String, values: [String: String]) {
        let names = SecretPlaceholder.variables(in: manifest.json)
        masked = Self.prepared(manifest, layer: layer)
        object =
            names.isEmpty
            ? masked
            : Self.prepared(Unstructured(json: SecretPlaceholder.filling(manifest.json, with: values)), layer: layer)
        key = object.key
        place = LayerPlan.place(of: key.kind)
        digest = Self.digest(of: masked.json.encoded)
        dataHash = PodConfiguration.dataHash(of: masked)
        sources = PodConfiguration.sources(of: masked)
        secrets = names.compactMap { values[$0] }
        missingSecrets = names.filter { values[$0] == nil }
    }

    /// Returns a digest that is short enough for an inventory to have thousands. It only has to detect changes.
    static func digest(of bytes: [UInt8]) -> String { String(SHA256Digest.hexadecimal(of: bytes).prefix(16)) }

    /// The metadata that an API server assigns. Exported manifests contain it, and another API server would reject it,
    /// or garbage-collect the object because its owner does not exist there.
    static let assignedFields = [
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
        switch LayerPlan.isNamespaced(object.groupKind) {
        case true?: if object.namespace.isEmpty { object.namespace = "default" }
        case false?: object.namespace = ""
        case nil: break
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

extension Snapshot {
    /// Returns the object that a manifest with this key describes. The server drops the namespace of a cluster-scoped
    /// object, and puts a namespaced one without a namespace into `default`. A kind has only one scope, so at most one
    /// of the two keys exists.
    func object(appliedAs key: ObjectKey) -> Unstructured? {
        self[key] ?? self[key.inOtherScope]
    }
}

extension ObjectKey {
    /// The key of a manifest's object if the manifest is wrong about whether its kind has namespaces.
    var inOtherScope: ObjectKey { ObjectKey(kind, namespace: namespace.isEmpty ? "default" : "", name: name) }
}
