import CorbelAPI
import Distributions

// The checks of members that get another address, because their `nodeAddresses` exclude the current one.
extension Preflight {
    /// Returns one finding for each such member: its first blocker, or else what the update does to it.
    static func addressChanges(
        of hosts: [EdgeHost], by plan: UpdatePlan, to target: ClusterRevision, in cluster: EdgeCluster
    ) -> [Finding] {
        guard cluster.network?.overlay == nil else { return [] }
        return plan.hosts.compactMap { planned -> Finding? in
            guard planned.impact.touchesHosts, let host = hosts.first(where: { $0.name == planned.name }),
                host.siteStatus.isMember, let address = IPAddress(host.address ?? "")
            else { return nil }
            let site = (target.settings.host(host.name)?.site ?? host.siteStatus.applied).properties
            guard !site.selects(address), let wanted = site.nodeAddresses.first else { return nil }
            let change = "\(host.name) changes its address from \(address) to \(wanted)"
            func finding(_ severity: Finding.Severity, _ fact: String, _ remedy: String) -> Finding {
                Finding(severity, .addressChange, host: host.name, message: "\(change), \(fact)", remedy: remedy)
            }
            if let (fact, remedy) = blocker(ofMoving: host, to: wanted, planned.impact, target, cluster, hosts) {
                return finding(.blocks, "but \(fact)", remedy)
            }
            if let conflict = addressConflict(of: host, joining: cluster, among: hosts) { return conflict }
            let names = target.kubernetesValues["cluster", "config", "clusterConfiguration", "etcd", "local"]
            if planned.role == .controlPlane, plan.hosts.count(where: { $0.role == .controlPlane }) > 1,
                site.links.contains(where: { $0.device.ipAddresses.contains(address) }), names?["peerCertSANs"] == nil
            {
                return finding(
                    .risks, "and has both, so etcd may connect from an address that its certificate lacks",
                    "first add all addresses to etcd's peerCertSANs (docs/how-to/change-addresses.md)")
            }
            return finding(
                .warns, planned.role == .controlPlane ? "after an etcd snapshot" : "and keeps its volumes",
                "update what else knows the old address, such as firewalls and DNS records")
        }
    }

    private static func blocker(
        ofMoving host: EdgeHost, to wanted: String, _ impact: Impact, _ target: ClusterRevision,
        _ cluster: EdgeCluster, _ hosts: [EdgeHost]
    ) -> (fact: String, remedy: String)? {
        let rejoin =
            "keep the address, or remove the host from its pool and add it again, which loses its local volumes"
        if Distributions.named(target.distribution.rawValue)?.changesAddresses != true {
            return ("a node of \(target.distribution.rawValue) cannot do that", rejoin)
        }
        if wanted.contains(":") != host.address?.contains(":") { return ("that is of another IP family", rejoin) }
        if host.agent?.has(.renumbering) == false {
            return ("its agent cannot do that", "first update the agents (docs/how-to/update-the-agents.md)")
        }
        if impact != .reboot {
            return ("the update also changes its OS image", "change the address in an update of its own")
        }
        let members = Set(cluster.pools.flatMap(\.activeHosts))
        let taken = hosts.filter { members.contains($0.name) }.map { ($0.name, $0.address) }
        let owner = (taken + [("the endpoint", cluster.currentEndpoint.host)]).first { _, address in
            IPAddress(wanted) != nil && IPAddress(address ?? "") == IPAddress(wanted)
        }
        return owner.map { ("\($0.0) has that address", "choose a free address") }
    }
}
