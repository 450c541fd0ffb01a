import ControlLoop
public import CorbelAPI

/// The kstatus conditions of an EdgeCluster, for generic tools such as `kubectl wait`, Flux and Argo CD.
///
///     condition     True                                    False                          Unknown
///     Ready         running, and health is Green or Yellow  not running yet, or Red        health is unknown
///     UpToDate      runs the desired revision               the reason says what remains   paused
///     Reconciling   being created, updated or deleted
///     Stalled       a user has to act
///
/// At most one of Reconciling and Stalled is present, and only while it is true. An update that awaits approval or a
/// maintenance window sets neither, because tools would wait for days. Messages omit health details, which change often
/// and would cause a write each time.
public struct ClusterConditions {
    private typealias Finding = (reason: ConditionReason, message: String)

    /// The cluster with all other fields of its new status.
    private let cluster: EdgeCluster
    private let updates: [ClusterUpdate]
    private let isResolving: Bool

    /// - Parameters:
    ///   - updates: The updates of the cluster.
    ///   - isResolving: Whether the spec has not been resolved into a revision yet.
    public init(of cluster: EdgeCluster, updates: [ClusterUpdate], isResolving: Bool = false) {
        self.cluster = cluster
        self.updates = updates
        self.isResolving = isResolving
    }

    /// Returns the cluster with its conditions.
    public func written(now: Timestamp) -> EdgeCluster {
        var written = cluster
        func set(_ type: ConditionType, _ status: Condition.Status, _ finding: Finding) {
            written.set(
                Condition(
                    type, status, reason: finding.reason, message: finding.message,
                    observedGeneration: cluster.observedGeneration), now: now)
        }
        set(.ready, ready.status, ready.finding)
        set(.upToDate, upToDate.status, upToDate.finding)
        let blocker = blocker
        for (type, finding) in [(ConditionType.reconciling, blocker == nil ? progress : nil), (.stalled, blocker)] {
            if let finding { set(type, .isTrue, finding) } else { written.removeCondition(type) }
        }
        return written
    }

    private var isRunning: Bool { cluster.phase == .running || cluster.phase == .updating }

    /// The phase of a cluster that is not running, with the hub's first wait. Other authors' waits change too often.
    private var phaseFinding: Finding {
        let phase = ConditionReason(named: cluster.phase)
        let wait = cluster.hubWaits.first
        return (phase, "the cluster is \(phase)" + (wait.map { ": \($0.message)" } ?? ""))
    }

    private var ready: (status: Condition.Status, finding: Finding) {
        guard isRunning else { return (.isFalse, phaseFinding) }
        let why = ": see status.health.reasons"
        switch cluster.health?.level ?? .unknown {
        case .green, .yellow: return (.isTrue, (.running, "the cluster is running"))
        case .red: return (.isFalse, (.healthRed, "the cluster is unhealthy" + why))
        case .unknown: return (.unknown, (.healthUnknown, "the cluster's health is unknown" + why))
        }
    }

    private var upToDate: (status: Condition.Status, finding: Finding) {
        if cluster.isPaused { return (.unknown, (.paused, "reconciliation is paused: spec.paused is true")) }
        if let error = cluster.validationError { return (.isFalse, (error.reason, "the spec is refused")) }
        if isResolving { return (.isFalse, Self.resolving) }
        guard isRunning else { return (.isFalse, phaseFinding) }
        if cluster.runsDesiredRevision {
            if let update = divergingUpdate {
                let message = "hosts may run another revision: the update \(update.name) is \(update.displayPhase)"
                return (.isFalse, (update.displayPhase, message))
            }
            if cluster.awaitsMembers {
                return (.isFalse, (.hostJoining, "a host that the spec names has not joined the cluster yet"))
            }
            return (.isTrue, (.upToDate, "the cluster matches its spec"))
        }
        if let update = desiredUpdate {
            let advice = update.awaitsApproval ? ": `corbel approve \(update.name) -n \(update.hubNamespace)`" : ""
            return (.isFalse, (update.displayPhase, "the update \(update.name) is \(update.displayPhase)\(advice)"))
        }
        if let update = ongoingUpdate, update.awaitsWindow {
            let message = "the change follows the update \(update.name), which is \(update.displayPhase)"
            return (.isFalse, (update.displayPhase, message))
        }
        let name = cluster.latestRevision ?? ""
        return (.isFalse, (.updateMissing, "there is no update to \(name) yet: see status.waits"))
    }

    private static let resolving: Finding = (.resolving, "the spec is being resolved into a revision")

    /// The update to the desired revision. Completed updates do not count: the cluster may have left that revision and
    /// be returning to it.
    private var desiredUpdate: ClusterUpdate? {
        let candidates = updates.filter {
            cluster.isDesiredRevision($0.toRevision) && $0.phase != .completed && $0.phase != .superseded
                // A revision that is requested again after an abort gets another update.
                && ($0.phase != .aborted || $0.toRevision == cluster.latestRevision)
        }
        return candidates.first { $0.toRevision == cluster.latestRevision } ?? candidates.last
    }

    /// The update that explains why hosts may differ from the desired revision although it is the current one: an
    /// update that reverts them to it, or an unfinished update to another revision.
    private var divergingUpdate: ClusterUpdate? {
        if cluster.currentRevision != cluster.latestRevision, let desiredUpdate,
            desiredUpdate.toRevision == cluster.latestRevision
        {
            return desiredUpdate
        }
        return ongoingUpdate ?? updates.first { $0.phase == .halted }
    }

    /// Work that continues without user action.
    private var progress: Finding? {
        if cluster.isPaused || cluster.isRestored { return nil }
        guard isRunning else { return phaseFinding }
        // The update takes precedence over `isResolving`: `UpdateEvents` reports a start whenever the update's name
        // appears in this condition, and an edit of the spec must not repeat that event.
        if let ongoingUpdate, !ongoingUpdate.awaitsWindow {
            return (ongoingUpdate.displayPhase, "the update \(ongoingUpdate.name) is \(ongoingUpdate.displayPhase)")
        }
        return isResolving ? Self.resolving : nil
    }

    private var ongoingUpdate: ClusterUpdate? { updates.first(where: \.mayBeUnderWay) }

    /// A problem that a user has to correct or decide on.
    private var blocker: Finding? {
        if let error = cluster.validationError { return (error.reason, error.message) }
        guard ongoingUpdate == nil, let halted = updates.first(where: { $0.phase == .halted }) else { return nil }
        return (.updateHalted, "the update \(halted.name) has halted: \(halted.haltMessage)")
    }
}

extension ClusterUpdate {
    /// The phase for display: `OutsideWindow` if the update awaits a maintenance window, `Approved` if it is approved
    /// and has not started, and otherwise `status.phase`.
    public var displayPhase: ConditionReason {
        if awaitsWindow { return .outsideWindow }
        return self.phase == .pendingApproval && isApproved ? .approved : ConditionReason(named: self.phase)
    }

    /// Why the update has halted, truncated because a site may report any amount of text.
    var haltMessage: String { Wait.truncated(condition(.halted)?.message ?? "see its status") }
}

extension EdgeCluster {
    /// Whether desired hosts have not joined yet. A member that has become unreachable does not count.
    public var awaitsMembers: Bool {
        self.members.count < scaled(self.pools).reduce(0) { $0 + $1.activeHosts.count }
            || lastKnownHealth?.findings.contains { $0.reason == .hostBooting } == true
    }

    /// The condition that reports an error in the spec, which blocks the cluster until a user corrects it.
    public var validationError: Condition? {
        let blocking: [(type: ConditionType, reasons: Set<ConditionReason>?)] = [
            (.specValid, nil), (.profilesResolved, nil), (.hostsClaimed, [.hostUnavailable]),
        ]
        for (type, reasons) in blocking {
            guard let condition = condition(type), condition.status == .isFalse else { continue }
            guard (condition.observedGeneration ?? generation) >= generation else { continue }
            if reasons?.contains(condition.reason) ?? true { return condition }
        }
        return nil
    }
}
