import CorbelAPI

extension Script {
    /// Draws spares for a pool, a long power cut of one of its hosts, and failures of the spares' first attempts to
    /// join. In a control plane, such a failure can leave a learner in etcd.
    mutating func drawSpares(
        _ rng: inout SeededGenerator, _ name: String?, _ cluster: SimulationConfiguration.Cluster
    ) {
        let named = namedHosts
        var joining = cluster.spares.filter(named.contains)
        let free = cluster.spares.filter { !named.contains($0) }
        // Without its only control-plane host, a site replaces nothing.
        let masters = cluster.controlPlane.count > 1 ? cluster.controlPlane : []
        let pools = [("masters", masters), ("workers", cluster.workers)].filter { !$0.1.isEmpty }
        if rng.bool(probability: 0.15), !free.isEmpty, let (pool, hosts) = rng.pick(pools), let lost = rng.pick(hosts) {
            schedule(.action(.standBy(free, pool: pool), cluster: name), in: rng.duration(.seconds(1)...(.seconds(60))))
            let loss = rng.duration(.seconds(60)...(.seconds(600)))
            schedule(.fault(.powerCut(host: lost, off: .seconds(6000))), in: loss)
            joining += free
        }
        for spare in joining where rng.bool(probability: 0.3) {
            let times = 1 + Int(rng.next() % 8)
            schedule(.fault(.failingStep(.bootstrap, host: spare, .times(times))), in: .seconds(1))
        }
    }

    /// The hosts that users add to pools, remove from them, or put in place of others.
    private var namedHosts: Set<String> {
        let names = entries.flatMap { entry -> [String] in
            guard case .action(let action, _) = entry.event else { return [] }
            switch action {
            case .add(let hosts, _), .remove(let hosts): return hosts
            case .replace(let host, let other): return [host, other]
            default: return []
            }
        }
        return Set(names)
    }
}
