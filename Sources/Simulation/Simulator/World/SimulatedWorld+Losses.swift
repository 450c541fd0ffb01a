import ClusterControllers
import ControlLoop
import CorbelAPI
import HubSync

/// Machines that never return, and what users do about them.
extension SimulatedWorld {
    mutating func lose(_ host: Int) {
        log("\(machines[host].name) is lost permanently")
        machines[host].isLost = true
        provider.instances.removeAll { $0.host == host }
        cutPower(host)
        discardEtcdWithoutMembers(of: machines[host].site)
    }

    /// Revokes lost machines as a user would, and replaces them by free ones. Abandons a site that cannot recover.
    ///
    /// - Parameter waitsForSpares: Whether to leave the replacement to a pool's spares.
    mutating func replaceLostHosts(of site: Int, waitsForSpares: Bool) {
        let lost = sites[site].hosts.filter { machines[$0].isLost }
        if lost.isEmpty { return }
        for host in lost where !configuration.hasProvider {
            let name = machines[host].name
            revoke(name)
            let pool = clusterAtHub(site).pools.first { $0.hosts.contains(name) }
            guard let pool, !waitsForSpares || pool.spares.allSatisfy(isLost) else { continue }
            replace(name, in: pool, at: site)
        }
        abandonIfUnrecoverable(site)
    }

    /// Replaces a host by a free machine, or else removes it from its pool. A control plane keeps an odd size: with
    /// five hosts it shrinks to three, and with three it takes a worker, or keeps a host that was about to leave.
    mutating func replace(_ name: String, in pool: HostPool, at site: Int) {
        let cluster = clusterAtHub(site)
        if let free = freeHost(of: site) { return perform(.replace(name, by: free), on: cluster.name) }
        guard pool.role == .controlPlane else { return perform(.remove([name]), on: cluster.name) }
        if pool.hosts.count > 3, let other = pool.hosts.last(where: { !isLost($0) }) {
            return perform(.remove([name, other]), on: cluster.name)
        }
        let workers = cluster.pools.filter { $0.role == .worker }.flatMap(\.hosts)
        guard let worker = workers.last(where: { !isLost($0) }) else {
            let action = surplusMember(besides: name, in: pool, at: site).map { UserAction.replace(name, by: $0) }
            return perform(action ?? .remove([name]), on: cluster.name)
        }
        perform(.remove([worker]), on: cluster.name)
        perform(.replace(name, by: worker), on: cluster.name)
    }

    /// Returns an etcd member that `pool` no longer names, once all of the pool's hosts but `name` have joined.
    private func surplusMember(besides name: String, in pool: HostPool, at site: Int) -> String? {
        let members = sites[site].etcd.members.map { machines[$0].name }
        guard pool.hosts.allSatisfy({ $0 == name || members.contains($0) }) else { return nil }
        return members.first { !pool.hosts.contains($0) && !isLost($0) }
    }

    /// Whether a site's etcd is gone, or has lost its quorum permanently.
    func isLost(_ site: Int) -> Bool {
        let members = sites[site].etcd.voters
        return members.count { !machines[$0].isLost && machines[$0].disk.hasDatastoreMember } <= members.count / 2
    }

    func isLost(_ name: String) -> Bool { index(of: name).map { machines[$0].isLost } ?? false }

    private mutating func revoke(_ name: String) {
        guard let host = hub.get(EdgeHost.self, namespace: Self.namespace, name: name), !host.isRevoked else {
            return
        }
        log("a user revokes \(name)")
        hub.change(EdgeHost.self, namespace: Self.namespace, name: name, now: now) {
            $0.isRevoked = true
        }
    }

    /// Returns an unused spare, or else an unclaimed machine that no pool names.
    func freeHost(of site: Int) -> String? {
        let cluster = clusterAtHub(site)
        let members = cluster.members
        let spares = cluster.pools.flatMap(\.spares)
        if let spare = spares.first(where: { !isLost($0) && !members.contains($0) }) { return spare }
        let named = spares + cluster.pools.flatMap(\.hosts)
        return sites[site].hosts.map { machines[$0].name }.first { name in
            let registered = hub.get(EdgeHost.self, namespace: Self.namespace, name: name)
            return !isLost(name) && !named.contains(name) && registered?.consumerCluster == nil
        }
    }

    /// Force-detaches a site whose etcd has lost its quorum permanently. Before the pivot's commit, deletes and
    /// recreates a cluster whose only member is lost.
    private mutating func abandonIfUnrecoverable(_ site: Int) {
        let cluster = clusterAtHub(site)
        if cluster.isAtSite {
            // A site that has released all its hosts is no longer needed.
            guard !cluster.members.isEmpty, cluster.annotation(Annotation.forceDetach) != String(cluster.epoch),
                isLost(site)
            else { return }
            perform(.forceDetach, on: cluster.name)
        } else if !cluster.isDeleting, !cluster.isRestored, sites[site].hosts.contains(where: isLostMember) {
            perform(.delete, on: cluster.name)
            perform(.create, on: cluster.name)
        }
    }

    /// Whether a lost machine had joined a cluster that the hub owns.
    private func isLostMember(_ host: Int) -> Bool {
        guard machines[host].isLost, let object = hub.snapshot[machines[host].key] else { return false }
        let machine = HostMachine(object)
        return machine.datastore != nil || machine.running?.kubernetesVersion.isEmpty == false
    }
}
