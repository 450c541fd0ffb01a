/// One layer of a profile.
public struct ProfileLayer: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>(
            "name", "The layer's name, unique among all profiles of a cluster.", .dnsLabel, .required)
        public let type = Field<LayerType>(
            "type", "The type of the layer, which determines its place in the stack.", ifAbsent: .addon, .required)
        public let pack = Field<PackReference?>(
            "pack", "The pack that the layer is built from. A layer may have only manifests instead.")
        public let values = Field<String>(
            "values", "The values that override those of the pack, as YAML. Kept as written; macros are resolved.",
            .length(0...1_000_000))
        public let manifests = Field<[ManifestText]>(
            "manifests", "Objects that the layer applies after those of the pack.", .keyed(by: "name"), .count(0...128))
        public let presets = Field<[String]>(
            "presets", "The presets of the pack, which apply before `values`.", .count(0...128), .omitEmpty)
        public let installPriority = Field<Int>(
            "installPriority", "The priority of an add-on layer: lower values are installed first.", default: 0,
            .range(-10_000...10_000))
        public let readyToProceed = Field<[ReadinessProbe]>(
            "readyToProceed",
            "Probes that must succeed before the next host is updated or removed. If unset, a layer that installs "
                + "Longhorn, Rook Ceph or Portworx has a probe of its storage.", .keyed(by: "name"), .count(0...32))
        public let volumeSnapshots = Field<[VolumeSnapshotPolicy]>(
            "volumeSnapshots", "The CSI VolumeSnapshots to take, on a schedule and before updates.", .keyed(by: "name"),
            .count(0...16), .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}

/// A reference to the pack of a layer.
public struct PackReference: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>("name", "The pack's name.", .dnsLabel, .required)
        public let version = Field<String>("version", "The pack's version.", .length(1...64), .required)
        public let registry = Field<String?>(
            "registry", "The PackRegistry to import the pack from. Without it, the hub must have the pack.", .dnsLabel)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}

/// Kubernetes objects as text: one YAML document for each, with macros.
public struct ManifestText: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>("name", "The manifest's name, unique within the layer.", .dnsLabel, .required)
        public let content = Field<String>(
            "content", "YAML documents, one object each; macros are resolved.", .length(0...1_000_000))
        public let blob = Field<BlobReference?>("blob", "A blob with the text, in place of `content`. Only for packs.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}
