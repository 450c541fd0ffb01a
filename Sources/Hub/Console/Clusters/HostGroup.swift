import CorbelAPI
import WebUI

/// The hosts of a pool, or those that are still members although no pool names them.
struct HostGroup: Sendable {
    /// The pool as it is scaled; `nil` for the hosts that are leaving.
    let pool: HostPool?
    let hosts: [String]

    /// Returns the control plane, the worker pools, and the leaving hosts if there are any.
    static func all(of cluster: EdgeCluster) -> [HostGroup] {
        let pools = cluster.scaled(cluster.pools)
        let ordered = pools.filter { $0.role == .controlPlane } + pools.filter { $0.role != .controlPlane }
        // The other names of a provider's pool have no machine.
        let groups = ordered.map {
            HostGroup(pool: $0, hosts: $0.isProvisioned ? $0.activeHosts : $0.hosts + $0.spares)
        }
        let named = Set(groups.flatMap(\.hosts))
        let leaving = cluster.members.filter { !named.contains($0) }
        return groups + (leaving.isEmpty ? [] : [HostGroup(pool: nil, hosts: leaving)])
    }

    var title: String { pool?.name ?? "Leaving the cluster" }

    /// The role of the pool and its size, in words.
    var summary: String {
        guard let pool else {
            return "These hosts are drained, and then become free, or are deleted if a provider created them."
        }
        let count = pool.activeHosts.count
        let role = pool.role == .controlPlane ? "Control plane" : "Workers"
        let noun = pool.isProvisioned ? "virtual machine" : "host"
        let limit = pool.isProvisioned && pool.hosts.count > count ? " of at most \(pool.hosts.count)" : ""
        return "\(role), \(count) \(noun)\(count == 1 ? "" : "s")\(limit)"
    }

    /// Returns what a host is to its pool.
    func role(of host: String) -> String {
        guard let pool else { return "Leaving" }
        if pool.spares.contains(host) { return "Spare" }
        guard pool.activeHosts.contains(host) else { return "Standby" }
        if pool.witness == host { return "Witness" }
        return pool.role == .controlPlane ? "Control plane" : "Worker"
    }
}
