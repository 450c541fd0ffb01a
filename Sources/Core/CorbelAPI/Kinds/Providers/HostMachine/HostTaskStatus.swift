/// An agent's report on its task: `HostMachine.status.task`.
public struct HostTaskStatus: JSONView, FieldValue {
    public final class Fields: Sendable {
        public let id = Field<String>("id", "The ID of the task.")
        public let type = Field<HostTask.TaskType?>("type", "The type of the task.", .extensible)
        public let phase = Field<Phase>("phase", "The phase of the task.", ifAbsent: .accepted)
        public let cause = Field<Cause?>("cause", "Whether the host or the cluster caused the failure.")
        public let reason = Field<Reason?>("reason", "Why the task is in this phase.", .extensible)
        public let message = Field<String>("message", "A human-readable message with details.", .omitEmpty)
        public let since = Field<Timestamp?>("since", "When the phase started.")
        public let repairTarget = Field<String?>("repairTarget", "The target revision, if the task is a repair.")
        public let progress = Field<Int?>("progress", "The progress of a long step in per cent.", .range(0...100))
        public let result = Field<SnapshotResult?>(
            "result", "The snapshot that a SnapshotDatastore task has saved.", .extensible)
    }

    public static let fields = Fields()
    public var json: JSONValue

    /// Returns `nil` if the report has no ID, or a phase that this release does not know.
    public init?(json: JSONValue) {
        self.json = json
        guard has(\.id), has(\.phase) else { return nil }
    }

    public init(
        id: String, type: HostTask.TaskType? = nil, phase: Phase, cause: Cause? = nil, reason: Reason? = nil,
        message: String = "", since: Timestamp? = nil, progress: Int? = nil, result: SnapshotResult? = nil
    ) {
        json = [:]
        self.id = id
        self.type = type
        self.phase = phase
        self.cause = cause
        self.reason = reason
        self.message = message
        self.since = since
        self.progress = progress
        self.result = result
    }

    public static func decodeField(_ json: JSONValue) -> HostTaskStatus? { HostTaskStatus(json: json) }

    /// Whether the hub has assigned the task, because Kubernetes was down at the site.
    public var isRepair: Bool { self.repairTarget != nil }

    public enum Phase: String, CaseIterable, FieldValue {
        case accepted = "Accepted"
        case downloading = "Downloading"
        case writing = "Writing"
        /// All non-disruptive steps are done; the host waits for the gate.
        case prepared = "Prepared"
        case applying = "Applying"
        case rebooting = "Rebooting"
        case validating = "Validating"
        case done = "Done"
        /// The host has rolled back to its previous state and is a member again.
        case reverted = "Reverted"
        case failed = "Failed"
        case refused = "Refused"

        public var isFinal: Bool {
            switch self {
            case .done, .reverted, .failed, .refused: true
            default: false
            }
        }

        /// Whether the host is past the task's gate, and has not finished.
        public var isPastGate: Bool { self == .applying || self == .rebooting || self == .validating }
    }

    /// The cause of a failure. Only a failure that the host caused marks the image as failed on that host.
    public enum Cause: String, CaseIterable, FieldValue {
        case host = "Host"
        case cluster = "Cluster"
    }
}

/// A saved snapshot of the datastore.
public struct SnapshotResult: NestedObject {
    public final class Fields: Sendable {
        public let path = Field<String?>("path", "The path of the file on the host.")
        public let revision = Field<Int64?>("revision", "The datastore's revision at the time of the snapshot.")
        public let bytes = Field<Int64?>("totalSize", "The size of the file in bytes.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}
