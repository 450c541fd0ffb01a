import ControlLoop
public import CorbelAPI
import Revisions

/// The objects that a layer has put into the cluster, recorded in a ConfigMap beside the Cluster. An object is
/// recorded before it is applied, so that a crash never leaves one that would not be pruned.
struct LayerInventory: Hashable {
    struct Entry: Hashable {
        /// Replaces the digest of an object that is being deleted. No manifest has it, so any manifest is applied
        /// again.
        static let deleted = "deleted"

        /// The digest of the manifest that was last applied; empty before the first time.
        var digest = ""
        /// The last correction of the object, or `nil` if there was none.
        var correction: DriftCorrection?
        /// The hash of the configuration that its pods read when it was installed.
        var configuration: String?
        /// The hash of the data that was last applied, if the object is a ConfigMap or a Secret.
        var dataHash: String?
        /// The count to which another client had scaled a StatefulSet when a `VolumeResize` replaced it.
        var replicas: Int?
        /// The count that the manifest had then. Another one there ends `replicas`.
        var scaledFrom: Int?
    }

    static let layerLabel = "corbel.dev/layer"

    let layer: String
    var entries: [ObjectKey: Entry] = [:]
    /// The digest of the manifests with which the layer was last complete and ready.
    var settled: String?
    var operation: LayerOperation?
    /// The revision that was last applied, if the layer has hooks for its deletion there.
    var revisionOfDeleteHooks: String?

    init(layer: String) { self.layer = layer }

    init(_ map: ConfigMap) {
        layer = map.label(Self.layerLabel) ?? ""
        let data = map.data
        settled = data["settled"]
        operation = data["operation"].flatMap { try? JSONValue(parsing: $0) }.flatMap(LayerOperation.init(json:))
        revisionOfDeleteHooks = data["revision"]
        let text = data["objects"] ?? "[]"
        let list = (try? JSONValue(parsing: text))?.arrayValue ?? []
        entries = Dictionary(list.map(Self.entry), uniquingKeysWith: { $1 })
    }

    /// Returns the inventory in a ConfigMap, from the index if that has parsed it.
    static func stored(in map: ConfigMap, _ snapshot: Snapshot) -> LayerInventory {
        let known = (snapshot.index as? LayerIndex)?.layers[map.label(layerLabel) ?? ""]
        return known.flatMap { $0.map == map ? $0.inventory : nil } ?? LayerInventory(map)
    }

    /// Returns the inventories of all layers of a cluster.
    static func maps(of scope: ClusterScope) -> [ConfigMap] {
        scope.list(ConfigMap.self).filter { $0.label(layerLabel) != nil }
    }

    /// Drops the entries of all other objects.
    mutating func retain(_ keys: [ObjectKey]) {
        let wanted = Set(keys)
        entries = entries.filter { wanted.contains($0.key) }
    }

    /// The ConfigMap has no owner. A restore replaces the Cluster, and the layers must not be installed a second time.
    func configMap(over present: ConfigMap?, scope: ClusterScope) -> ConfigMap {
        var map = present ?? ConfigMap(namespace: scope.namespace, name: ObjectName.inventory(layer, of: scope.name))
        if present == nil { map.labels = [WellKnown.clusterName: scope.name, Self.layerLabel: layer] }
        let list = entries.sorted { $0.key < $1.key }.map { Self.json($0.key, $0.value) }
        map.data = ["objects": JSONValue.array(list).encodedText]
        map.data["settled"] = settled
        map.data["operation"] = operation?.json.encodedText
        map.data["revision"] = revisionOfDeleteHooks
        return map
    }

    private static func entry(_ json: JSONValue) -> (ObjectKey, Entry) {
        let kind = GroupKind(json["group"]?.stringValue ?? "", json["kind"]?.stringValue ?? "")
        let key = ObjectKey(
            kind, namespace: json["namespace"]?.stringValue ?? "", name: json["name"]?.stringValue ?? "")
        var entry = Entry(digest: json["digest"]?.stringValue ?? "")
        entry.configuration = json["configuration"]?.stringValue
        entry.dataHash = json["data"]?.stringValue
        entry.replicas = json["replicas"]?.intValue
        entry.scaledFrom = json["scaledFrom"]?.intValue
        if let version = json["corrected"]?.stringValue ?? json["corrected"]?.intValue.map(String.init) {
            entry.correction = DriftCorrection(
                version: version, count: json["corrections"]?.intValue ?? 0,
                at: json["correctedAt"]?.stringValue.flatMap(Timestamp.init(rfc3339:)))
        }
        return (key, entry)
    }

    private static func json(_ key: ObjectKey, _ entry: Entry) -> JSONValue {
        var json: JSONValue = [
            "group": .string(key.kind.group), "kind": .string(key.kind.kind), "name": .string(key.name),
            "digest": .string(entry.digest),
        ]
        if !key.namespace.isEmpty { json["namespace"] = .string(key.namespace) }
        json["configuration"] = entry.configuration.map { .string($0) }
        json["data"] = entry.dataHash.map { .string($0) }
        json["replicas"] = entry.replicas.map { JSONValue($0) }
        json["scaledFrom"] = entry.scaledFrom.map { JSONValue($0) }
        if let correction = entry.correction {
            json["corrected"] = .string(correction.version)
            json["correctedAt"] = correction.at.map { .string($0.rfc3339) }
            if correction.count > 0 { json["corrections"] = JSONValue(correction.count) }
        }
        return json
    }
}

extension ConfigMap {
    /// Returns the label selector of the ConfigMap at a site that records what a layer has put into its cluster.
    public static func inventorySelector(layer: String, cluster: String) -> String {
        "\(WellKnown.clusterName)=\(cluster),\(LayerInventory.layerLabel)=\(layer)"
    }

    /// The objects in such a ConfigMap, sorted, and when their drift was last corrected.
    public var layerObjects: [(key: ObjectKey, corrected: Timestamp?)] {
        LayerInventory(self).entries.sorted { $0.key < $1.key }.map { ($0.key, $0.value.correction?.at) }
    }
}
