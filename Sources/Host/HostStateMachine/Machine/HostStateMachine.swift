import CorbelAPI

/// A host as a state machine: events go in, and actions for the agent come out.
///
/// It has no side effects and reads no clock. When the agent starts, the journal, the booted slot and the boot
/// variables determine the state. After that, one batch of effects at a time is in flight, and its outcome determines
/// what comes next.
///
///     step            | effect                                  | finished             | failed permanently
///     downloading     | downloadImage                           | writing              | Failed
///     writing         | boot variables close the slot, writeSlot| next                 | Failed
///     importing       | prepareSlot                             | prepared             | Failed
///     prepared        | none: waits for the gate                | next in sequence    |
///     snapshotting    | snapshotEtcd                            | next                 | Failed
///     applying        | the procedure or task of the type       | next                 | rollback
///     rebooting       | boot variables arm the new slot,        |                      | returning, cause Host
///                     | reboot                                  | (start, new slot)    | never gives up
///       started, new slot      |                                | next                 |
///       started, old slot      |                                |                      | returning, cause Host
///     configuring     | applyConfiguration(target)              | next                 | rollback
///     restarting      | restartServices                         | next                 | rollback
///     validating      | none, then commit (new slot only)       | Done                 | rollback, see below
///     undoing         | undoUpgrade, or resetHost               | next                 | Failed; on trial: next
///     configuringBack | applyConfiguration(previous)            | next                 | Failed
///     restartingBack  | restartServices                         | next                 | Failed
///     rebootingBack   | reboot                                  | (start) next         | never gives up
///     returning       | boot variables return; reboot if needed | (start, old slot) next | never gives up
///     settling        | none: waits until the host is healthy   | Reverted             | Failed, UnhealthyAfterRevert
///
/// The `StepSequence` of a task type defines its steps. While the cluster does not answer, a joining host keeps
/// retrying; a host that renders its previous configuration retries up to the hard limit, and again once the task has
/// finished. During validation, with time counted as uptime across reboots:
///
///     verdict                   | before the deadline | after it         | after the hard limit
///     healthy for `probation`   | Done                | Done             | Done
///     host failing              | wait                | rollback, Host   | rollback, Host
///     cluster failing           | wait, extends       | wait, extends    | rollback, Cluster
///     unknown                   | wait                | wait             | rollback, Cluster
///
/// A host that is to leave its cluster does not wait for that: if the cluster fails, the host rolls back at once.
///
/// Independently of the task, and before its next step, the host itself renews Kubernetes certificates that are about
/// to expire because no task has renewed them.
///
/// If a committed system no longer starts, the boot loader falls back to the other good slot. The committed one stays
/// so, and is started again at the next boot: power cuts may have been the reason. Only a task that needs its slot, or
/// wants the system that runs instead, ends that.
///
/// Invariants: the committed slot is never written (``SpareSlot``); only `validating` commits a new slot; a journal
/// entry is durable before the action that it describes begins; an image that failed on this host with cause Host is
/// refused until an operator asks to try it again.
public struct HostStateMachine: Sendable {
    public struct Configuration: Sendable, Hashable {
        /// How long a host must be continuously healthy.
        public var settle: Duration = .seconds(10)
        /// The same for a new slot before it is committed, since some systems fail soon after everything looks healthy.
        public var trial: Duration = .seconds(60)
        /// How often the validation clock is written to the journal.
        public var checkpoint: Duration = .seconds(30)
        /// How many times the boot loader may start a new slot before the agent in it has started. More than one, so
        /// that a power failure during a boot is not mistaken for an image that does not boot.
        public var trialBoots = 3
        /// How many boots in a row one validation allows a new slot if none of them lasts for `steady`: enough to
        /// survive a series of power failures, but few enough to end a crash loop.
        public var validationBoots = 5
        /// How long a machine has to stay up for its boot not to count as one of a crash loop.
        public var steady: Duration = .seconds(300)
        /// How long a machine may take to shut down after a reboot was requested. kubelet delays that to end its pods.
        public var shutdownTimeout: Duration = .seconds(120)
        public var attempts = 5
        public var downloadAttempts = 60
        /// How many times a step after the gate is tried while the disk is full, which takes about twenty minutes.
        /// Before the gate, `downloadAttempts` applies instead.
        public var spaceAttempts = 12
        public var firstBackoff: Duration = .seconds(1)
        public var longestBackoff: Duration = .seconds(300)
        /// How long before its expiry the host renews a certificate that no task has renewed. Once it has expired, no
        /// API server is left to ask for the renewal.
        public var certificateReserve: Duration = .seconds(600)
        public var firstRenewalBackoff: Duration = .seconds(60)
        public var longestRenewalBackoff: Duration = .seconds(3600)
        /// The limits for a slot on trial whose task is unknown.
        public var defaultValidateTimeout: Duration = .seconds(600)
        public var defaultValidateLimit: Duration = .seconds(3600)

        public init() {}
    }

    public let configuration: Configuration
    /// The replayed journal, including entries that are still being written.
    public internal(set) var record = HostRecord()
    var world: World?
    var spec: HostSpec?
    var moment = HostMoment(uptime: .zero, now: Timestamp(microseconds: 0))

    // State of this run of the agent only.
    var health = HealthTracker()
    var retry = Retry()
    /// Whether the task has done nothing since its gate opened but ask etcd.
    var hasOnlyAsked = false
    var journal = JournalWriter()
    var batch: Batch?
    var nextID = 1
    /// The task that was refused. It is not journalled: a refusal changes nothing, and is reached again after a
    /// restart.
    var refused: HostTaskStatus?
    /// Whether the journal has lost the running state, so that the agent's own last report may supply it.
    var mayRestoreRunningState = false
    /// Whether the files derived from the revision and the slot have been rendered since the agent started.
    var isConfigured = false
    /// The uptime until which rendering them is postponed because the cluster did not answer, or a rollback failed.
    var configurationPostponedUntil: Duration?
    /// Whether the boot variables could not be written outside a step. The agent's next run tries again.
    var hasFailedBootVariables = false
    var certificates = CertificateTracker()
    var percent: Int?
    var cancelled: HostAction.ID?
    var lastReport: HostReport?
    /// The report read from disk when the agent started, used until anything newer is durable.
    var reportAtStart: HostReport?
    var scheduled: Duration?

    public init(configuration: Configuration = Configuration()) {
        self.configuration = configuration
    }

    /// The facts that the agent was given at its start, kept up to date with its own actions.
    struct World: Sendable {
        var booted: Slot
        var bootID: String
        var slots: HostSlots
        var blocks: BootBlocks
        var variables: BootVariables
        var hasEtcdMember: Bool

        /// Whether the committed slot did not start, so that the boot loader fell back to this one, which is good too.
        var hasFallenBack: Bool { booted != variables.committed && variables[booted].isSuccessful }
        var isOnTrial: Bool { booted != variables.committed && !hasFallenBack }
        /// After a fallback, the booted slot is committed before the other one is written.
        var spare: SpareSlot? { SpareSlot(booted: booted, committed: hasFallenBack ? booted : variables.committed) }
    }

    /// How long the host must be healthy in the booted slot.
    var probation: Duration { world?.isOnTrial == true ? configuration.trial : configuration.settle }

    public var committed: Slot { world?.variables.committed ?? .a }
    public var booted: Slot { world?.booted ?? .a }

    /// Whether the host has been told to leave its cluster. It then waits for nothing in that cluster: etcd has
    /// already removed this host's member, or ends with it.
    var isLeavingCluster: Bool { spec?.task.map { $0.type == .reset && !isForeign($0) } ?? false }

    /// Whether the next decision depends on health, so that the agent should check it often.
    public var wantsHealth: Bool { record.current?.clock != nil }

    /// Handles one event and returns the actions to perform, as one ordered batch.
    public mutating func handle(_ event: HostEvent, at moment: HostMoment) -> [HostAction] {
        self.moment = moment
        if case .started(let facts) = event { start(facts) }
        guard world != nil else {
            if case .specChanged(let spec) = event { self.spec = spec }
            return []
        }
        advanceClock()
        absorb(event)
        let cancellations = considerSpec()
        if batch.map({ $0.purpose == .record }) ?? true { judgeDeadlines() }
        let effects = batch == nil && !retry.isWaiting(at: moment.uptime) ? decide() : nil
        return emit(effects, cancellations)
    }

    private mutating func absorb(_ event: HostEvent) {
        switch event {
        case .started: break
        case .specChanged(let spec): self.spec = spec
        case .progressed(let id, let percent): if batch?.lastID == id { self.percent = min(max(percent, 0), 100) }
        case .finished(let id, let result): finished(id, result)
        case .failed(let id, let failure): failed(id, failure)
        case .health(let report): observe(report)
        case .certificates(let look): certificates.take(look, at: moment.uptime)
        case .tick: scheduled = nil
        }
    }
}
