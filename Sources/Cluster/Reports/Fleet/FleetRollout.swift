public import CorbelAPI

/// Decides how a change reaches many clusters in waves: which updates to approve next, what to wait for, and when to
/// stop.
///
/// The decision follows from the clusters and their updates, so a rollout can be interrupted and continued at any time.
///
///     status        condition                                                      the next wave
///     Pending       the update awaits approval                                     approves it
///     LeftOut       the update awaits approval, and has a blocker                  starts without it
///     Updating      the update is approved and not complete                        waits
///     Unhealthy     the update is complete, and the cluster reports a problem      waits
///     Soaking       the cluster has not been healthy for the soak time yet         waits
///     Updated       the cluster has been healthy for the soak time                 starts
///     Unreachable   the site became unreachable after the approval                 waits for up to a day
///     Failed        the update halted or was aborted, or left the cluster Red      does not start
public struct FleetRollout: Sendable {
    /// A cluster's progress in the rollout.
    public enum Status: Sendable, Hashable {
        case pending
        case leftOut(String)
        case updating
        case unhealthy(String)
        case soaking
        case updated
        /// `isAwaited` is false if the next wave starts without the cluster.
        case unreachable(isAwaited: Bool)
        case failed(String)
    }

    /// A cluster with one of its updates, and its status.
    public struct Entry: Sendable {
        public let member: FleetMember
        public let status: Status
    }

    /// Clusters whose updates are approved together.
    public struct Wave: Sendable {
        /// The position among all waves, from 1.
        public let number: Int
        public let members: [FleetMember]
    }

    /// What to do next.
    public enum Step: Sendable {
        case approve(Wave)
        case wait
        /// Approve nothing more until a user has dealt with the clusters that failed.
        case stop
        case finished
    }

    /// How long an unreachable cluster blocks the next wave, from its approval. A site that connects only once a day
    /// reports within this time.
    static let unreachableTimeout = Duration.seconds(86_400)

    /// The rollout's clusters, in update order. A cluster that has received a newer change is listed with both updates.
    public let entries: [Entry]
    /// The remaining waves.
    public let waves: [Wave]
    /// The clusters beyond the last wave. They replace clusters that are left out.
    public let reserve: [FleetMember]
    /// The range of the creation times of the rollout's updates.
    private let created: ClosedRange<Timestamp>?
    /// When each cluster was last seen with a problem.
    private let lastProblems: [ObjectKey: Timestamp]

    /// - Parameters:
    ///   - members: The clusters in update order, each with its two newest updates.
    ///   - soak: How long the clusters of a wave have to be healthy before the next wave starts.
    ///   - previous: The previous decision, if the caller has been watching the clusters.
    public init(
        of members: [FleetMember], in waves: RolloutWaves, soak: Duration, after previous: FleetRollout? = nil,
        now: Timestamp
    ) {
        let created: ClosedRange<Timestamp>? = previous.map(\.created) ?? Self.creationTimes(of: members)
        var lastProblems = previous?.lastProblems ?? [:]
        for member in members where member.problem != nil { lastProblems[member.cluster.key] = now }
        entries = members.compactMap { member in
            member.status(among: created, soak: soak, lastProblem: lastProblems[member.cluster.key], now: now)
                .map { Entry(member: member, status: $0) }
        }
        self.created = created
        self.lastProblems = lastProblems

        var pending = entries.filter { $0.status == .pending }.map(\.member)[...]
        // An update that is newer than the first approval is another change, such as a revert, and fills no wave.
        let approvals = members.compactMap { $0.update.approval.time }.filter { $0 >= created?.upperBound ?? $0 }
        let started = approvals.min() ?? now
        var reached = entries.count {
            $0.status.isReached && $0.member.update.creationTimestamp ?? started <= started
        }
        var remaining: [Wave] = []
        for (index, count) in waves.counts(of: reached + pending.count).enumerated() where count > reached {
            remaining.append(Wave(number: index + 1, members: Array(pending.prefix(count - reached))))
            pending = pending.dropFirst(count - reached)
            reached = count
        }
        self.waves = remaining
        reserve = Array(pending)
    }

    /// Returns the range of the creation times of the pending updates or, after the last wave, of the unfinished ones.
    private static func creationTimes(of members: [FleetMember]) -> ClosedRange<Timestamp>? {
        let pending = members.filter(\.isPending)
        let open = pending.isEmpty ? members.filter { !$0.update.isFinal } : pending
        let times = open.compactMap(\.update.creationTimestamp)
        guard let first = times.min(), let last = times.max() else { return nil }
        return first...last
    }

    public var step: Step {
        if !failures.isEmpty { return .stop }
        if !awaited.isEmpty { return .wait }
        return waves.first.map(Step.approve) ?? .finished
    }

    /// The clusters that stop the rollout.
    public var failures: [Entry] {
        entries.filter { if case .failed = $0.status { true } else { false } }
    }

    /// The clusters that block the next wave or the end of the rollout. The last wave has no soak time.
    public var awaited: [Entry] {
        entries.filter { entry in
            switch entry.status {
            case .updating, .unhealthy, .unreachable(isAwaited: true): true
            case .soaking: !waves.isEmpty
            case .pending, .leftOut, .updated, .unreachable(isAwaited: false), .failed: false
            }
        }
    }

    /// The clusters that the rollout has skipped or cannot confirm, which a user must handle individually.
    public var missed: [Entry] {
        entries.filter { entry in
            switch entry.status {
            case .leftOut, .unreachable: true
            case .pending, .updating, .unhealthy, .soaking, .updated, .failed: false
            }
        }
    }
}

extension FleetRollout.Status {
    /// Whether the cluster counts towards the size of a wave.
    fileprivate var isReached: Bool {
        switch self {
        case .updating, .unhealthy, .soaking, .updated, .unreachable(isAwaited: true), .failed: true
        case .pending, .leftOut, .unreachable(isAwaited: false): false
        }
    }

    /// The machine-readable status, such as `Updating`.
    public var name: String {
        switch self {
        case .pending: "Pending"
        case .leftOut: "LeftOut"
        case .updating: "Updating"
        case .unhealthy: "Unhealthy"
        case .soaking: "Soaking"
        case .updated: "Updated"
        case .unreachable: "Unreachable"
        case .failed: "Failed"
        }
    }

    /// The reason for the status, if it has one.
    public var message: String? {
        switch self {
        case .leftOut(let message), .unhealthy(let message), .failed(let message): message
        case .pending, .updating, .soaking, .updated, .unreachable: nil
        }
    }
}
