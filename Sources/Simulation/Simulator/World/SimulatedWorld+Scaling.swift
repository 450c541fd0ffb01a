import CorbelAPI
import ClusterControllers

/// Users who add hosts to a cluster, remove or replace them, and delete clusters.
extension SimulatedWorld {
    mutating func reshape(_ act: UserAction, at site: Int) {
        let cluster = sites[site].cluster
        switch act {
        case .add(let hosts, let pool):
            changePools(of: site, "adds \(hosts.joined(separator: ", ")) to \(pool)") { pools in
                if let index = pools.firstIndex(where: { $0["name"]?.stringValue == pool }) {
                    pools[index]["hosts"] = JSONValue((pools[index]["hosts"]?.stringList ?? []) + hosts)
                } else {
                    pools.append(["name": .string(pool), "role": "worker", "hosts": JSONValue(hosts)])
                }
            }
        case .remove(let hosts):
            changePools(of: site, "removes \(hosts.joined(separator: ", ")) from its pool") { pools in
                for index in pools.indices {
                    let rest = (pools[index]["hosts"]?.stringList ?? []).filter { !hosts.contains($0) }
                    pools[index]["hosts"] = JSONValue(rest)
                }
            }
        case .replace(let old, let new):
            changePools(of: site, "replaces \(old) by \(new)") { pools in
                for index in pools.indices {
                    let hosts = pools[index]["hosts"]?.stringList ?? []
                    pools[index]["hosts"] = JSONValue(hosts.map { $0 == old ? new : $0 })
                    // A host that serves is no longer a spare.
                    let spares = pools[index]["spares"]?.stringList
                    pools[index]["spares"] = spares.map { JSONValue($0.filter { $0 != new }) }
                }
            }
        case .standBy(let hosts, let pool):
            changePools(of: site, "has \(hosts.joined(separator: ", ")) stand by for \(pool)") { pools in
                for index in pools.indices where pools[index]["name"]?.stringValue == pool {
                    pools[index]["spares"] = JSONValue((pools[index]["spares"]?.stringList ?? []) + hosts)
                    pools[index]["replaceFailedHosts"] = true
                }
            }
        case .maxUnavailable(let pool, let count):
            changePools(of: site, "lets \(count) hosts of \(pool) be unavailable") { pools in
                for index in pools.indices where pools[index]["name"]?.stringValue == pool {
                    pools[index]["maxUnavailable"] = JSONValue(count)
                }
            }
        case .delete:
            guard let object = hub.get(EdgeCluster.self, namespace: Self.namespace, name: cluster) else { return }
            tell("a user deletes \(cluster)")
            note("cluster deleted", at: site)
            hub.end(object.key, now: now)
            acknowledge(object.key, on: .hub)
        case .make: recreateCluster(site)
        default: break
        }
    }

    private mutating func recreateCluster(_ site: Int) {
        let cluster = sites[site].cluster
        if let present = hub.get(EdgeCluster.self, namespace: Self.namespace, name: cluster) {
            sites[site].awaitsRecreation = present.isDeleting
            if present.isDeleting { plan(.act(.make, cluster: cluster), in: .seconds(30)) }
            return
        }
        sites[site].awaitsRecreation = false
        if hasOutlivedHub(site) { return applyAgain(site) }
        guard let made = configuration.clusters.first(where: { $0.name == cluster }) else { return }
        tell("a user creates \(cluster) again")
        note("cluster recreated", at: site)
        hub.put(edgeCluster(made), now: now)
    }

    /// Changes pools as the hub's API server allows it: what it would refuse is not done.
    private mutating func changePools(of site: Int, _ deed: String, _ change: (inout [JSONValue]) -> Void) {
        guard let cluster = hub.get(EdgeCluster.self, namespace: Self.namespace, name: sites[site].cluster),
            !cluster.isDeleting
        else { return }
        var pools = cluster.spec["pools"]?.arrayValue ?? []
        change(&pools)
        let accepted = (cluster.json["status", "pools"]?.arrayValue ?? []).map(HostPool.init(json:))
        let problems = PoolValidation.problems(of: pools.map(HostPool.init(json:)), accepted: accepted)
        if let problem = problems.first { return tell("a user \(deed), which is refused: \(problem)") }
        guard JSONValue.array(pools) != cluster.spec["pools"] else { return }
        tell("a user \(deed)")
        note("pool changed", at: site)
        hub.change(EdgeCluster.self, namespace: Self.namespace, name: cluster.name, now: now) {
            $0.json["spec", "pools"] = .array(pools)
        }
        acknowledge(cluster.key, on: .hub)
    }

    /// Scales a pool at the site, as `kubectl scale` does it.
    mutating func scale(_ pool: String, to count: Int, at site: Int) {
        let cluster = sites[site].cluster
        tell("a user at \(cluster) scales \(pool) to \(count)")
        note("pool scaled at the site", at: site)
        let role = clusterAtHub(site).pools.first { $0.name == pool }?.role
        if role == .controlPlane {
            let name = ObjectName.controlPlane(cluster)
            sites[site].plane.change(EdgeControlPlane.self, namespace: Self.namespace, name: name, now: now) {
                $0.json["spec", "replicas"] = JSONValue(count)
            }
        } else {
            let name = ObjectName.pool(pool, of: cluster)
            sites[site].plane.change(MachineDeployment.self, namespace: Self.namespace, name: name, now: now) {
                $0.json["spec", "replicas"] = JSONValue(count)
            }
        }
    }

    private mutating func note(_ act: String, at site: Int) { coverage.note(act, during: phase(of: site)) }
}
