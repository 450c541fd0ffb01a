public import CorbelAPI

/// The progress of a task, as kept in the journal.
public struct TaskProgress: Sendable, Hashable {
    public typealias Step = JournalFormat.Step

    public var task: HostTask
    public var step: Step
    /// The wall-clock time at which the step started.
    public var since: Timestamp?
    /// The state that the host ran when it accepted the task.
    public var previous: HostState?
    /// The slot that the task boots into; `nil` for a task that does not change slots.
    public var newSlot: Slot?
    /// The boot in which the step started.
    public var bootID: String
    /// How many times in a row the new slot has been started without staying up.
    public var boots: Int
    public var clock: ValidationClock?
    /// Whether the target has another agent than the one that accepted the task.
    public var changesAgent = false
    /// Whether the host reached the hub just before its reboot or its new agent, and has not since. A reboot that
    /// changes neither the OS image nor the stages does not need the hub.
    public var awaitsHub = false
    /// The cause of the rollback.
    public var cause: HostTaskStatus.Cause?
    public var reason: HostTaskStatus.Reason?
    public var message: String
    public var cannotBeUndone: [String]
    public var result: SnapshotResult?

    public init(task: HostTask, step: Step, previous: HostState?, newSlot: Slot?, bootID: String) {
        self.task = task
        self.step = step
        self.previous = previous
        self.newSlot = newSlot
        self.bootID = bootID
        boots = 0
        message = ""
        cannotBeUndone = []
    }

    /// The target revision of a repair; `nil` for any other task.
    var repairTarget: String? { task.isRepair ? task.target?.revision : nil }

    /// Whether Kubernetes ran before the task.
    var wasBootstrapped: Bool { previous.map { !$0.kubernetesVersion.isEmpty } ?? false }

    /// Whether Kubernetes is expected to run in the current step.
    var runsKubernetes: Bool {
        if task.type == .bootstrap { return step == .validating }
        return !task.isStandalone && (step != .settling || wasBootstrapped)
    }

    /// Whether a host with a `Bootstrap` task already has a datastore member that belongs to its cluster, and may be
    /// the only one.
    var mayBeOnlyDatastoreMember: Bool { task.type == .bootstrap && task.parameters.isClusterInitialized }

    /// Whether the host is joining an existing cluster.
    var isJoining: Bool {
        task.type == .bootstrap && step == .applying && task.parameters.mode == .join
    }

    /// Whether the current step follows the task's reboot, if it has one.
    var hasRebooted: Bool { step == .validating || task.type == .bootstrap && step == .applying }

    /// Whether the task renders its settings and reboots, and does nothing else.
    var isPlainReboot: Bool { task.type == .reboot && !changesKubernetes }

    /// Whether the current step upgrades Kubernetes with the programs of the new slot, which has not been booted yet.
    var isUpgradingFromNewSlot: Bool { step == .applying && task.type == .repave }

    /// Whether the current step upgrades Kubernetes with the programs of an image that is not active yet.
    var isUpgradingFromNewImage: Bool { step == .applying && task.type != .bootstrap && changesKubernetesImage }

    /// Whether the target has a Kubernetes image that the host did not run before.
    var changesKubernetesImage: Bool {
        task.target?.kubernetesDigest.map { $0 != previous?.kubernetesDigest } ?? false
    }

    /// Whether the task has to fetch an agent image.
    var downloadsAgent: Bool { changesAgent && task.target?.agentImage != nil }

    /// Whether the agent is replaced in the booted slot.
    var switchesAgent: Bool { changesAgent && newSlot == nil }

    /// Whether the current step precedes the first boot of the new slot.
    var isBeforeTrial: Bool {
        step.isBeforeGate || step == .snapshotting || isUpgradingFromNewSlot || step == .rebooting
    }

    var changesKubernetes: Bool {
        guard wasBootstrapped, let previous, let target = task.target else { return false }
        return previous.kubernetesVersion != target.kubernetesVersion
    }

    /// Whether the Kubernetes minor version changes, and with it possibly the format of the data in the datastore.
    var changesKubernetesMinor: Bool {
        guard changesKubernetes, let previous, let target = task.target else { return false }
        return previous.kubernetesMinor != target.kubernetesMinor
    }
}

extension HostState {
    fileprivate var kubernetesMinor: [Substring] { Array(self.kubernetesVersion.split(separator: ".").prefix(2)) }
}

extension TaskProgress.Step {
    public var isRollingBack: Bool {
        switch self {
        case .returningAgent, .undoing, .configuringBack, .restartingBack, .rebootingBack, .returning, .settling:
            true
        default: false
        }
    }

    /// Whether the task can still be dropped without affecting what the host runs.
    public var isBeforeGate: Bool {
        switch self {
        case .downloading, .writing, .importing, .prepared: true
        default: false
        }
    }

    /// Whether the step is retried forever, because there is no other state to fall back to.
    var isUnlimited: Bool { self == .rebooting || self == .rebootingBack || self == .returning }
}
