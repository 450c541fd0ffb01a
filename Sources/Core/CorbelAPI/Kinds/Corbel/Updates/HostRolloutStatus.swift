/// The progress of one host in an update: an element of `ClusterUpdate.status.hosts`.
public struct HostRolloutStatus: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>("name", "The name of the EdgeHost.")
        public let phase = Field<Phase?>("phase", "The host's phase in the rollout.")
        public let since = Field<Timestamp?>("since", "When the host entered its phase.")
        public let startedAt = Field<Timestamp?>("startedAt", "When the update first disrupted the host.")
        public let completedAt = Field<Timestamp?>("completedAt", "When the host finished its task.")
        public let drainedSeconds = Field<Int?>(
            "drainedSeconds", "The total duration of earlier drains that were interrupted.", .counter)
        public let lastDrainSeconds = Field<Int?>(
            "lastDrainSeconds", "How long the drain took that has finished last.", .counter)
        public let hasFailed = Field<Bool>(
            "failed", "Whether the host has failed in this update, and has not finished since.", .omitEmpty)
        public let taskPhase = Field<HostTaskStatus.Phase?>("task", "The phase of the host's task.")
        public let transitions = Field<[Transition]>(
            "phases", "The phases that the task has entered in the current attempt, oldest first.")
        public let message = Field<String>("message", "The agent's message about the task.", .omitEmpty)
        public let cause = Field<HostTaskStatus.Cause?>(
            "cause", "Whether the host or the cluster caused the task's failure.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public enum Phase: String, CaseIterable, FieldValue {
        /// The host has no task yet.
        case pending = "Pending"
        /// The host is running the steps that disrupt nothing, such as the download.
        case preparing = "Preparing"
        /// The host waits for its turn.
        case prepared = "Prepared"
        /// The host is cordoned, and its pods are being evicted.
        case draining = "Draining"
        case drained = "Drained"
        /// The host is running the disruptive steps.
        case applying = "Applying"
        /// The task is done, and the host has yet to become available.
        case settling = "Settling"
        case done = "Done"
        case failed = "Failed"
        /// The task failed, and the host has rolled back.
        case reverted = "Reverted"
    }

    /// The start of a phase of the host's task.
    public struct Transition: NestedObject {
        public final class Fields: Sendable {
            public let phase = Field<HostTaskStatus.Phase?>("phase", "The phase of the task.")
            public let since = Field<Timestamp?>("since", "When the phase started, by the host's clock.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }
}
