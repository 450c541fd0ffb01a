import ControlLoop
import CorbelAPI

/// The rules that protect the datastore when a control-plane host goes down. ``PoolBudget`` combines them.
struct ControlPlaneRules {
    let host: String
    let pool: String
    let hosts: [PoolHost]
    let quorum: DatastoreQuorum
    let desiredSize: Int

    private static let thirdMember = "a third host joins the control plane"

    private func find(_ name: String) -> PoolHost? { hosts.first { $0.name == name } }

    // MARK: Restarts

    /// The quorum without hosts that have not joined, which may report the member of an earlier attempt. Only an update
    /// may be able to make them join.
    private var joined: DatastoreQuorum {
        DatastoreQuorum(voters: quorum.voters.filter { find($0.host)?.availability != .notJoined })
    }

    /// No host is leaving, which would change the quorum during the restart.
    var stableMembership: Verdict {
        guard let leaving = hosts.first(where: { $0.availability == .leaving }), var wait = leaving.problem else {
            return .allowed
        }
        wait.message = "\(host) is not drained until \(leaving.name) has left the control plane"
        return .blocked(wait)
    }

    /// The cluster stays up without `host`. If it is `interdependent` by design, only `restart` has a useful remedy.
    func uptime(during update: ObjectKey) -> Verdict {
        let (size, redundancy) = (joined.voters.count, joined.redundancy)
        let cause: String
        if redundancy != .faultTolerant, size < desiredSize {
            cause =
                "the control plane has \(size) of \(desiredSize) members, and none to spare until others join"
        } else if redundancy == .single {
            cause = "\(host) is the only control-plane host"
        } else {
            return .allowed
        }
        let approval = Wait.downtimeApproval + ", or more members join"
        return .blocked(
            .downtime(cause, on: update, unblockedBy: redundancy == .single ? approval : Self.thirdMember))
    }

    /// The other members are healthy, and have a quorum without `host`. An unhealthy member needs only their quorum: it
    /// loses no vote, and two unhealthy members would otherwise wait for each other.
    var restart: Verdict {
        let quorum = joined
        guard quorum.redundancy != .single else { return .allowed }
        let unhealthy = quorum.unhealthyHosts.first { $0 != host }
        if quorum.survivesDowntime(of: host), unhealthy == nil || quorum.unhealthyHosts.contains(host) {
            return .allowed
        }
        return .blocked(
            Wait(
                .quorumAtRisk, quorum.lossMessage(of: "taking down", host: host), on: find(unhealthy ?? host)?.key,
                unblockedBy: unhealthy.map { "the etcd member of \($0) becomes healthy" } ?? Self.thirdMember))
    }

    /// No other host that votes is about to go down. One that awaits quorum goes as soon as its agent sees fit, also
    /// if its member is still starting.
    var otherVotersStay: Verdict {
        let voting = quorum.healthyHosts
        let leaving: [Availability] = [.cordoned, .disrupted, .outOfService, .leaving]
        let other = hosts.filter { $0.name != host }.first {
            $0.availability == .awaitingQuorum || voting.contains($0.name) && leaving.contains($0.availability)
        }
        guard voting.contains(host), let other else { return .allowed }
        return .blocked(
            Wait(
                .hostDisrupted, "\(host) remains an etcd voter while \(other.name) may go down", on: other.key,
                unblockedBy: other.maintenance?.unblockedBy ?? "\(other.name) is back, or has left"))
    }

    var renewal: Verdict {
        (find(host)?.maintenance ?? hosts.compactMap(\.problem).first).map(Verdict.blocked) ?? .allowed
    }

    // MARK: Joins

    /// If the voters are healthy but `interdependent`, an unready Node does not count: its agent may be waiting for
    /// another member before it reboots to roll back.
    var join: Verdict {
        let needsMember = quorum.redundancy == .interdependent && quorum.unhealthyHosts.isEmpty
        let unready = hosts.first { other in
            guard let problem = other.problem else { return false }
            return !(needsMember && quorum.healthyHosts.contains(other.name) && problem.reason == .nodeNotReady)
        }
        return unready?.problem.map(Verdict.blocked) ?? .allowed
    }

    // MARK: Removals

    var faultTolerance: Verdict {
        guard quorum.voters.count != 1, Redundancy.isLost(from: hosts.count, to: desiredSize) else { return .allowed }
        let minimum = Redundancy.faultTolerantSize
        return .blocked(
            Wait(
                .scaleInRefused,
                "removing \(host) would leave \(desiredSize) of \(hosts.count) control-plane hosts: "
                    + "below \(minimum) the cluster no longer survives the loss of a host",
                on: find(host)?.key,
                unblockedBy: "the pool \(pool) names at least \(minimum) hosts that are registered and approved"))
    }

    /// A host without a vote may always start to leave.
    var removal: Verdict { quorum.voters.contains { $0.host == host } ? memberRemoval : .allowed }

    var memberRemoval: Verdict { remainingQuorum(or: .quorumAtRisk, until: "the unhealthy members become healthy") }

    var replacement: Verdict {
        let alternative = hosts.count > 1 ? ", or enough of the other members become healthy" : ""
        return remainingQuorum(or: .replacementRefused, until: "\(host) comes back\(alternative)")
    }

    private func remainingQuorum(or reason: WaitReason, until remedy: String) -> Verdict {
        if quorum.survivesRemoval(of: host) { return .allowed }
        let message = quorum.lossMessage(of: "removing", host: host)
        return .blocked(Wait(reason, message, on: find(host)?.key, unblockedBy: remedy))
    }

    /// No task is about to change another member's health. A stalled task is not awaited if its member is already down,
    /// or if that of `host` is: the task may be waiting for this removal.
    var stableVoters: Verdict {
        let unhealthy = quorum.unhealthyHosts
        let busy = hosts.first { other in
            switch other.availability {
            case _ where other.name == host: false
            case .disrupted: true
            case .stalled, .outOfService: !unhealthy.contains(host) && !unhealthy.contains(other.name)
            default: false
            }
        }
        guard let busy else { return .allowed }
        return .deferred(
            Wait(
                .waitingForHost, "the etcd member of \(host) is kept while that of \(busy.name) may be down",
                on: busy.key,
                unblockedBy: busy.maintenance?.unblockedBy ?? "the agent of \(busy.name) finishes its task"))
    }
}
