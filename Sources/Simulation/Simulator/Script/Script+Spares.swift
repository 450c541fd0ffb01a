import CorbelAPI

extension Script {
    /// Draws a pool whose spares replace failed hosts, with a host that is lost for the rest of the run, and spares
    /// whose first attempts to join fail. In a control plane, such an attempt leaves a learner in etcd.
    ///
    /// - Parameter chance: A generator for these draws only, so that seeds keep everything else that they draw.
    mutating func drawSpares(
        _ chance: inout SeededGenerator, _ name: String?, _ cluster: SimulationConfiguration.Cluster
    ) {
        let named = namedHosts
        var joining = cluster.spares.filter(named.contains)
        let free = cluster.spares.filter { !named.contains($0) }
        // Without its only control-plane host, a site replaces nothing.
        let masters = cluster.controlPlane.count > 1 ? cluster.controlPlane : []
        let pools = [("masters", masters), ("workers", cluster.workers)].filter { !$0.1.isEmpty }
        if chance.chance(0.15), !free.isEmpty, let (pool, hosts) = chance.pick(pools), let lost = chance.pick(hosts) {
            plan(.act(.standBy(free, pool: pool), cluster: name), in: chance.duration(.seconds(1)...(.seconds(60))))
            let loss = chance.duration(.seconds(60)...(.seconds(600)))
            plan(.fault(.powerCut(host: lost, off: .seconds(6000))), in: loss)
            joining += free
        }
        for spare in joining where chance.chance(0.3) {
            let times = 1 + Int(chance.next() % 8)
            plan(.fault(.failingStep(.bootstrap, host: spare, .times(times))), in: .seconds(1))
        }
    }

    /// The hosts that users add to pools, remove from them, or put in place of others.
    private var namedHosts: Set<String> {
        let names = entries.flatMap { entry -> [String] in
            guard case .act(let act, _) = entry.event else { return [] }
            switch act {
            case .add(let hosts, _), .remove(let hosts): return hosts
            case .replace(let host, let other): return [host, other]
            default: return []
            }
        }
        return Set(names)
    }
}
