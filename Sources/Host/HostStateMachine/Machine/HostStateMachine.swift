public import CorbelAPI

/// A host as a state machine: events go in, and actions for the agent come out.
///
/// It has no side effects and reads no clock. When the agent starts, the journal, the booted slot and the boot
/// variables determine the state. After that, one batch of effects at a time is in flight, and its outcome determines
/// what comes next.
///
///     step            | effect                                  | finished             | failed permanently
///     downloading     | downloadKubernetes, downloadImage       | next                 | Failed
///     writing         | runStages, close the slot, writeSlot    | next                 | Failed
///     importing       | prepareKubernetes/prepareSlot, runStages| prepared             | Failed
///     prepared        | none: waits for the gate                | next in sequence    |
///     switchingAgent  | see `HostStateMachine+Agent.swift`      | next                 | rollback
///     snapshotting    | snapshotDatastore                       | next                 | Failed
///     applying        | the procedure or task of the type       | next                 | rollback
///     rebooting       | selectKubernetes,                       |                      | retried forever
///                     | boot variables arm the new slot,        |                      | returning, cause Host
///                     | reboot                                  | (start, new slot)    | retried forever
///       started, new slot      |                                | next                 |
///       started, old slot      |                                |                      | returning, cause Host
///     configuring     | applyConfiguration(target)              | next                 | rollback
///     restarting      | restartServices                         | next                 | rollback
///     validating      | none, then commit (new slot only)       | Done                 | rollback, see below
///     returningAgent  | the previous agent starts               | next                 | retried forever
///     undoing         | undoUpgrade, or resetHost               | next                 | Failed; on trial: next
///     configuringBack | applyConfiguration(previous)            | next                 | Failed
///     restartingBack  | restartServices                         | next                 | Failed
///     rebootingBack   | reboot                                  | (start) next         | retried forever
///     returning       | boot variables return; reboot if needed | (start, old slot) next | retried forever
///     settling        | none: waits until the host is healthy   | Reverted             | Failed, UnhealthyAfterRevert
///
/// The `StepSequence` of a task type defines its steps. While the cluster is unavailable, a joining host keeps
/// retrying; a host that renders its previous configuration retries up to the hard limit, and again once the task has
/// finished. During validation, with time counted as uptime across reboots:
///
///     verdict                   | before the deadline | after it         | after the hard limit
///     healthy for long enough   | Done                | Done             | Done
///     host failing              | wait                | rollback, Host   | rollback, Host
///     cluster failing           | wait, extends       | wait, extends    | rollback, Cluster
///     unknown                   | wait                | wait             | rollback, Cluster
///
/// A host that is leaving its cluster rolls back as soon as the cluster fails. A new OS image has to reach the hub once
/// if the previous one did just before the reboot; see ``HealthVerdict``.
///
/// Independently of the task, and before its next step, the host itself renews Kubernetes certificates that are about
/// to expire because no task has renewed them.
///
/// If the committed OS image no longer boots, the boot loader falls back to the other good slot. The commit does not
/// change, and the next boot tries the committed slot again, since power failures may have been the cause. The fallback
/// slot is committed only by a task that targets it or overwrites the other slot.
///
/// Invariants: the committed slot is never written (``SpareSlot``); only `validating` commits a new slot; a journal
/// entry is durable before the action that it describes starts; an image that failed on this host with cause Host is
/// refused until an operator retries it.
public struct HostStateMachine: Sendable {
    public struct Configuration: Sendable, Hashable {
        /// How long a host must be continuously healthy.
        public var settlePeriod = Defaults.settlePeriod
        /// How long a new slot must be continuously healthy before it is committed. Some systems fail soon after they
        /// first look healthy.
        public var trialPeriod = Defaults.trialPeriod
        /// The least time after a rollback in which the previous OS image can reach the hub, to show that the hub was
        /// not down: three heartbeats.
        public var hubGracePeriod: Duration = .seconds(75)
        /// How often the validation clock is written to the journal.
        public var checkpointInterval: Duration = .seconds(30)
        /// How many times the boot loader may start a new slot before the agent in it has started. More than one, so
        /// that a power failure during a boot is not mistaken for an image that does not boot.
        public var trialBoots = 3
        /// How many consecutive boots shorter than `stableUptime` a validation allows: enough to survive a series of
        /// power failures, but few enough to end a crash loop.
        public var validationBoots = 5
        /// How long a machine has to stay up for its boot not to count towards a crash loop.
        public var stableUptime: Duration = .seconds(300)
        /// How long a machine may take to shut down after a reboot was requested. kubelet delays the shutdown to
        /// terminate its pods.
        public var shutdownTimeout: Duration = .seconds(120)
        public var attempts = 5
        public var downloadAttempts = 60
        /// How many times a step after the gate is tried while the disk is full, which takes about twenty minutes.
        /// Before the gate, `downloadAttempts` applies instead.
        public var spaceAttempts = 12
        public var firstBackoff: Duration = .seconds(1)
        public var longestBackoff: Duration = .seconds(300)
        /// How long before a certificate expires the host renews it without a task.
        public var renewBefore: Duration = .seconds(600)
        public var firstRenewalBackoff: Duration = .seconds(60)
        public var longestRenewalBackoff: Duration = .seconds(3600)
        /// The limits for a slot on trial whose task is unknown.
        public var defaultValidateTimeout: Duration = Defaults.validateTimeout
        public var defaultValidateLimit: Duration = Defaults.validateLimit

        public init() {}
    }

    public let configuration: Configuration
    /// The replayed journal, including entries that are still being written.
    public internal(set) var record = HostRecord()
    var world: World?
    var spec: HostSpec?
    /// What the hub wants of a host without a cluster, or as a repair; `nil` until it has responded.
    var standaloneSpec: HostSpec?
    var moment = HostMoment(uptime: .zero, now: Timestamp(microseconds: 0))

    // State of this run of the agent only.
    var health = HealthTracker()
    /// Whether the host reaches the hub by itself.
    var reachesHub = false
    /// `nil` while an API server is ready, and on a host outside the control plane.
    var outage: Outage?
    var failedBoot = FailedBoot.neverStarted
    var retry = Retry()
    /// Whether the task has changed nothing since its gate opened.
    var isUnchangedSinceGate = false
    var journal = JournalWriter()
    var batch: Batch?
    var nextID = 1
    /// The status of a refused task. It is not journaled, since the same task is refused again after a restart.
    var refused: HostTaskStatus?
    /// Whether the journal has lost the running state, so that the agent's own last report may supply it.
    var mayRestoreRunningState = false
    /// Whether the files derived from the revision and the slot have been rendered since the agent started.
    var isConfigured = false
    /// The uptime until which rendering is postponed because the cluster was unavailable or a rollback failed.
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
        var hasDatastoreMember: Bool
        var agent: AgentFacts

        /// Whether the committed slot did not start, so that the boot loader fell back to this one, which is good too.
        var hasFallenBack: Bool { booted != variables.committed && variables[booted].isSuccessful }
        var isOnTrial: Bool { booted != variables.committed && !hasFallenBack }
        /// After a fallback, the booted slot is committed before the other one is written.
        var spare: SpareSlot? { SpareSlot(booted: booted, committed: hasFallenBack ? booted : variables.committed) }
    }

    /// How long the host must be healthy in the booted slot.
    var requiredHealthyTime: Duration {
        // A repair gives the API server time to start, before the hub turns to the next host.
        let isUnproven = world?.isOnTrial == true || world?.agent.trial != nil || isRepairing && outage != nil
        return isUnproven ? configuration.trialPeriod : configuration.settlePeriod
    }

    public var committed: Slot { world?.variables.committed ?? .a }
    public var booted: Slot { world?.booted ?? .a }

    /// Whether the spec requests a reset. The host then no longer waits for its cluster, whose datastore has already
    /// removed this host's member or is being deleted.
    var isLeavingCluster: Bool { spec?.task.map { $0.type == .reset && !isForeign($0) } ?? false }

    /// Whether the next decision depends on health, so that the agent should check it often.
    public var wantsHealth: Bool { record.current?.clock != nil || record.current?.step == .switchingAgent }

    /// Handles one event and returns the actions to perform, as one ordered batch.
    public mutating func handle(_ event: HostEvent, at moment: HostMoment) -> [HostAction] {
        self.moment = moment
        if case .started(let facts) = event { start(facts) }
        guard world != nil else {
            if case .specChanged(let spec) = event { self.spec = spec }
            return []
        }
        advanceClock()
        process(event)
        followStandaloneSpec()
        let cancellations = reconcileSpec()
        if batch.map({ $0.purpose == .record }) ?? true { enforceDeadlines() }
        let effects = batch == nil && !retry.isWaiting(at: moment.uptime) ? decide() : nil
        return emit(effects, cancellations)
    }

    private mutating func process(_ event: HostEvent) {
        switch event {
        case .started: break
        case .specChanged(let spec): self.spec = spec
        case .standaloneSpecChanged(let spec): standaloneSpec = spec
        case .progressed(let id, let percent): if batch?.lastID == id { self.percent = min(max(percent, 0), 100) }
        case .finished(let id, let result): finished(id, result)
        case .failed(let id, let failure): failed(id, failure)
        case .health(let report): observe(report)
        case .certificates(let check): certificates.record(check, at: moment.uptime)
        case .tick: scheduled = nil
        }
    }
}
