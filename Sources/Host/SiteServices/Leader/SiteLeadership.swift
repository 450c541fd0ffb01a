import Components
import Effects
import ResourceClient

/// This host's part in the leadership of its site, which ``SiteLeader``, ``EndpointController`` and
/// ``SiteHandover`` share.
public final class SiteLeadership: Sendable {
    public struct Term: Sendable {
        /// The lease's number of transitions.
        let number: Int
        /// The client that the host leads with.
        let site: any ResourceClient
    }

    private struct State {
        var term: Term?
        /// Ends the election that the host takes part in; `nil` while it takes part in none.
        var election: Signal?
        /// Whether the host has the site's endpoint, or is acquiring it.
        var isHolding = false
        /// The number of handovers that keep the host out of the election.
        var withdrawals = 0
        /// The uptime before which the host enters no election.
        var notBefore = Duration.zero
        /// The uptimes at which the latest terms of this election have ended. A handover ends the election too.
        var losses: [Duration] = []
    }

    private let state = Observed(State())

    /// The current term; `nil` while this host does not lead.
    public var term: Term? { state.value.term }

    /// Whether a handover is in progress.
    var isWithdrawn: Bool { state.value.withdrawals > 0 }

    /// Returns the signal at which the host has to release the lease; `nil` if it has to stay out of the election.
    func enterElection(at uptime: Duration) -> Signal? {
        state.change { state in
            guard state.withdrawals == 0, uptime >= state.notBefore else { return nil }
            state.election = Signal()
            return state.election
        }
    }

    func leaveElection() {
        state.change { state in
            state.election = nil
            state.losses = []
        }
    }

    func startTerm(_ term: Term) { state.change { $0.term = term } }

    func endTerm() { state.change { $0.term = nil } }

    func recordLoss(at uptime: Duration) { state.change { $0.losses = $0.losses.suffix(9) + [uptime] } }

    func losses(since uptime: Duration) -> Int { state.value.losses.count { $0 >= uptime } }

    /// Returns whether the host may acquire the site's endpoint, which it may only during `term`.
    func startHolding(in term: Term) -> Bool {
        state.change { state in
            state.isHolding = state.term?.number == term.number
            return state.isHolding
        }
    }

    func endHolding() { state.change { $0.isHolding = false } }

    /// Ends the election, and keeps the host out of the next one until ``rejoin(notBefore:)``.
    func withdraw() {
        let election = state.change { state in
            state.withdrawals += 1
            return state.election
        }
        election?.send()
    }

    /// Ends a withdrawal.
    func rejoin(notBefore uptime: Duration) {
        state.change { state in
            state.withdrawals -= 1
            state.notBefore = max(state.notBefore, uptime)
        }
    }

    /// Returns when the current term is another one, or the task is cancelled. `nil` stands for no term.
    func untilChange(from term: Term?) async { await state.wait { $0.term?.number != term?.number } }

    /// Returns when the host has left the election and released the site's endpoint, or the task is cancelled.
    func untilHandedOver() async { await state.wait { $0.election == nil && !$0.isHolding } }

    public init() {}
}
