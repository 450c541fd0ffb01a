import CorbelAPI

extension Script {
    /// Draws machines that are lost for good: at most one of a control plane, which recovers from that if it has three
    /// members or more, and one worker.
    ///
    /// - Parameter chance: A generator for these draws only, so that seeds keep everything else that they draw.
    mutating func drawLosses(_ chance: inout SeededGenerator, _ cluster: SimulationConfiguration.Cluster) {
        let masters = cluster.controlPlane.count > 1 ? cluster.controlPlane : []
        for hosts in [masters, cluster.workers] where chance.chance(0.06) {
            guard let host = chance.pick(hosts) else { continue }
            plan(.fault(.lost(host: host)), in: chance.duration(.seconds(1)...(.seconds(2400))))
        }
    }

    /// Draws a site that loses the majority of its control plane for good, within minutes. Enough machines are left for
    /// another one.
    ///
    /// - Parameter chance: As above.
    mutating func drawLostSite(_ chance: inout SeededGenerator, _ cluster: SimulationConfiguration.Cluster) {
        guard chance.chance(0.02) else { return }
        let first = chance.duration(.seconds(1)...(.seconds(2400)))
        let majority = cluster.controlPlane.count / 2 + 1
        let hasLosses = entries.contains { entry in
            if case .fault(.lost(let host)) = entry.event { cluster.hosts.contains(host) } else { false }
        }
        guard !hasLosses, cluster.machines.count - majority >= cluster.controlPlane.count else { return }
        var hosts = cluster.controlPlane
        for _ in 0..<majority {
            guard let host = chance.pick(hosts) else { return }
            hosts.removeAll { $0 == host }
            plan(.fault(.lost(host: host)), in: first + chance.duration(.zero...(.seconds(300))))
        }
    }
}
