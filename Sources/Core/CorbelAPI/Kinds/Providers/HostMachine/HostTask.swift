/// A task for a host's agent: `HostMachine.spec.task`.
public struct HostTask: JSONView, FieldValue {
    public final class Fields: Sendable {
        public let id = Field<String>("id", "The ID of the task, unique among all tasks of the host.", .required)
        public let type = Field<TaskType>("type", "The type of the task.", ifAbsent: .reloadConfiguration, .required)
        public let target = Field<HostState?>("target", "What the host runs after the task.")
        public let gate = Field<Gate>("gate", "How far the host may proceed with the task.", ifAbsent: .prepare)
        public let epoch = Field<Int>(
            "epoch", "The cluster's epoch when the task was assigned. The agent refuses tasks of older epochs.")
        public let leaseTransitions = Field<Int>(
            "leaseTransitions", "The lease transitions of the leader that assigned the task.")
        public let timeoutSeconds = Field<Int>(
            "validateTimeoutSeconds",
            "The uptime within which the host must become healthy, not counting time in which the cluster prevents it.",
            ifAbsent: Int(Defaults.validateTimeout.components.seconds), .range(HostTask.validateTimeoutSeconds))
        public let limitSeconds = Field<Int>(
            "validateLimitSeconds", "The hard limit up to which causes outside the host may extend that time.",
            ifAbsent: Int(Defaults.validateLimit.components.seconds), .range(HostTask.validateLimitSeconds))
        public let parameters = Field<TaskParameters>(
            "parameters", "The parameters of the task's type.", .extensible, .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue

    /// Returns `nil` if the task has no ID, or a type that this release does not know.
    public init?(json: JSONValue) {
        self.json = json
        guard has(\.id), has(\.type) else { return nil }
    }

    public init(
        id: String, type: TaskType, target: HostState? = nil, gate: Gate = .proceed, epoch: Int, leaseTransitions: Int,
        validateTimeout: Duration = Defaults.validateTimeout, validateLimit: Duration = Defaults.validateLimit,
        parameters: TaskParameters = TaskParameters()
    ) {
        json = [:]
        self.id = id
        self.type = type
        self.target = target
        self.gate = gate
        self.epoch = epoch
        self.leaseTransitions = leaseTransitions
        self.validateTimeout = validateTimeout
        self.validateLimit = validateLimit
        self.parameters = parameters
    }

    public static func decodeField(_ json: JSONValue) -> HostTask? { HostTask(json: json) }

    public enum TaskType: String, CaseIterable, FieldValue {
        /// Initialize or join the cluster with the bootstrap Secret.
        case bootstrap = "Bootstrap"
        /// Apply settings that need no restart (impact `ConfigReload`, `NoOp`).
        case reloadConfiguration = "ReloadConfiguration"
        /// Apply settings and replace the agent. Other tasks do so too if their target has another one.
        case updateAgent = "UpdateAgent"
        /// Apply settings and restart the services that read them.
        case restartServices = "RestartServices"
        /// Upgrade Kubernetes in place.
        case upgradeKubernetes = "UpgradeKubernetes"
        /// Apply settings and reboot into the current slot.
        case reboot = "Reboot"
        /// Write the other slot and reboot into it.
        case repave = "Repave"
        /// Remove another host's member from the datastore.
        case removeDatastoreMember = "RemoveDatastoreMember"
        /// Transfer the datastore's leadership to another member.
        case moveDatastoreLeader = "MoveDatastoreLeader"
        /// Save a snapshot of the datastore.
        case snapshotDatastore = "SnapshotDatastore"
        /// Renew the host's Kubernetes certificates, and reload the components that use them.
        case renewCertificates = "RenewCertificates"
        /// Leave the cluster: stop Kubernetes and wipe its data.
        case reset = "Reset"
    }

    /// How far the host may proceed. Preparing disrupts nothing: it downloads the image and writes the unused slot.
    public enum Gate: String, CaseIterable, FieldValue {
        case prepare = "Prepare"
        case proceed = "Proceed"
    }

    /// The range of ``validateTimeout`` in whole seconds.
    public static let validateTimeoutSeconds = 1...86_400
    /// The range of ``validateLimit`` in whole seconds.
    public static let validateLimitSeconds = 1...604_800

    /// Whether the task changes the system or the site properties of a host that is in no cluster. Such a task
    /// has no fencing token, and needs no Kubernetes.
    public var isStandalone: Bool {
        (self.type == .repave || self.type == .reloadConfiguration) && self.parameters.isStandalone
    }

    /// Whether the task is of an update that the hub runs while Kubernetes is down at the site.
    public var isRepair: Bool { self.parameters.isRepair }

    /// `timeoutSeconds` as a duration.
    public var validateTimeout: Duration {
        get { .seconds(self.timeoutSeconds) }
        set { self.timeoutSeconds = Int(newValue.components.seconds) }
    }

    /// `limitSeconds` as a duration.
    public var validateLimit: Duration {
        get { .seconds(self.limitSeconds) }
        set { self.limitSeconds = Int(newValue.components.seconds) }
    }
}
