import ControlLoop
import CorbelAPI
import Disruption

extension ClusterScope {
    /// `status.memberDetails`: the control plane, then the workers, each in the order of their names.
    ///
    /// It has only values that stay the same while a site is idle, because each change is sent to the hub.
    var memberDetails: [MemberStatus] {
        let ready = Set(machines.filter { $0.isTrue(.ready) }.map(\.hostName))
        let unhealthy = quorum.unhealthyHosts
        let sorted = hostMachines.sorted { $0.hostName < $1.hostName }
        let hosts = sorted.filter { $0.role == .controlPlane } + sorted.filter { $0.role != .controlPlane }
        return hosts.prefix(MemberStatus.limit).map { host in
            var member = MemberStatus()
            member.name = host.hostName
            member.isReady = ready.contains(host.hostName)
            member.slots = host.slots?.withoutDigests
            member.resources = host.resources
            if let datastore = host.datastoreMember {
                let role = datastoreRole(of: datastore)
                member.datastoreRole = role
                member.datastoreUsage = datastore.usage
                member.datastore = datastore.isLearner || (role ?? .voter) != .voter ? .learner : .voter
                if unhealthy.contains(host.hostName) { member.datastore = .unhealthy }
            }
            return member
        }
    }
}

extension SlotStatus {
    fileprivate var withoutDigests: SlotStatus {
        var slots = self
        for slot in [Self.fields.a.key, Self.fields.b.key] where json[slot] != nil {
            slots.json[slot, Content.fields.digest.key] = nil
        }
        return slots
    }
}
