import CorbelAPI

extension Script {
    /// Draws changes to a cluster's pools, and sometimes its deletion.
    mutating func drawScaling(
        _ rng: inout SeededGenerator, _ name: String?, _ cluster: SimulationConfiguration.Cluster
    ) {
        guard rng.bool(probability: 0.4) else { return }
        for _ in 0...(rng.next() % 3) {
            let at = moment(&rng)
            guard let action = Self.change(&rng, cluster) else { continue }
            schedule(.action(action, cluster: name), in: at)
            guard case .replace(let old, _) = action, rng.bool(probability: 0.5) else { continue }
            // Half of the replaced hosts have lost power, for longer than the script lasts.
            let before = rng.duration(.zero...(.seconds(400)))
            schedule(.fault(.powerCut(host: old, off: .seconds(6000))), in: max(.zero, at - before))
        }
        if rng.bool(probability: 0.2) { drawDeletion(&rng, name) }
    }

    /// Draws the time of an action. A run that starts bare gets most actions during provisioning.
    private func moment(_ rng: inout SeededGenerator) -> Duration {
        rng.duration(.seconds(1)...(startsBare && rng.bool(probability: 0.7) ? .seconds(400) : .seconds(2200)))
    }

    private mutating func drawDeletion(_ rng: inout SeededGenerator, _ name: String?) {
        let end = moment(&rng)
        schedule(.action(.delete, cluster: name), in: end)
        guard rng.bool(probability: 0.5) else { return }
        schedule(.action(.create, cluster: name), in: end + rng.duration(.seconds(1)...(.seconds(900))))
    }

    private static func change(
        _ rng: inout SeededGenerator, _ cluster: SimulationConfiguration.Cluster
    ) -> UserAction? {
        let spare = rng.pick(cluster.spares)
        let (host, worker) = (rng.pick(cluster.hosts), rng.pick(cluster.workers))
        switch rng.next() % 8 {
        case 0, 1: return spare.map { .add([$0], pool: "workers") }
        case 2: return worker.map { .remove([$0]) }
        case 3, 4: return host.flatMap { host in spare.map { .replace(host, by: $0) } }
        case 5: return cluster.spares.count > 1 ? .add(cluster.spares, pool: "masters") : nil
        case 6:
            let leaving = cluster.controlPlane.count > 3 ? cluster.controlPlane.suffix(2) : cluster.spares.prefix(2)
            return .remove(Array(leaving))
        default: return .scale(pool: "workers", to: Int(rng.next() % 3))
        }
    }
}
