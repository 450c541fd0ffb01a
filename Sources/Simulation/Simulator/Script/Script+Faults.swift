import CorbelAPI

/// Draws faults. Most strike at any time. But some things are over in seconds, such as the deletion of a cluster, and
/// would hardly ever meet a fault by chance.
extension Script {
    /// - Parameter timing: A generator for the time of faults only, so that seeds keep everything else that they draw.
    mutating func drawFaults(
        _ chance: inout SeededGenerator, _ timing: inout SeededGenerator,
        _ clusters: [SimulationConfiguration.Cluster]
    ) {
        for _ in 0..<Int(chance.next() % UInt64(5 + 2 * clusters.count)) {
            let fault = fault(&chance, clusters)
            // A cluster comes up within minutes. If that is what the run tests, most of the faults belong there.
            let latest = beginsBare && chance.chance(0.7) ? Duration.seconds(500) : .seconds(2200)
            let anyTime = chance.duration(.zero...latest)
            let moment = matchingMoment(for: fault, &timing) ?? anyTime
            plan(.fault(fault), in: moment)
            if case .failingStep(.undo, let host, _) = fault {
                // Only an upgrade that has failed is undone.
                plan(.fault(.failingStep(.upgrade, host: host, .times(8))), in: moment)
            }
            if case .powerCut(let host, let off) = fault, timing.chance(0.15) {
                let site = clusters.first { $0.machines.contains(host) }?.machines ?? []
                drawPowerFailure(of: site.filter { $0 != host }, for: off, from: moment, &timing)
            }
        }
    }

    /// Draws the loss of power at the rest of a site.
    private mutating func drawPowerFailure(
        of hosts: [String], for off: Duration, from moment: Duration, _ timing: inout SeededGenerator
    ) {
        for host in hosts {
            let longer = timing.duration(.zero...(.seconds(60)))
            plan(.fault(.powerCut(host: host, off: off + longer)), in: moment + timing.duration(.zero...(.seconds(2))))
        }
    }

    /// Draws agents that are killed while their machines stay up, most of them while their cluster is updated.
    ///
    /// - Parameter chance: A generator for these draws only, so that seeds keep everything else that they draw.
    mutating func drawKilledAgents(_ chance: inout SeededGenerator, _ cluster: SimulationConfiguration.Cluster) {
        guard chance.chance(0.2) else { return }
        let approvals = moments { if case .approve = $0 { true } else { false } }
        for _ in 0...(chance.next() % 4) {
            let anyTime = chance.duration(.zero...(.seconds(2200)))
            let update = chance.pick(approvals).map { $0 + chance.duration(.zero...(.seconds(900))) }
            let moment = chance.chance(0.7) ? update ?? anyTime : anyTime
            if let host = chance.pick(cluster.machines) { plan(.fault(.agentKilled(host: host)), in: moment) }
        }
    }

    /// Draws a system pod that fails during an update.
    ///
    /// - Parameter chance: A generator for these draws only, so that seeds keep everything else that they draw.
    mutating func drawFailingSystemPod(_ chance: inout SeededGenerator, _ cluster: SimulationConfiguration.Cluster) {
        let approvals = moments { if case .approve = $0 { true } else { false } }
        guard chance.chance(0.15), let approval = chance.pick(approvals), let host = chance.pick(cluster.hosts) else {
            return
        }
        let fault = Fault.failingSystemPod(host: host, chance.duration(.seconds(10)...(.seconds(900))))
        plan(.fault(fault), in: approval + chance.duration(.zero...(.seconds(600))))
    }

    /// Returns a time at which a fault meets what it disturbs; `nil` if any time will do.
    private func matchingMoment(for fault: Fault, _ timing: inout SeededGenerator) -> Duration? {
        if case .failingStep = fault {
            // Hosts take most steps when their cluster comes up, or once an update is approved.
            return beginsBare ? .zero : timing.pick(moments { if case .approve = $0 { true } else { false } })
        }
        guard timing.chance(0.5) else { return nil }
        let ends = moments { $0 == .delete || $0 == .make }
        return timing.pick(ends.isEmpty ? moments(\.changesHosts) : ends).map { moment in
            moment + timing.duration(.zero...(.seconds(60)))
        }
    }

    /// Returns when users do certain things.
    private func moments(_ isMeant: (UserAction) -> Bool) -> [Duration] {
        entries.compactMap { entry in
            guard case .act(let act, _) = entry.event, isMeant(act) else { return nil }
            return entry.at
        }
    }

    /// The steps that a host takes in this run, as far as the script tells. No other step gets a chance to fail.
    private func steps(of host: String, in clusters: [SimulationConfiguration.Cluster]) -> [FallibleStep] {
        if clusters.contains(where: { $0.spares.contains(host) }) { return [.bootstrap] }
        var steps: [FallibleStep] = [.configuration, .drain, .leadership]
        if beginsBare { steps.append(.bootstrap) }
        for entry in entries {
            switch entry.event {
            case .act(.setVariable("os", _), _): steps += [.download, .write, .variables, .commit, .reboot]
            case .act(.setVariable("kubernetes", _), _): steps += [.snapshot, .upgrade, .undo]
            case .act(.setVariable("boot", _), _): steps.append(.reboot)
            case .act(.setVariable("kubelet", _), _): steps.append(.restart)
            case .fault(.shortCertificates(host, _)): steps.append(.renewal)
            default: break
            }
        }
        return steps
    }

    private func fault(_ chance: inout SeededGenerator, _ clusters: [SimulationConfiguration.Cluster]) -> Fault {
        let host = chance.pick(clusters.flatMap(\.machines)) ?? ""
        switch chance.next() % 22 {
        case 0...3: return .powerCut(host: host, off: chance.duration(.seconds(5)...(.seconds(600))))
        case 4: return .hubKilled(off: chance.duration(.seconds(1)...(.seconds(300))))
        case 5:
            let cluster = clusters.count > 1 ? chance.pick(clusters)?.name : nil
            return .linkCut(chance.duration(.seconds(10)...(.seconds(1200))), cluster: cluster)
        case 6: return .compaction
        case 7:
            return .slowWatches(
                chance.duration(.seconds(1)...(.seconds(40))), for: chance.duration(.seconds(60)...(.seconds(600))))
        case 8:
            return .lossyNetwork(
                percent: 5 + Int(chance.next() % 40), for: chance.duration(.seconds(60)...(.seconds(600))))
        case 9: return .registryDown(chance.duration(.seconds(10)...(.seconds(900))))
        case 10, 16:
            let neighbour: Neighbour? = chance.pick([nil, .hub, .site]) ?? nil
            return .isolation(host: host, from: neighbour, chance.duration(.seconds(5)...(.seconds(600))))
        case 11: return .fullDisk(host: host, chance.duration(.seconds(10)...(.seconds(900))))
        case 12:
            let step = chance.duration(.seconds(1)...(.seconds(7200)))
            return .clockStep(host: chance.chance(0.3) ? nil : host, chance.chance(0.5) ? step : .zero - step)
        case 13:
            return .slowDisk(
                host: host, factor: 2 + Int(chance.next() % 20), chance.duration(.seconds(60)...(.seconds(900))))
        case 14: return .bitRot(host: host, chance.pick(StoredPart.allCases) ?? .slot)
        case 15:
            return .rareLinks(
                every: chance.duration(.seconds(300)...(.seconds(1200))),
                for: chance.duration(.seconds(600)...(.seconds(2400))))
        case 17:
            let image = chance.pick(["one", "two", "till"]) ?? "two"
            return .missingImage(image, for: chance.duration(.seconds(60)...(.seconds(1200))))
        case 18, 19:
            let step = chance.pick(steps(of: host, in: clusters)) ?? .configuration
            let times = 1 + Int(chance.next() % 8)
            let length = chance.duration(.seconds(30)...(.seconds(900)))
            return .failingStep(step, host: host, chance.chance(0.5) ? .times(times) : .lasting(length))
        case 20: return .shortCertificates(host: host, for: chance.duration(.seconds(60)...(.seconds(4000))))
        default: return .doubledWatches(for: chance.duration(.seconds(60)...(.seconds(900))))
        }
    }
}

extension UserAction {
    /// Whether hosts join or leave the cluster because of it.
    fileprivate var changesHosts: Bool {
        switch self {
        case .add, .remove, .replace, .scale: true
        default: false
        }
    }
}
