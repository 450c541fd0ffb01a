import CorbelAPI

/// The voting members of a cluster, and the effect of losing one.
struct DatastoreQuorum {
    struct Voter {
        var host: String
        var isHealthy: Bool
    }

    let voters: [Voter]

    /// - Parameter unreachable: Hosts whose members count as unhealthy, because their last reports may be stale.
    init(_ machines: [HostMachine], unreachable: Set<String> = []) {
        voters = machines.filter { $0.role == .controlPlane }.compactMap { machine in
            guard let member = machine.datastoreMember, !member.isLearner else { return nil }
            return Voter(
                host: machine.hostName, isHealthy: member.isHealthy && !unreachable.contains(machine.hostName))
        }
    }

    /// Returns the number of votes that a decision needs.
    static func majority(of voters: Int) -> Int { voters / 2 + 1 }

    var healthy: Int { voters.filter(\.isHealthy).count }
    var unhealthyHosts: [String] { voters.filter { !$0.isHealthy }.map(\.host) }

    /// Whether etcd keeps its quorum while the host is down. Its member still counts as a voter.
    func survivesDowntime(of host: String) -> Bool {
        let remaining = voters.filter { $0.host != host && $0.isHealthy }.count
        return remaining >= Self.majority(of: voters.count)
    }

    /// Whether etcd keeps its quorum once the host's member is removed. Only the other members count then.
    func survivesRemoval(of host: String) -> Bool {
        let others = voters.filter { $0.host != host }
        return !others.isEmpty && others.filter(\.isHealthy).count >= Self.majority(of: others.count)
    }

    /// Returns the message for a `step`, such as "removing", that would cost etcd its quorum.
    func lossMessage(of step: String, host: String) -> String {
        let unhealthy = unhealthyHosts.filter { $0 != host }
        let detail = unhealthy.isEmpty ? "" : "; unhealthy: \(unhealthy.joined(separator: ", "))"
        return
            "\(step) \(host) would leave etcd without quorum: "
            + "\(healthy) of \(voters.count) members are healthy\(detail)"
    }
}

extension ClusterScope {
    /// The cluster's voters. Members on unreachable nodes count as unhealthy.
    var quorum: DatastoreQuorum {
        let hosts = hostMachines
        let unreachable = hosts.map(\.hostName).filter { node(ofHost: $0)?.isUnreachable == true }
        return DatastoreQuorum(hosts, unreachable: Set(unreachable))
    }

    /// Returns the etcd member that must be removed before the host of a deleted Machine is released. `nil` if there is
    /// none, if it has been removed, or if the whole control plane is being deleted.
    func remainingMember(of machine: Machine, hostIsDead: Bool) -> DatastoreStatus? {
        let isControlPlaneDeleting = cluster?.isDeleting ?? true || controlPlane?.isDeleting == true
        guard machine.isControlPlane, machine.isDeleting, !isControlPlaneDeleting, let host = hostMachine(of: machine)
        else {
            return nil
        }
        // A joining host reports no member, or the member of an earlier attempt. Its reset usually removes the current
        // one, but not if the host is dead or partitioned from the others, so ask the voters.
        let known = hostIsDead || host.isReset ? memberKnownToVoters(of: host) : nil
        let member = known ?? (host.isReset ? nil : host.datastoreMember)
        return member?.id == machine.deletion.removedDatastoreMember ? nil : member
    }

    /// Returns the member of `host` according to the member lists of healthy voters. A joining host reports no member
    /// itself, because etcd does not serve the member list to a learner.
    private func memberKnownToVoters(of host: HostMachine) -> DatastoreStatus? {
        guard let address = host.address else { return nil }
        // After its reset, the host itself may not have reported yet that its member is gone.
        let voters = Set(quorum.voters.filter { $0.isHealthy && $0.host != host.hostName }.map(\.host))
        let members = hostMachines.filter { voters.contains($0.hostName) }.flatMap { $0.datastore?.members ?? [] }
        // A member has no name before it has started.
        let member = members.first { $0.name == host.hostName || $0.name.isEmpty && $0.address == address }
        guard let member, member.has(\.id) else { return nil }
        return DatastoreStatus {
            $0.id = member.id
            $0.isLearner = member.isLearner
        }
    }
}
