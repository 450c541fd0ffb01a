import CorbelAPI

/// A host's etcd member, as agents report it in `HostMachine.status.etcd`.
struct EtcdMember {
    /// etcd's ID of the member, in hexadecimal.
    var id: String
    var isLeader: Bool
    var isHealthy: Bool
    /// Whether the member has yet to catch up and has no vote.
    var isLearner: Bool
}

extension EtcdMember {
    /// `nil` if the agent reports no member: for a worker, or a host whose etcd has not started.
    init?(of machine: HostMachine) {
        guard let etcd = machine.json["status", "etcd"], let id = etcd["id"]?.stringValue, !id.isEmpty else {
            return nil
        }
        self.id = id
        isLeader = etcd["leader"]?.boolValue ?? false
        isHealthy = etcd["healthy"]?.boolValue ?? false
        isLearner = etcd["learner"]?.boolValue ?? false
    }
}

/// The voting members of a cluster, and the effect of losing one.
struct EtcdQuorum {
    struct Voter {
        var host: String
        var isHealthy: Bool
    }

    let voters: [Voter]

    /// - Parameter silent: Hosts that have not been heard from. Their last reports about their members are not trusted.
    init(_ machines: [HostMachine], silent: Set<String> = []) {
        voters = machines.filter { $0.role == .controlPlane }.compactMap { machine in
            guard let member = EtcdMember(of: machine), !member.isLearner else { return nil }
            return Voter(
                host: machine.hostName, isHealthy: member.isHealthy && !silent.contains(machine.hostName))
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

    /// Returns why a step that takes the host away must wait.
    func refusal(of step: String, host: String) -> String {
        let sick = unhealthyHosts.filter { $0 != host }
        let detail = sick.isEmpty ? "" : "; unhealthy: \(sick.joined(separator: ", "))"
        return
            "\(step) \(host) would leave etcd without quorum: "
            + "\(healthy) of \(voters.count) members are healthy\(detail)"
    }
}

extension ClusterScope {
    /// The cluster's voters. Those on silent hosts count as unhealthy.
    var quorum: EtcdQuorum {
        let hosts = hostMachines
        let silent = hosts.map(\.hostName).filter { node(ofHost: $0)?.condition("Ready")?.status == .unknown }
        return EtcdQuorum(hosts, silent: Set(silent))
    }

    /// Returns the etcd member that has to be removed before a deleted machine's host is released. `nil` if there is
    /// none, once etcd has removed it, or if etcd ends with the control plane.
    func remainingMember(of machine: Machine, hostIsDead: Bool) -> EtcdMember? {
        let isEnding = cluster?.isDeleting ?? true || controlPlane?.isDeleting == true
        guard machine.isControlPlane, machine.isDeleting, !isEnding, let host = hostMachine(of: machine) else {
            return nil
        }
        // A host that was joining has reported no member, or that of an earlier attempt. If it is alive, its reset
        // removes the member, unless the host is cut off from the others meanwhile.
        let known = hostIsDead || host.isReset ? memberKnownToVoters(of: host) : nil
        let member = known ?? (host.isReset ? nil : EtcdMember(of: host))
        return member?.id == machine.json["status", "deletion", "removedEtcdMember"]?.stringValue ? nil : member
    }

    /// Returns a host's member as the hosts of healthy voters report it. The host itself reports none while it joins:
    /// etcd does not tell a learner about members.
    private func memberKnownToVoters(of host: HostMachine) -> EtcdMember? {
        guard let address = host.address else { return nil }
        // After its reset, the host itself may not have reported yet that its member is gone.
        let voters = Set(quorum.voters.filter { $0.isHealthy && $0.host != host.hostName }.map(\.host))
        let members = hostMachines.filter { voters.contains($0.hostName) }
            .flatMap { $0.json["status", "etcd", "members"]?.arrayValue ?? [] }
        let own = members.first { member in
            // A member has no name before it has started.
            let name = member["name"]?.stringValue ?? ""
            return name == host.hostName || name.isEmpty && member["address"]?.stringValue == address
        }
        guard let own, let id = own["id"]?.stringValue else { return nil }
        return EtcdMember(id: id, isLeader: false, isHealthy: false, isLearner: own["learner"]?.boolValue ?? false)
    }
}
