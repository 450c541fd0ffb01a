import ControlLoop
public import CorbelAPI

/// The conditions of a cluster for tools that know nothing else about it: `kubectl wait`, Flux, Argo CD. The types
/// are those of kstatus.
///
///     condition     True                                    False                          Unknown
///     Ready         it runs, its health is no worse than    it does not run yet, or its    its health is unknown
///                   Yellow                                  health is Red
///     UpToDate      it runs the requested revision          the reason says what is left   it is paused
///     Reconciling   it is being created, updated or deleted
///     Stalled       it needs a user to act
///
/// At most one of the last two is present, and only while it is true. An update that awaits approval sets neither:
/// the user who requested it has done their part. The same holds for one that awaits a maintenance window, perhaps for
/// days. No message includes details of a site's health, which change all the time.
struct ClusterConditions {
    private typealias Finding = (reason: String, message: String)

    /// The cluster with the rest of its new status.
    private let cluster: EdgeCluster
    private let updates: [ClusterUpdate]
    private let isResolving: Bool

    /// - Parameters:
    ///   - updates: The updates of the cluster.
    ///   - isResolving: Whether the intent is about to become a revision.
    init(of cluster: EdgeCluster, updates: [ClusterUpdate], isResolving: Bool = false) {
        self.cluster = cluster
        self.updates = updates
        self.isResolving = isResolving
    }

    /// Returns the cluster with its conditions.
    func written(now: Timestamp) -> EdgeCluster {
        var written = cluster
        func set(_ type: String, _ status: Condition.Status, _ finding: Finding) {
            written.set(
                Condition(
                    type, status, reason: finding.reason, message: finding.message,
                    observedGeneration: cluster.observedGeneration), now: now)
        }
        set("Ready", ready.status, ready.finding)
        set("UpToDate", upToDate.status, upToDate.finding)
        let obstacle = obstacle
        for (type, finding) in [("Reconciling", obstacle == nil ? progress : nil), ("Stalled", obstacle)] {
            if let finding { set(type, .isTrue, finding) } else { written.removeCondition(type) }
        }
        return written
    }

    private var runs: Bool { cluster.phase == .running || cluster.phase == .updating }

    /// The phase of a cluster that does not run, and the hub's first wait. The waits of other authors change all
    /// the time.
    private var stage: Finding {
        let phase = cluster.phase.rawValue
        let wait = (cluster.json["status", "waits"]?.arrayValue ?? []).first {
            $0["by"]?.stringValue == EdgeClusterStatus.author
        }
        return (phase, "the cluster is \(phase)" + (wait?["message"]?.stringValue.map { ": \($0)" } ?? ""))
    }

    private var ready: (status: Condition.Status, finding: Finding) {
        guard runs else { return (.isFalse, stage) }
        let why = ": see status.health.reasons"
        switch cluster.json["status", "health", "level"]?.stringValue {
        case "Green", "Yellow": return (.isTrue, ("Running", "the cluster is running"))
        case "Red": return (.isFalse, ("HealthRed", "the cluster's health is Red" + why))
        default: return (.unknown, ("HealthUnknown", "the cluster's health is unknown" + why))
        }
    }

    private var upToDate: (status: Condition.Status, finding: Finding) {
        if cluster.isPaused { return (.unknown, ("Paused", "reconciliation is paused: spec.paused is true")) }
        if let refusal = cluster.refusal { return (.isFalse, (refusal.reason, "the spec is refused")) }
        if isResolving { return (.isFalse, Self.resolving) }
        guard runs else { return (.isFalse, stage) }
        if cluster.runsDesiredRevision {
            if let divergingUpdate {
                let message =
                    "hosts may run another revision: the update \(divergingUpdate.name) is \(divergingUpdate.standing)"
                return (.isFalse, (divergingUpdate.standing, message))
            }
            if cluster.awaitsMembers {
                return (.isFalse, ("HostJoining", "a host that the spec names has not joined the cluster yet"))
            }
            return (.isTrue, ("UpToDate", "the cluster matches its spec"))
        }
        if let wanted {
            let advice = wanted.awaitsApproval ? ": `corbel approve \(wanted.name) -n \(wanted.namespace)`" : ""
            return (.isFalse, (wanted.standing, "the update \(wanted.name) is \(wanted.standing)\(advice)"))
        }
        if let ongoingUpdate, ongoingUpdate.awaitsWindow {
            let message = "the change follows the update \(ongoingUpdate.name), which is \(ongoingUpdate.standing)"
            return (.isFalse, (ongoingUpdate.standing, message))
        }
        let name = cluster.latestRevision ?? ""
        return (.isFalse, ("UpdateMissing", "there is no update to \(name) yet: see status.waits"))
    }

    private static let resolving: Finding = ("Resolving", "the spec is being resolved into a revision")

    /// The update to the requested revision. A completed one led there earlier.
    private var wanted: ClusterUpdate? {
        let leading = updates.filter {
            cluster.isDesiredRevision($0.toRevision) && $0.phase != .completed && $0.phase != .superseded
                // A revision that is requested again after an abort gets another update.
                && ($0.phase != .aborted || $0.toRevision == cluster.latestRevision)
        }
        return leading.first { $0.toRevision == cluster.latestRevision } ?? leading.last
    }

    /// An update because of which hosts may run something else although the cluster as a whole runs the requested
    /// revision: the one that is to bring them back, or one that leads elsewhere and has not ended.
    private var divergingUpdate: ClusterUpdate? {
        if cluster.currentRevision != cluster.latestRevision, let wanted, wanted.toRevision == cluster.latestRevision {
            return wanted
        }
        return ongoingUpdate ?? updates.first { $0.phase == .halted }
    }

    /// Work that continues without user action.
    private var progress: Finding? {
        if cluster.isPaused || cluster.isRestored { return nil }
        guard runs else { return stage }
        // The update comes first: its appearance here triggers the event for its start, which an edit must not repeat.
        if let ongoingUpdate, !ongoingUpdate.awaitsWindow {
            return (ongoingUpdate.standing, "the update \(ongoingUpdate.name) is \(ongoingUpdate.standing)")
        }
        return isResolving ? Self.resolving : nil
    }

    /// The reason while an update may begin and has not been reported to have begun.
    static let approved = "Approved"

    private var ongoingUpdate: ClusterUpdate? { updates.first(where: \.mayBeUnderWay) }

    /// A problem that a user has to correct or decide on.
    private var obstacle: Finding? {
        if let refusal = cluster.refusal { return (refusal.reason, refusal.message) }
        guard ongoingUpdate == nil, let halted = updates.first(where: { $0.phase == .halted }) else { return nil }
        return ("UpdateHalted", "the update \(halted.name) has halted: \(halted.haltMessage)")
    }
}

extension ClusterUpdate {
    /// The phase of the update; `OutsideWindow` if it awaits a maintenance window, and otherwise `Approved` if it is
    /// approved and has not begun.
    public var standing: String {
        if awaitsWindow { return Self.outsideWindow }
        return phase == .pendingApproval && isApproved ? ClusterConditions.approved : phase.rawValue
    }

    /// Why the update has halted, truncated because a site may report any amount of text.
    var haltMessage: String { Wait.cut(condition("Halted")?.message ?? "see its status") }
}

extension EdgeCluster {
    /// Whether requested hosts have yet to become members. A member that has been lost does not count.
    var awaitsMembers: Bool {
        let health = json["status", "health"]
        let reasons = (health?["reported"] ?? health)?["reasons"]?.arrayValue ?? []
        return members.count < scaled(pools).reduce(0) { $0 + $1.activeHosts.count }
            || reasons.contains { $0["reason"]?.stringValue == HealthFinding.hostBooting }
    }

    /// The condition that reports an error in the intent itself. Nothing continues until a user corrects it.
    public var refusal: Condition? {
        let final: [(type: String, reasons: Set<String>?)] = [
            ("SpecValid", nil), ("ProfilesResolved", nil), ("HostsClaimed", ["HostUnavailable"]),
        ]
        for (type, reasons) in final {
            guard let condition = condition(type), condition.status == .isFalse else { continue }
            guard (condition.observedGeneration ?? generation) >= generation else { continue }
            if reasons?.contains(condition.reason) ?? true { return condition }
        }
        return nil
    }
}
