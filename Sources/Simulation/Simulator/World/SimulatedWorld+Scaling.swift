import ClusterControllers
import CorbelAPI

/// Users who add hosts to a cluster, remove or replace them, and delete clusters.
extension SimulatedWorld {
    mutating func changeTopology(_ action: UserAction, at site: Int) {
        let cluster = sites[site].cluster
        switch action {
        case .add(let hosts, let pool):
            changePools(of: site, "adds \(hosts.joined(separator: ", ")) to \(pool)") { pools in
                if let index = pools.firstIndex(where: { $0.name == pool }) {
                    pools[index].hosts += hosts
                } else {
                    pools.append(Self.pool(pool, role: .worker, hosts: hosts))
                }
            }
        case .remove(let hosts):
            changePools(of: site, "removes \(hosts.joined(separator: ", ")) from its pool") { pools in
                for index in pools.indices { pools[index].hosts.removeAll { hosts.contains($0) } }
            }
        case .replace(let old, let new):
            changePools(of: site, "replaces \(old) by \(new)") { pools in
                for index in pools.indices {
                    pools[index].hosts = pools[index].hosts.map { $0 == old ? new : $0 }
                    pools[index].spares.removeAll { $0 == new }
                }
            }
        case .standBy(let hosts, let pool):
            changePools(of: site, "has \(hosts.joined(separator: ", ")) stand by for \(pool)") { pools in
                for index in pools.indices where pools[index].name == pool {
                    pools[index].spares += hosts
                    pools[index].replacesFailedHosts = true
                }
            }
        case .maxUnavailable(let pool, let count):
            changePools(of: site, "lets \(count) hosts of \(pool) be unavailable") { pools in
                for index in pools.indices where pools[index].name == pool {
                    pools[index].maxUnavailable = count
                }
            }
        case .delete:
            guard let object = hub.get(EdgeCluster.self, namespace: Self.namespace, name: cluster) else { return }
            log("a user deletes \(cluster)")
            recordCoverage("cluster deleted", at: site)
            hub.delete(object.key, now: now)
            acknowledge(object.key, on: .hub)
        case .create: recreateCluster(site)
        default: break
        }
    }

    private mutating func recreateCluster(_ site: Int) {
        let cluster = sites[site].cluster
        if let present = hub.get(EdgeCluster.self, namespace: Self.namespace, name: cluster) {
            sites[site].awaitsRecreation = present.isDeleting
            if present.isDeleting { schedule(.action(.create, cluster: cluster), in: .seconds(30)) }
            return
        }
        sites[site].awaitsRecreation = false
        if hasOutlivedHub(site) { return applyAgain(site) }
        guard let configured = configuration.clusters.first(where: { $0.name == cluster }) else { return }
        log("a user creates \(cluster) again")
        recordCoverage("cluster recreated", at: site)
        hub.put(edgeCluster(configured), now: now)
    }

    /// Changes a cluster's pools, unless the hub's validation would reject the result.
    private mutating func changePools(of site: Int, _ verb: String, _ change: (inout [HostPool]) -> Void) {
        guard let cluster = hub.get(EdgeCluster.self, namespace: Self.namespace, name: sites[site].cluster),
            !cluster.isDeleting
        else { return }
        var pools = cluster.pools
        change(&pools)
        let problems = PoolValidation.problems(of: pools, accepted: cluster.acceptedPools)
        if let problem = problems.first { return log("a user \(verb), which is rejected: \(problem)") }
        guard pools != cluster.pools else { return }
        log("a user \(verb)")
        recordCoverage("pool changed", at: site)
        hub.change(EdgeCluster.self, namespace: Self.namespace, name: cluster.name, now: now) {
            $0.pools = pools
        }
        acknowledge(cluster.key, on: .hub)
    }

    /// Scales a pool at the site, as `kubectl scale` does it.
    mutating func scale(_ pool: String, to count: Int, at site: Int) {
        let cluster = sites[site].cluster
        log("a user at \(cluster) scales \(pool) to \(count)")
        recordCoverage("pool scaled at the site", at: site)
        let role = clusterAtHub(site).pools.first { $0.name == pool }?.role
        if role == .controlPlane {
            let name = ObjectName.controlPlane(cluster)
            sites[site].apiServer.change(EdgeControlPlane.self, namespace: Self.namespace, name: name, now: now) {
                $0.replicas = count
            }
        } else {
            let name = ObjectName.pool(pool, of: cluster)
            sites[site].apiServer.change(MachineDeployment.self, namespace: Self.namespace, name: name, now: now) {
                $0.replicas = count
            }
        }
    }

    private mutating func recordCoverage(_ action: String, at site: Int) {
        coverage.record(action, during: phase(of: site))
    }
}
