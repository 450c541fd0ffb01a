import CorbelAPI

extension Script {
    /// Generates faults and user actions from a seed.
    ///
    /// The order of draws defines what a seed means. A new kind of event gets a generator of its own, so that existing
    /// seeds keep their other events.
    public init(drawnFrom seed: UInt64, for configuration: SimulationConfiguration) {
        self.init(seed: seed)
        var rng = SeededGenerator(seed: seed ^ 0x5709_1E5E_ED00_0001)
        if configuration.hasProvider {
            drawWithProvider(&rng, configuration.clusters[0])
            return
        }
        var timingRNG = SeededGenerator(seed: seed ^ 0x7131_0000_0000_0001)
        let clusters = configuration.clusters
        let hosts = clusters.flatMap(\.machines)
        startsBare = !configuration.isUnmodified || rng.bool(probability: 0.2)
        // Machines are usually installed with a system other than their cluster's.
        let requestsAtStart = startsBare && configuration.isUnmodified && timingRNG.bool(probability: 0.5)
        drawImages(&rng, hosts)
        for cluster in clusters {
            let name = clusters.count > 1 ? cluster.name : nil
            drawUserActions(&rng, name, requestsAtStart: requestsAtStart)
            drawScaling(&rng, name, cluster)
            drawSiteActions(&rng, name, cluster.hosts)
            drawCertificates(&rng, cluster)
        }
        drawFaults(&rng, &timingRNG, clusters)
        for cluster in clusters { drawWindow(&rng, clusters.count > 1 ? cluster.name : nil) }
        var sparesRNG = SeededGenerator(seed: seed ^ 0x5BA2_E000_0000_0001)
        for cluster in clusters { drawSpares(&sparesRNG, clusters.count > 1 ? cluster.name : nil, cluster) }
        for cluster in clusters where cluster.workers.count > 1 && sparesRNG.bool(probability: 0.1) {
            let action = UserAction.maxUnavailable(pool: "workers", 2)
            schedule(.action(action, cluster: clusters.count > 1 ? cluster.name : nil), in: .seconds(1))
        }
        var killsRNG = SeededGenerator(seed: seed ^ 0x6111_0000_0000_0001)
        for cluster in clusters { drawKilledAgents(&killsRNG, cluster) }
        var lossesRNG = SeededGenerator(seed: seed ^ 0x1057_0000_0000_0001)
        for cluster in clusters { drawLosses(&lossesRNG, cluster) }
        var restoreRNG = SeededGenerator(seed: seed ^ 0x2E57_0000_0000_0001)
        drawRestore(&restoreRNG)
        var lostSitesRNG = SeededGenerator(seed: seed ^ 0x1057_5173_0000_0001)
        for cluster in clusters { drawLostSite(&lostSitesRNG, cluster) }
        var podsRNG = SeededGenerator(seed: seed ^ 0x90D5_0000_0000_0001)
        for cluster in clusters { drawFailingSystemPod(&podsRNG, cluster) }
        var repairsRNG = SeededGenerator(seed: seed ^ 0xD0E4_0000_0000_0001)
        for cluster in clusters { drawHostWork(&repairsRNG, clusters.count > 1 ? cluster.name : nil, cluster.hosts) }
        if clusters.count > 1, seed.isMultiple(of: 4) { replaceApprovalsWithRollout() }
        entries.sort { $0.at < $1.at }
    }

    /// The rollout starts when the first change of every cluster has been made.
    private mutating func replaceApprovalsWithRollout() {
        entries.removeAll { if case .action(.approve, _) = $0.event { true } else { false } }
        schedule(.action(.rollOut, cluster: nil), in: .seconds(900))
    }

    mutating func schedule(_ event: Event, in delay: Duration) { entries.append(Entry(at: delay, event: event)) }

    private mutating func drawImages(_ rng: inout SeededGenerator, _ hosts: [String]) {
        let bad: [ImageBehaviour] = [.panics, .hangs, .crashes, .unhealthy]
        guard rng.bool(probability: 0.35), let behaviour = rng.pick(bad) else { return }
        images = [
            Image(version: "2.0.0", behaviour: behaviour, host: rng.bool(probability: 0.5) ? nil : rng.pick(hosts))
        ]
    }

    /// - Parameter requestsAtStart: Whether the first change is part of the cluster's initial spec.
    private mutating func drawUserActions(_ rng: inout SeededGenerator, _ cluster: String?, requestsAtStart: Bool) {
        func schedule(_ action: UserAction, in delay: Duration) {
            self.schedule(.action(action, cluster: cluster), in: delay)
        }
        let later = rng.duration(.seconds(60)...(.seconds(900)))
        let change = requestsAtStart ? .zero : later
        for (variable, value) in Self.request(rng.fraction()) { schedule(.setVariable(variable, value), in: change) }
        schedule(
            .approve(downtime: rng.bool(probability: 0.3)), in: change + rng.duration(.seconds(10)...(.seconds(300))))
        if rng.bool(probability: 0.3) {
            schedule(.pause, in: change + rng.duration(.seconds(60)...(.seconds(900))))
            schedule(.resume, in: change + rng.duration(.seconds(900)...(.seconds(1200))))
        }
        if rng.bool(probability: 0.15) {
            schedule(.abort, in: change + rng.duration(.seconds(60)...(.seconds(1200))))
        }
        if rng.bool(probability: 0.2) {
            schedule(.setVariable("web", "two"), in: change + rng.duration(.seconds(60)...(.seconds(900))))
        }
    }

    /// Maps a number from 0 to 1 to the first change. The choices cover every `Impact` on hosts.
    private static func request(_ choice: Double) -> [(variable: String, value: String)] {
        switch choice {
        case ..<0.54: [("os", "2.0.0")]
        case ..<0.6: [("proxy", "two")]
        case ..<0.66: [("os", "2.0.0"), ("kubernetes", "1.34.1")]
        case ..<0.69: [("boot", "two")]
        case ..<0.72: [("kubelet", "two")]
        case ..<0.75: [("reconcile", "two")]
        case ..<0.79: [("agent", "2")]
        default: [("kubernetes", "1.34.1")]
        }
    }

    /// Draws restarts, maintenance, power-offs and holds, within a minute of each other and usually during the rollout.
    private mutating func drawHostWork(_ rng: inout SeededGenerator, _ cluster: String?, _ hosts: [String]) {
        guard rng.bool(probability: 0.3) else { return }
        let start = rng.duration(.seconds(200)...(.seconds(1500)))
        for host in hosts where rng.bool(probability: 0.6) {
            let delay = start + rng.duration(.zero...(.seconds(60)))
            let length = rng.duration(.seconds(60)...(.seconds(900)))
            let actions: [UserAction] = [
                .restart(host: host), .restart(host: host), .switchOff(host: host, for: length),
                .maintain(host: host, true), .hold(host: host, for: length),
            ]
            guard let action = rng.pick(actions) else { continue }
            schedule(.action(action, cluster: cluster), in: delay)
            guard case .maintain = action else { continue }
            schedule(.action(.maintain(host: host, false), cluster: cluster), in: delay + length)
        }
    }

    /// Draws a maintenance window.
    private mutating func drawWindow(_ rng: inout SeededGenerator, _ cluster: String?) {
        guard rng.bool(probability: 0.1) else { return }
        let delay = rng.duration(.zero...(.seconds(3000)))
        let length = rng.duration(.seconds(1800)...(.seconds(7200)))
        schedule(
            .action(.window(after: delay, for: length), cluster: cluster), in: rng.duration(.zero...(.seconds(900))))
    }

    /// Draws actions at the site: a user's own workload with a budget that may block drains, drift of a layer's
    /// workload, and a cordon.
    private mutating func drawSiteActions(_ rng: inout SeededGenerator, _ cluster: String?, _ hosts: [String]) {
        func schedule(_ action: UserAction, in delay: Duration) {
            self.schedule(.action(action, cluster: cluster), in: delay)
        }
        if rng.bool(probability: 0.4) {
            let start = rng.duration(.seconds(1)...(.seconds(600)))
            let pods = 1 + Int(rng.next() % 3)
            schedule(.run("till", pods: pods), in: start)
            let maxUnavailable = rng.bool(probability: 0.4) ? 0 : 1
            schedule(.budget("till", pods: maxUnavailable), in: start + rng.duration(.zero...(.seconds(900))))
            if rng.bool(probability: 0.5) { schedule(.budget("till", pods: 1), in: start + .seconds(1500)) }
        }
        if rng.bool(probability: 0.1) {
            schedule(.drift("web", pods: 5), in: rng.duration(.seconds(60)...(.seconds(1800))))
        }
        if rng.bool(probability: 0.15), let host = rng.pick(hosts) {
            let cordon = rng.duration(.seconds(1)...(.seconds(1500)))
            schedule(.cordon(host: host), in: cordon)
            if rng.bool(probability: 0.6) {
                schedule(.uncordon(host: host), in: cordon + rng.duration(.seconds(1)...(.seconds(1200))))
            }
        }
    }
}
