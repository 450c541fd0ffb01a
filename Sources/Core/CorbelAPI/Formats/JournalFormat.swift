/// An entry of a host's journal. It has exactly one field. An older agent reads it after a rollback.
public struct JournalFormat: NestedObject {
    public final class Fields: Sendable {
        public let progress = Field<Progress?>("progress", "The progress of the current task.")
        public let finished = Field<HostTaskStatus?>("finished", "A task has finished.")
        public let leftCluster = Field<HostTaskStatus?>("leftCluster", "This task has reset the host.")
        public let running = Field<HostState?>("running", "What the host runs; null without a cluster.", .nullable)
        public let fencingToken = Field<Token?>("fencingToken", "The highest token that the host has seen.")
        public let failedImage = Field<String?>("failedImage", "The digest of an image that has failed.")
        public let clearedImage = Field<String?>("clearedImage", "The digest of an image that may be used again.")
        public let committed = Field<Slot?>("committed", "The committed slot.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The stored form of a `TaskProgress`.
    public struct Progress: NestedObject {
        public final class Fields: Sendable {
            public let task = Field<HostTask?>("task", "The task. The boot script reads its `validateTimeoutSeconds`.")
            public let step = Field<Step?>("step", "The current step.")
            public let since = Field<Timestamp?>("since", "When the step started.")
            public let previous = Field<HostState?>("previous", "What the host ran before.")
            public let newSlot = Field<Slot?>("newSlot", "The slot that the task boots into.")
            public let bootID = Field<String?>("bootID", "The boot in which the step started.")
            public let boots = Field<Int>("boots", "The starts of the new slot in a row.")
            public let clock = Field<ValidationTime?>("clock", "The time that the validation has taken.")
            public let changesAgent = Field<Bool>("changesAgent", "Whether the target has another agent.", .omitEmpty)
            public let awaitsHub = Field<Bool>(
                "awaitsHub", "Whether the new software has yet to reach the hub.", .omitEmpty)
            public let cause = Field<HostTaskStatus.Cause?>("cause", "The cause of the rollback.")
            public let reason = Field<HostTaskStatus.Reason?>("reason", "The reason of a failure or a wait.")
            public let message = Field<String>("message", "Details for people.")
            public let cannotBeUndone = Field<[String]>("cannotBeUndone", "What a rollback leaves changed.")
            public let result = Field<SnapshotResult?>("result", "The snapshot that the task has saved.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    /// The stored form of a `ValidationClock`, in milliseconds.
    public struct ValidationTime: NestedObject {
        public final class Fields: Sendable {
            public let bootID = Field<String?>("bootID", "The boot in which time was last counted.")
            public let countedTo = Field<Int64?>("countedToMilliseconds", "The uptime at that moment.")
            public let elapsed = Field<Int64?>("elapsedMilliseconds", "The time that has been counted.")
            public let excused = Field<Int64?>("excusedMilliseconds", "The time that the cluster is to blame for.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    /// The stored form of a `FencingToken`.
    public struct Token: NestedObject {
        public final class Fields: Sendable {
            public let epoch = Field<Int?>("epoch", "The cluster's epoch.")
            public let leaseTransitions = Field<Int?>("leaseTransitions", "The lease transitions in that epoch.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    /// A step of a task. The `StepSequence` defines which steps each task type takes, and in which order.
    public enum Step: String, CaseIterable, FieldValue {
        case downloading, writing
        /// Checks the version of the next Kubernetes, and imports its container images. Runs the stages that follow the
        /// writing of a slot.
        case importing
        /// Waits for the gate. Earlier steps disrupt nothing and can be abandoned; once past the gate, a task runs to
        /// its end.
        case prepared
        case switchingAgent, snapshotting, applying, rebooting, configuring, restarting, validating
        // The rollback.
        case returningAgent, undoing, configuringBack, restartingBack, rebootingBack
        /// Returns to the committed slot.
        case returning
        /// Waits until the host is healthy in its previous state.
        case settling
    }
}
