/// A fully resolved layer.
public struct RevisionLayer: NestedObject {
    public final class Fields: Sendable {
        public let profile = Field<String>("profile", "The profile that contains the layer.", .required)
        public let name = Field<String>("layer", "The layer's name.", .required)
        public let type = ProfileLayer.fields.type
        public let pack = Field<String?>("pack", "The pack; absent if the layer has only manifests.")
        public let packVersion = Field<String?>("version", "The pack's version.")
        public let installPriority = Field<Int>(
            "installPriority", "The priority of an add-on layer: lower values are installed first.",
            .range(Int(Int32.min)...Int(Int32.max)))
        public let valuesText = Field<String>(
            "values", "The values in the profile, as written. Empty if they may be secret.",
            .length(0...Schema.documentLimit))
        public let values = Field<JSONValue>(
            "valuesTree", "The pack's values, overridden by those of the profile, with macros resolved.", ifAbsent: [:],
            .anyObject)
        public let manifests = Field<[Unstructured]>("manifests", "The objects to apply, in order.")
        public let content = Field<BlobReference?>(
            "content",
            "A blob that replaces `manifests` and, except in the layers os and k8s, `values` and `valuesTree`.")
        public let images = Field<[String]>(
            "images", "The container images that the layer needs, with their registries.", .omitEmpty)
        public let resources = Field<PackResources?>("resources", "What the pack needs in a cluster at least.")
        public let secretKeys = Field<[String]>(
            "secretKeys", "The entries of the layer's Secret that its objects have placeholders for.", .omitEmpty)
        public let releases = Field<[Release]>(
            "releases", "The charts that ask whether they are installed or upgraded.", .omitEmpty)
        public let readyToProceed = ProfileLayer.fields.readyToProceed
        public let volumeSnapshots = ProfileLayer.fields.volumeSnapshots
        public let hostRemovalHooks = Field<[HostRemovalHook]>(
            "hostRemovalHooks", "The layer's CronJobs that run when a host leaves.", .omitEmpty,
            .needs(.hostRemovalHooks))
        public let pinsAddresses = Field<Bool>(
            "pinsAddresses", "Whether the layer records the hosts' addresses, which therefore cannot change.",
            .omitEmpty, .needs(.renumbering))
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// What a chart was told in `.Release`, so that it is told the same until its input changes.
    public struct Release: NestedObject {
        public final class Fields: Sendable {
            public let chart = Field<String>("chart", "The chart's name.")
            public let revision = Field<Int>("revision", "`.Release.Revision`: 1 for the installation.", ifAbsent: 1)
            public let input = Field<String>("input", "The fingerprint of the chart, its namespace and its values.")
            public let firstInput = Field<String>("firstInput", "The fingerprint with which it was installed.")
        }

        public static let fields = Fields()
        public var json: JSONValue

        public init(json: JSONValue) { self.json = json }
    }

    /// Creates an empty layer. Empty fields are written too, because they are part of a revision's digest.
    public init(profile: String, name: String, type: LayerType) {
        json = [:]
        self.profile = profile
        self.name = name
        self.type = type
        self.installPriority = 0
        self.valuesText = ""
        self.values = [:]
        self.manifests = []
        self.readyToProceed = []
    }
}
