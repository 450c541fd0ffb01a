import ControlLoop
import CorbelAPI
import ClusterControllers

/// Machines that never return, and what users do about them.
extension SimulatedWorld {
    mutating func lose(_ host: Int) {
        tell("\(machines[host].name) is lost for good")
        machines[host].isLost = true
        cutPower(host)
        endEtcdWithoutMembers(of: machines[host].site)
    }

    /// Has users revoke lost machines, and put free ones in their place if there are any. If the site cannot recover
    /// without them, users give it up.
    ///
    /// - Parameter isPatient: Whether users wait for spares that replace failed hosts automatically.
    mutating func replaceLostHosts(of site: Int, isPatient: Bool) {
        let lost = sites[site].hosts.filter { machines[$0].isLost }
        if lost.isEmpty { return }
        for host in lost {
            let name = machines[host].name
            revoke(name)
            let pool = clusterAtHub(site).pools.first { $0.hosts.contains(name) }
            guard let pool, !isPatient || pool.spares.allSatisfy(isLost) else { continue }
            replace(name, in: pool, at: site)
        }
        giveUpIfHopeless(site)
    }

    /// Has users put a free machine in the place of a lost one, or of one that cannot join, or remove that from its
    /// pool. A control plane keeps an odd number of hosts: one of five loses another one too, and one of three gets a
    /// worker.
    mutating func replace(_ name: String, in pool: HostPool, at site: Int) {
        let cluster = clusterAtHub(site)
        if let free = freeHost(of: site) { return perform(.replace(name, by: free), on: cluster.name) }
        guard pool.role == .controlPlane else { return perform(.remove([name]), on: cluster.name) }
        if pool.hosts.count > 3, let other = pool.hosts.last(where: { !isLost($0) }) {
            return perform(.remove([name, other]), on: cluster.name)
        }
        let workers = cluster.pools.filter { $0.role == .worker }.flatMap(\.hosts)
        guard let worker = workers.last(where: { !isLost($0) }) else {
            return perform(.remove([name]), on: cluster.name)
        }
        perform(.remove([worker]), on: cluster.name)
        perform(.replace(name, by: worker), on: cluster.name)
    }

    /// Whether a site's etcd has ended, or has lost its quorum for good.
    func isLost(_ site: Int) -> Bool {
        let members = sites[site].etcd.members
        return members.count { !machines[$0].isLost && machines[$0].disk.hasEtcdMember } <= members.count / 2
    }

    func isLost(_ name: String) -> Bool { index(of: name).map { machines[$0].isLost } ?? false }

    private mutating func revoke(_ name: String) {
        guard let host = hub.get(EdgeHost.self, namespace: Self.namespace, name: name), !host.isRevoked else {
            return
        }
        tell("a user revokes \(name)")
        hub.change(EdgeHost.self, namespace: Self.namespace, name: name, now: now) {
            $0.json["spec", "revoked"] = true
        }
    }

    /// Returns the name of a spare that does not serve, or of a machine that serves no cluster and that no pool names.
    func freeHost(of site: Int) -> String? {
        let cluster = clusterAtHub(site)
        let serving = cluster.json["status", "members"]?.stringList ?? []
        let spares = cluster.pools.flatMap(\.spares)
        if let spare = spares.first(where: { !isLost($0) && !serving.contains($0) }) { return spare }
        let named = spares + cluster.pools.flatMap(\.hosts)
        return sites[site].hosts.map { machines[$0].name }.first { name in
            let registered = hub.get(EdgeHost.self, namespace: Self.namespace, name: name)
            return !isLost(name) && !named.contains(name) && registered?.consumerCluster == nil
        }
    }

    /// Has users give up what cannot recover: a site whose etcd has lost its quorum for good, and before the pivot's
    /// commit a cluster whose only member is lost.
    private mutating func giveUpIfHopeless(_ site: Int) {
        let cluster = clusterAtHub(site)
        if cluster.isAtSite {
            // A site that has released its hosts is needed no more.
            let hosts = cluster.json["status", "members"]?.stringList ?? []
            guard !hosts.isEmpty, cluster.annotation(Annotation.reclaim) != String(cluster.epoch), isLost(site)
            else { return }
            perform(.reclaim, on: cluster.name)
        } else if !cluster.isDeleting, !cluster.isRestored, sites[site].hosts.contains(where: isLostMember) {
            perform(.delete, on: cluster.name)
            perform(.make, on: cluster.name)
        }
    }

    /// Whether a lost machine has become a member of a cluster that the hub runs.
    private func isLostMember(_ host: Int) -> Bool {
        guard machines[host].isLost, let machine = hub.snapshot[machines[host].key] else { return false }
        let running = HostMachine(json: machine.json).running?.kubernetesVersion ?? ""
        return machine.json["status", "etcd"] != nil || !running.isEmpty
    }
}
