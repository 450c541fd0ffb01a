import CorbelAPI
import Revisions

/// The manifests of a layer, prepared for applying. This hashes all of them, so `LayerIndex` keeps the result.
struct LayerManifests {
    /// The layer as its revision has it, and the values that were filled in.
    let source: (layer: RevisionLayer, secrets: SensitiveValues)
    /// In the order in which they are applied, without the hooks.
    let objects: [LayerManifest]
    /// In the order in which they run.
    let hooks: [LayerHook]
    /// The digest of the objects and hooks.
    let digest: String
    /// The placeholders whose values are missing.
    let missingSecrets: [String]
    /// The hash of the data of each ConfigMap and Secret.
    let dataHashes: [ObjectKey: String]
    private let keys: Set<ObjectKey>
    /// The keys without their namespaces.
    private let names: Set<ObjectKey>
    private let namespaces: Set<String>

    /// Stands for manifests that are not needed or not at hand.
    static let empty = LayerManifests([], of: RevisionLayer(profile: "", name: "", type: .addon), SensitiveValues())

    init(_ manifests: [Unstructured], of layer: RevisionLayer, _ secrets: SensitiveValues) {
        source = (layer, secrets)
        let (name, values) = (layer.name, secrets.values)
        // The sort is stable.
        let all = manifests.map { LayerManifest($0, layer: name, values: values) }
            .sorted { $0.place < $1.place }
        let objects = all.filter { $0.object.hookEvents.isEmpty }
        let hooks = all.compactMap(LayerHook.init).sorted { ($0.weight, $0.key.name) < ($1.weight, $1.key.name) }
        let used = objects + hooks.map(\.manifest)
        self.objects = objects
        self.hooks = hooks
        digest = LayerManifest.digest(of: used.flatMap { Array($0.digest.utf8) })
        missingSecrets = Set(used.flatMap(\.missingSecrets)).sorted()
        dataHashes = objects.reduce(into: [:]) { $0[$1.key] = $1.dataHash }
        keys = Set(used.map(\.key))
        names = Set(used.map { ObjectKey($0.key.kind, name: $0.key.name) })
        namespaces = Set(used.map(\.key.namespace))
    }

    /// Whether a manifest describes the live object with this key, as in `Snapshot.object(appliedAs:)`.
    func contains(_ key: ObjectKey) -> Bool {
        if key.namespace.isEmpty { return names.contains(key) }
        return keys.contains(key) || key.namespace == "default" && keys.contains(ObjectKey(key.kind, name: key.name))
    }

    /// Whether the layer has the live object or, if it is a namespace, objects in it.
    func needs(_ key: ObjectKey) -> Bool {
        contains(key) || key.kind == Namespace.groupKind && namespaces.contains(key.name)
    }
}
