/// The progress of an update's layers, which follow its last host: `ClusterUpdate.status.layers`.
public struct LayerRolloutStatus: NestedObject {
    public final class Fields: Sendable {
        public let startedAt = Field<Timestamp?>("startedAt", "When the site began to apply the layers.")
        public let progress = Field<Int?>(
            "progress", "The highest count so far of applied objects, finished hooks, and new and ready pods.")
        public let progressedAt = Field<Timestamp?>(
            "progressedAt", "The start of the time that `spec.update.layerTimeout` of the cluster limits.")
        public let readySince = Field<Timestamp?>(
            "readySince", "Since when all changed layers have been ready; absent while one is not.")
        public let isReverted = Field<Bool>(
            "reverted", "Whether the layers have failed, and the site applies the previous ones again.", .omitEmpty)
        public let failedPod = Field<FailedPod?>("failedPod", "The pod because of which the update has halted.")
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    /// A pod that does not run as it should.
    public struct FailedPod: NestedObject {
        public final class Fields: Sendable {
            public let namespace = Field<String>("namespace", "The pod's namespace.")
            public let name = Field<String>("name", "The pod's name.")
            public let container = Field<String?>("container", "The container; absent if the pod has no node.")
            public let exitCode = Field<Int?>("exitCode", "The exit code of the container's last run.")
            public let log = Field<[String]>(
                "log", "The last lines of the container's log. The layers' secret values are masked.", .omitEmpty)
        }

        public static let fields = Fields()
        public var json: JSONValue

        public init(json: JSONValue) { self.json = json }
    }
}
