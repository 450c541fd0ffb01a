import CorbelAPI

extension Script {
    /// Draws certificates that expire soon, and sometimes a power failure that outlasts them.
    mutating func drawCertificates(_ rng: inout SeededGenerator, _ cluster: SimulationConfiguration.Cluster) {
        guard rng.bool(probability: 0.1) else { return }
        let start = rng.duration(.seconds(10)...(.seconds(900)))
        let left = rng.duration(.seconds(300)...(.seconds(3000)))
        if rng.bool(probability: 0.4) {
            // The whole cluster loses power before the certificates can be renewed, and stays off until the last has
            // expired.
            let off = left + .seconds(150) + rng.duration(.zero...(.seconds(300)))
            for host in cluster.hosts {
                let later = rng.duration(.zero...(.seconds(9)))
                schedule(.fault(.powerCut(host: host, off: off)), in: start - .seconds(10) + later)
            }
        }
        for host in cluster.hosts {
            let more = rng.duration(.zero...(.seconds(120)))
            schedule(.fault(.expiringCertificates(host: host, for: left + more)), in: start)
        }
    }
}
