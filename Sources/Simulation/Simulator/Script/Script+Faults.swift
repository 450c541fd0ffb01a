import CorbelAPI

/// Draws faults. Uniformly random times would rarely hit short phases such as a deletion, so some faults are aimed at
/// them.
extension Script {
    /// - Parameter timingRNG: A separate generator for aiming faults.
    mutating func drawFaults(
        _ rng: inout SeededGenerator, _ timingRNG: inout SeededGenerator,
        _ clusters: [SimulationConfiguration.Cluster]
    ) {
        for _ in 0..<Int(rng.next() % UInt64(5 + 2 * clusters.count)) {
            let fault = fault(&rng, clusters)
            // Provisioning takes only minutes, so a run that starts bare gets most of its faults early.
            let latest = startsBare && rng.bool(probability: 0.7) ? Duration.seconds(500) : .seconds(2200)
            let anyTime = rng.duration(.zero...latest)
            let moment = matchingMoment(for: fault, &timingRNG) ?? anyTime
            schedule(.fault(fault), in: moment)
            if case .failingStep(.undo, let host, _) = fault {
                // Only an upgrade that has failed is undone.
                schedule(.fault(.failingStep(.upgrade, host: host, .times(8))), in: moment)
            }
            if case .powerCut(let host, let off) = fault, timingRNG.bool(probability: 0.15) {
                let site = clusters.first { $0.machines.contains(host) }?.machines ?? []
                drawPowerFailure(of: site.filter { $0 != host }, for: off, from: moment, &timingRNG)
            }
        }
    }

    /// Extends a power cut to the other hosts of a site.
    private mutating func drawPowerFailure(
        of hosts: [String], for off: Duration, from moment: Duration, _ timingRNG: inout SeededGenerator
    ) {
        for host in hosts {
            let longer = timingRNG.duration(.zero...(.seconds(60)))
            schedule(
                .fault(.powerCut(host: host, off: off + longer)), in: moment + timingRNG.duration(.zero...(.seconds(2)))
            )
        }
    }

    /// Draws killed agents, mostly during an update.
    mutating func drawKilledAgents(_ rng: inout SeededGenerator, _ cluster: SimulationConfiguration.Cluster) {
        guard rng.bool(probability: 0.2) else { return }
        let approvals = moments { if case .approve = $0 { true } else { false } }
        for _ in 0...(rng.next() % 4) {
            let anyTime = rng.duration(.zero...(.seconds(2200)))
            let update = rng.pick(approvals).map { $0 + rng.duration(.zero...(.seconds(900))) }
            let moment = rng.bool(probability: 0.7) ? update ?? anyTime : anyTime
            if let host = rng.pick(cluster.machines) { schedule(.fault(.agentKilled(host: host)), in: moment) }
        }
    }

    /// Draws a system pod that fails during an update.
    mutating func drawFailingSystemPod(_ rng: inout SeededGenerator, _ cluster: SimulationConfiguration.Cluster) {
        let approvals = moments { if case .approve = $0 { true } else { false } }
        guard rng.bool(probability: 0.15), let approval = rng.pick(approvals), let host = rng.pick(cluster.hosts) else {
            return
        }
        let fault = Fault.failingSystemPod(host: host, rng.duration(.seconds(10)...(.seconds(900))))
        schedule(.fault(fault), in: approval + rng.duration(.zero...(.seconds(600))))
    }

    /// Returns a time at which `fault` coincides with an operation that it affects; `nil` for a random time.
    private func matchingMoment(for fault: Fault, _ timingRNG: inout SeededGenerator) -> Duration? {
        if case .failingStep = fault {
            // Hosts take most steps when their cluster comes up, or once an update is approved.
            return startsBare ? .zero : timingRNG.pick(moments { if case .approve = $0 { true } else { false } })
        }
        guard timingRNG.bool(probability: 0.5) else { return nil }
        let ends = moments { $0 == .delete || $0 == .create }
        return timingRNG.pick(ends.isEmpty ? moments(\.changesHosts) : ends).map { moment in
            moment + timingRNG.duration(.zero...(.seconds(60)))
        }
    }

    /// Returns the times of the user actions that satisfy `matches`.
    private func moments(_ matches: (UserAction) -> Bool) -> [Duration] {
        entries.compactMap { entry in
            guard case .action(let action, _) = entry.event, matches(action) else { return nil }
            return entry.at
        }
    }

    /// Returns the steps that `host` runs in this script. Failures of other steps would have no effect.
    private func steps(of host: String, in clusters: [SimulationConfiguration.Cluster]) -> [FallibleStep] {
        if clusters.contains(where: { $0.spares.contains(host) }) { return [.bootstrap] }
        var steps: [FallibleStep] = [.configuration, .drain, .leadership]
        if startsBare { steps.append(.bootstrap) }
        for entry in entries {
            switch entry.event {
            case .action(.setVariable("os", _), _): steps += [.download, .write, .variables, .commit, .reboot]
            case .action(.setVariable("kubernetes", _), _): steps += [.snapshot, .upgrade, .undo]
            case .action(.setVariable("boot", _), _): steps.append(.reboot)
            case .action(.setVariable("kubelet", _), _): steps.append(.restart)
            case .fault(.expiringCertificates(host, _)): steps.append(.renewal)
            default: break
            }
        }
        return steps
    }

    private func fault(_ rng: inout SeededGenerator, _ clusters: [SimulationConfiguration.Cluster]) -> Fault {
        let host = rng.pick(clusters.flatMap(\.machines)) ?? ""
        switch rng.next() % 22 {
        case 0...3: return .powerCut(host: host, off: rng.duration(.seconds(5)...(.seconds(600))))
        case 4: return .hubKilled(off: rng.duration(.seconds(1)...(.seconds(300))))
        case 5:
            let cluster = clusters.count > 1 ? rng.pick(clusters)?.name : nil
            return .linkCut(rng.duration(.seconds(10)...(.seconds(1200))), cluster: cluster)
        case 6: return .compaction
        case 7:
            return .slowWatches(
                rng.duration(.seconds(1)...(.seconds(40))), for: rng.duration(.seconds(60)...(.seconds(600))))
        case 8:
            return .lossyNetwork(
                percent: 5 + Int(rng.next() % 40), for: rng.duration(.seconds(60)...(.seconds(600))))
        case 9: return .registryDown(rng.duration(.seconds(10)...(.seconds(900))))
        case 10, 16:
            let neighbour: Neighbour? = rng.pick([nil, .hub, .site]) ?? nil
            return .isolation(host: host, from: neighbour, rng.duration(.seconds(5)...(.seconds(600))))
        case 11: return .fullDisk(host: host, rng.duration(.seconds(10)...(.seconds(900))))
        case 12:
            let step = rng.duration(.seconds(1)...(.seconds(7200)))
            return .clockStep(
                host: rng.bool(probability: 0.3) ? nil : host, rng.bool(probability: 0.5) ? step : .zero - step)
        case 13:
            return .slowDisk(
                host: host, factor: 2 + Int(rng.next() % 20), rng.duration(.seconds(60)...(.seconds(900))))
        case 14: return .bitRot(host: host, rng.pick(StoredPart.allCases) ?? .slot)
        case 15:
            return .intermittentLinks(
                every: rng.duration(.seconds(300)...(.seconds(1200))),
                for: rng.duration(.seconds(600)...(.seconds(2400))))
        case 17:
            let image = rng.pick(["one", "two", "till"]) ?? "two"
            return .missingImage(image, for: rng.duration(.seconds(60)...(.seconds(1200))))
        case 18, 19:
            let step = rng.pick(steps(of: host, in: clusters)) ?? .configuration
            let times = 1 + Int(rng.next() % 8)
            let length = rng.duration(.seconds(30)...(.seconds(900)))
            return .failingStep(step, host: host, rng.bool(probability: 0.5) ? .times(times) : .lasting(length))
        case 20: return .expiringCertificates(host: host, for: rng.duration(.seconds(60)...(.seconds(4000))))
        default: return .duplicateWatches(for: rng.duration(.seconds(60)...(.seconds(900))))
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
