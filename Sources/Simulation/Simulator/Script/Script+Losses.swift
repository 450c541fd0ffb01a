import CorbelAPI

extension Script {
    /// Draws permanent losses: at most one worker, and one control-plane host if the cluster has several.
    mutating func drawLosses(_ rng: inout SeededGenerator, _ cluster: SimulationConfiguration.Cluster) {
        let masters = cluster.controlPlane.count > 1 ? cluster.controlPlane : []
        for hosts in [masters, cluster.workers] where rng.bool(probability: 0.06) {
            guard let host = rng.pick(hosts) else { continue }
            schedule(.fault(.lost(host: host)), in: rng.duration(.seconds(1)...(.seconds(2400))))
        }
    }

    /// Draws the permanent loss of a control plane's majority, if enough machines remain for a new control plane.
    mutating func drawLostSite(_ rng: inout SeededGenerator, _ cluster: SimulationConfiguration.Cluster) {
        guard rng.bool(probability: 0.02) else { return }
        let first = rng.duration(.seconds(1)...(.seconds(2400)))
        let majority = cluster.controlPlane.count / 2 + 1
        let hasLosses = entries.contains { entry in
            if case .fault(.lost(let host)) = entry.event { cluster.hosts.contains(host) } else { false }
        }
        // A control plane that has taken all spares cannot replace a host, and may not shrink to one.
        let takesSpares = entries.contains { entry in
            if case .action(.add(let hosts, "masters"), _) = entry.event { hosts == cluster.spares } else { false }
        }
        guard !hasLosses, !takesSpares else { return }
        guard cluster.machines.count - majority >= cluster.controlPlane.count else { return }
        var hosts = cluster.controlPlane
        for _ in 0..<majority {
            guard let host = rng.pick(hosts) else { return }
            hosts.removeAll { $0 == host }
            schedule(.fault(.lost(host: host)), in: first + rng.duration(.zero...(.seconds(300))))
        }
    }
}
