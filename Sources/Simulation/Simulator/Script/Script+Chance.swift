import CorbelAPI

extension Script {
    /// Draws faults and the actions of users from a seed.
    public init(drawnFrom seed: UInt64, for configuration: SimulationConfiguration) {
        self.init(seed: seed)
        var chance = SeededGenerator(seed: seed ^ 0x5709_1E5E_ED00_0001)
        var timing = SeededGenerator(seed: seed ^ 0x7131_0000_0000_0001)
        let clusters = configuration.clusters
        let hosts = clusters.flatMap(\.machines)
        beginsBare = !configuration.isShipped || chance.chance(0.2)
        // Machines are usually installed with another system than the one that their cluster is to run.
        let requestsAtStart = beginsBare && configuration.isShipped && timing.chance(0.5)
        drawImages(&chance, hosts)
        for cluster in clusters {
            let name = clusters.count > 1 ? cluster.name : nil
            drawPeople(&chance, name, requestsAtStart: requestsAtStart)
            drawScaling(&chance, name, cluster)
            drawPeopleAtSite(&chance, name, cluster.hosts)
            drawCertificates(&chance, cluster)
        }
        drawFaults(&chance, &timing, clusters)
        for cluster in clusters { drawWindow(&chance, clusters.count > 1 ? cluster.name : nil) }
        var chanceOfSpares = SeededGenerator(seed: seed ^ 0x5BA2_E000_0000_0001)
        for cluster in clusters { drawSpares(&chanceOfSpares, clusters.count > 1 ? cluster.name : nil, cluster) }
        for cluster in clusters where cluster.workers.count > 1 && chanceOfSpares.chance(0.1) {
            let act = UserAction.maxUnavailable(pool: "workers", 2)
            plan(.act(act, cluster: clusters.count > 1 ? cluster.name : nil), in: .seconds(1))
        }
        var chanceOfKills = SeededGenerator(seed: seed ^ 0x6111_0000_0000_0001)
        for cluster in clusters { drawKilledAgents(&chanceOfKills, cluster) }
        var chanceOfLoss = SeededGenerator(seed: seed ^ 0x1057_0000_0000_0001)
        for cluster in clusters { drawLosses(&chanceOfLoss, cluster) }
        var chanceOfRestore = SeededGenerator(seed: seed ^ 0x2E57_0000_0000_0001)
        drawRestore(&chanceOfRestore)
        var chanceOfLostSites = SeededGenerator(seed: seed ^ 0x1057_5173_0000_0001)
        for cluster in clusters { drawLostSite(&chanceOfLostSites, cluster) }
        var chanceOfPods = SeededGenerator(seed: seed ^ 0x90D5_0000_0000_0001)
        for cluster in clusters { drawFailingSystemPod(&chanceOfPods, cluster) }
        entries.sort { $0.at < $1.at }
    }

    mutating func plan(_ event: Event, in delay: Duration) { entries.append(Entry(at: delay, event: event)) }

    private mutating func drawImages(_ chance: inout SeededGenerator, _ hosts: [String]) {
        let bad: [ImageBehaviour] = [.panics, .hangs, .dropsDead, .sick]
        guard chance.chance(0.35), let behaviour = chance.pick(bad) else { return }
        images = [Image(version: "2.0.0", behaviour: behaviour, host: chance.chance(0.5) ? nil : chance.pick(hosts))]
    }

    /// - Parameter requestsAtStart: Whether the cluster is created with the first request, and comes up with that.
    private mutating func drawPeople(_ chance: inout SeededGenerator, _ cluster: String?, requestsAtStart: Bool) {
        func plan(_ act: UserAction, in delay: Duration) { self.plan(.act(act, cluster: cluster), in: delay) }
        let later = chance.duration(.seconds(60)...(.seconds(900)))
        let change = requestsAtStart ? .zero : later
        for (variable, value) in Self.request(chance.fraction()) { plan(.setVariable(variable, value), in: change) }
        plan(.approve(downtime: chance.chance(0.3)), in: change + chance.duration(.seconds(10)...(.seconds(300))))
        if chance.chance(0.3) {
            plan(.pause, in: change + chance.duration(.seconds(60)...(.seconds(900))))
            plan(.resume, in: change + chance.duration(.seconds(900)...(.seconds(1200))))
        }
        if chance.chance(0.15) {
            plan(.abort, in: change + chance.duration(.seconds(60)...(.seconds(1200))))
        }
        if chance.chance(0.2) {
            plan(.setVariable("web", "two"), in: change + chance.duration(.seconds(60)...(.seconds(900))))
        }
    }

    /// Returns what users request first, chosen by a number from 0 to 1: among it is a change of every impact.
    private static func request(_ choice: Double) -> [(variable: String, value: String)] {
        switch choice {
        case ..<0.6: [("os", "2.0.0")]
        case ..<0.66: [("os", "2.0.0"), ("kubernetes", "1.34.1")]
        case ..<0.69: [("boot", "two")]
        case ..<0.72: [("kubelet", "two")]
        case ..<0.75: [("reconcile", "two")]
        default: [("kubernetes", "1.34.1")]
        }
    }

    /// Draws users who let updates take hosts down only at certain hours.
    private mutating func drawWindow(_ chance: inout SeededGenerator, _ cluster: String?) {
        guard chance.chance(0.1) else { return }
        let delay = chance.duration(.zero...(.seconds(3000)))
        let length = chance.duration(.seconds(1800)...(.seconds(7200)))
        plan(.act(.window(after: delay, for: length), cluster: cluster), in: chance.duration(.zero...(.seconds(900))))
    }

    /// Draws users who run workloads of their own at a site, with a budget that may hold up every drain for a while,
    /// and who change what is not theirs to change.
    private mutating func drawPeopleAtSite(_ chance: inout SeededGenerator, _ cluster: String?, _ hosts: [String]) {
        func plan(_ act: UserAction, in delay: Duration) { self.plan(.act(act, cluster: cluster), in: delay) }
        if chance.chance(0.4) {
            let begin = chance.duration(.seconds(1)...(.seconds(600)))
            let pods = 1 + Int(chance.next() % 3)
            plan(.run("till", pods: pods), in: begin)
            let spared = chance.chance(0.4) ? 0 : 1
            plan(.spare("till", pods: spared), in: begin + chance.duration(.zero...(.seconds(900))))
            if chance.chance(0.5) { plan(.spare("till", pods: 1), in: begin + .seconds(1500)) }
        }
        if chance.chance(0.1) { plan(.meddle("web", pods: 5), in: chance.duration(.seconds(60)...(.seconds(1800)))) }
        if chance.chance(0.15), let host = chance.pick(hosts) {
            let cordon = chance.duration(.seconds(1)...(.seconds(1500)))
            plan(.cordon(host: host), in: cordon)
            if chance.chance(0.6) {
                plan(.uncordon(host: host), in: cordon + chance.duration(.seconds(1)...(.seconds(1200))))
            }
        }
    }
}
