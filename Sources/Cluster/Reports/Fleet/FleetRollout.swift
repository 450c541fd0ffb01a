public import CorbelAPI

/// Decides how a change reaches many clusters in waves: which updates to approve next, what to wait for, and when to
/// stop.
///
/// The decision follows from the clusters and their updates, so a rollout can be interrupted and continued at any time.
///
///     standing      condition                                                      the next wave
///     Pending       the update awaits approval                                     approves it
///     LeftOut       the update awaits approval, and may not be approved in a wave  begins without it
///     Updating      the update is approved and not complete                        waits
///     Unhealthy     the update is complete, and the cluster reports a problem      waits
///     Soaking       the cluster has not been healthy for the soak time yet         waits
///     Updated       the cluster has been healthy for the soak time                 begins
///     Unreachable   the site has been silent since the approval                    waits, but not longer than a day
///     Failed        the update halted or was aborted, or the cluster's health is   does not begin
///                   Red after it
public struct FleetRollout: Sendable {
    /// How far a cluster is.
    public enum Standing: Sendable, Hashable {
        case pending
        case leftOut(String)
        case updating
        case unhealthy(String)
        case soaking
        case updated
        /// `isAwaited` is false if the next wave begins without the cluster.
        case unreachable(isAwaited: Bool)
        case failed(String)
    }

    /// A cluster with one of its updates, and its standing.
    public struct Entry: Sendable {
        public let member: FleetMember
        public let standing: Standing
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

    /// How long after its approval a cluster that has become unreachable holds up the next wave. Sites that have a link
    /// for a few minutes a day report within this time.
    static let patience = Duration.seconds(86_400)

    /// The clusters that the rollout concerns, in the order in which they are updated. One that has got another change
    /// since is listed with both updates.
    public let entries: [Entry]
    /// The waves to come.
    public let waves: [Wave]
    /// The clusters beyond the last wave. They take the place of others that turn out to be left out.
    public let reserve: [FleetMember]
    /// When the first and the last of the updates that the rollout is about were created.
    private let offered: ClosedRange<Timestamp>?
    /// When each cluster was last seen with a problem.
    private let lastProblems: [ObjectKey: Timestamp]

    /// - Parameters:
    ///   - members: The clusters, in the order in which they are to be updated, each with its newest update and the one
    ///     before.
    ///   - soak: How long the clusters of a wave have to be healthy before the next wave begins.
    ///   - previous: The last decision, if the caller has followed the clusters since.
    public init(
        of members: [FleetMember], in waves: RolloutWaves, soak: Duration, after previous: FleetRollout? = nil,
        now: Timestamp
    ) {
        let offered: ClosedRange<Timestamp>? = previous.map(\.offered) ?? Self.creationTimes(of: members)
        var lastProblems = previous?.lastProblems ?? [:]
        for member in members where member.problem != nil { lastProblems[member.cluster.key] = now }
        entries = members.compactMap { member in
            member.standing(among: offered, soak: soak, lastProblem: lastProblems[member.cluster.key], now: now)
                .map { Entry(member: member, standing: $0) }
        }
        self.offered = offered
        self.lastProblems = lastProblems

        var pending = entries.filter { $0.standing == .pending }.map(\.member)[...]
        // An update that was created after the first approval is another change, such as a revert, and proves nothing.
        let approvals = members.compactMap(\.update.approvalTime).filter { $0 >= offered?.upperBound ?? $0 }
        let began = approvals.min() ?? now
        var reached = entries.count {
            $0.standing.isReached && $0.member.update.creationTimestamp ?? began <= began
        }
        var ahead: [Wave] = []
        for (index, count) in waves.counts(of: reached + pending.count).enumerated() where count > reached {
            ahead.append(Wave(number: index + 1, members: Array(pending.prefix(count - reached))))
            pending = pending.dropFirst(count - reached)
            reached = count
        }
        self.waves = ahead
        reserve = Array(pending)
    }

    /// Returns when the first and the last update of the rollout were created: of those that await approval or, after
    /// the last wave, of those that have not finished.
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

    /// The clusters because of which no further update is approved.
    public var failures: [Entry] {
        entries.filter { if case .failed = $0.standing { true } else { false } }
    }

    /// The clusters that hold up the next wave, or the end of the rollout, which takes no soak time.
    public var awaited: [Entry] {
        entries.filter { entry in
            switch entry.standing {
            case .updating, .unhealthy, .unreachable(isAwaited: true): true
            case .soaking: !waves.isEmpty
            case .pending, .leftOut, .updated, .unreachable(isAwaited: false), .failed: false
            }
        }
    }

    /// The clusters that have to be dealt with one by one.
    public var missed: [Entry] {
        entries.filter { entry in
            switch entry.standing {
            case .leftOut, .unreachable: true
            case .pending, .updating, .unhealthy, .soaking, .updated, .failed: false
            }
        }
    }
}

extension FleetRollout.Standing {
    /// Whether the cluster counts towards the size of a wave.
    fileprivate var isReached: Bool {
        switch self {
        case .updating, .unhealthy, .soaking, .updated, .unreachable(isAwaited: true), .failed: true
        case .pending, .leftOut, .unreachable(isAwaited: false): false
        }
    }

    /// The machine-readable standing, such as `Updating`.
    public var word: String {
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

    /// The reason for the standing, if the word does not say it.
    public var message: String? {
        switch self {
        case .leftOut(let message), .unhealthy(let message), .failed(let message): message
        case .pending, .updating, .soaking, .updated, .unreachable: nil
        }
    }
}
