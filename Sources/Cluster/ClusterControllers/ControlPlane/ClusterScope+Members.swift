import CorbelAPI
import Disruption

extension ClusterScope {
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
        return member?.id == machine.annotation(Annotation.removedDatastoreMember) ? nil : member
    }

    /// Returns the member of `host` according to the member lists of healthy voters. A joining host reports no member
    /// itself, because etcd does not serve the member list to a learner.
    private func memberKnownToVoters(of host: HostMachine) -> DatastoreStatus? {
        guard let address = host.address else { return nil }
        // After its reset, the host itself may not have reported yet that its member is gone.
        let voters = quorum.healthyHosts.filter { $0 != host.hostName }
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
