import ClusterControllers
import ControlLoop
import CorbelAPI
import HubSync

/// Injection of faults.
extension SimulatedWorld {
    mutating func inject(_ fault: Fault) {
        if fault.isImmediate { coverage.record(fault.name, during: phase(of: site(of: fault))) }
        switch fault {
        case .powerCut(let name, let off):
            guard let host = index(of: name) else { return }
            cutPower(host)
            schedule(.powerOn(host), in: off)
        case .lost(let name): if let host = index(of: name) { lose(host) }
        case .agentKilled(let name): if let host = index(of: name) { killAgent(on: host) }
        case .hubKilled(let off): killHub(for: off)
        case .linkCut(let duration, let cluster):
            log("the link\(cluster.map { " to \($0)" } ?? "") is cut for \(duration.goNotation)")
            for site in sites.indices where cluster == nil || cluster == sites[site].cluster {
                sites[site].linkIsCutUntil = max(sites[site].linkIsCutUntil, now + duration)
            }
        case .intermittentLinks(let period, let duration):
            log("links are up for two minutes of every \(period.goNotation) for \(duration.goNotation)")
            for site in sites.indices {
                sites[site].linkPeriod = period
                sites[site].linkIsIntermittentUntil = now + duration
            }
        case .compaction:
            log("all API servers compact")
            hub.compact()
            for site in sites.indices { sites[site].apiServer.compact() }
        case .slowWatches(let delay, let duration):
            log("watch events are \(delay.goNotation) late for \(duration.goNotation)")
            watchDelay = delay
            watchesAreSlowUntil = now + duration
        case .lossyNetwork(let percent, let duration):
            log("\(percent) % of all requests are lost for \(duration.goNotation)")
            lossPercent = percent
            networkIsLossyUntil = now + duration
        case .registryDown(let duration):
            log("the registry is down for \(duration.goNotation)")
            registryIsDownUntil = max(registryIsDownUntil, now + duration)
        case .isolation(let name, let neighbour, let duration): isolate(name, from: neighbour, for: duration)
        case .fullDisk(let name, let duration):
            guard let host = index(of: name) else { return }
            log("\(machines[host].name)'s disk is full for \(duration.goNotation)")
            machines[host].diskIsFullUntil = now + duration
        case .slowDisk(let name, let factor, let duration):
            guard let host = index(of: name) else { return }
            log("\(name)'s disk is \(factor) times slower for \(duration.goNotation)")
            machines[host].diskSlowness = factor
            machines[host].diskIsSlowUntil = now + duration
        case .bitRot(let name, let part):
            guard let host = index(of: name) else { return }
            log("bit rot on \(name): \(part.rawValue)")
            let choice = Int(rng.next() % (1 << 30))
            machines[host].disk.corrupt(part, inUse: machines[host].bootedSlot, choice: choice)
        case .clockStep(let name, let step): setClock(of: name, by: step)
        case .duplicateWatches(let duration):
            log("watch events are duplicated for \(duration.goNotation)")
            watchesAreDuplicatedUntil = now + duration
        case .missingImage(let image, let duration):
            log("the workload image \(image) cannot be pulled for \(duration.goNotation)")
            missingImages[image] = now + duration
        case .failingSystemPod(let name, let duration): failSystemPod(on: name, for: duration)
        case .expiringCertificates(let name, let duration):
            if let host = index(of: name) { shortenCertificates(of: host, to: duration) }
        case .failingStep(let step, let name, let failing):
            guard let host = index(of: name) else { return }
            log("\(step.rawValue) fails on \(name) \(failing)")
            machines[host].failing[step] = ActiveFailure(failing, from: now)
        }
    }

    private mutating func failSystemPod(on name: String, for duration: Duration) {
        guard let host = index(of: name) else { return }
        log("kube-proxy crashes on \(name) for \(duration.goNotation)")
        machines[host].systemPodFailsUntil = now + duration
        sites[machines[host].site].workloadsIdleAt = nil
    }

    /// - Parameter name: The host; `nil` for the hub.
    private mutating func setClock(of name: String?, by step: Duration) {
        log("the clock of \(name ?? "the hub") steps by \(step.goNotation)")
        if let name {
            if let host = index(of: name) { machines[host].clockOffset += step }
        } else {
            hubClockOffset += step
        }
    }

    private mutating func isolate(_ name: String, from neighbour: Neighbour?, for duration: Duration) {
        guard let host = index(of: name) else { return }
        let peer = neighbour.map { "the \($0.rawValue)" } ?? "everything"
        log("\(name) is cut off from \(peer) for \(duration.goNotation)")
        machines[host].cutOffSince = now
        if neighbour != .site { machines[host].cutOffFromHubUntil = now + duration }
        if neighbour != .hub { machines[host].cutOffFromSiteUntil = now + duration }
    }

    /// Ends every fault, and restores power to every machine that is not lost.
    mutating func heal() {
        log("all faults end")
        for site in sites.indices {
            sites[site].linkIsCutUntil = now
            sites[site].linkIsIntermittentUntil = now
        }
        registryIsDownUntil = now
        watchesAreSlowUntil = now
        networkIsLossyUntil = now
        watchesAreDuplicatedUntil = now
        missingImages = [:]
        hubClockOffset = .zero
        for host in machines.indices {
            machines[host].cutOffFromSiteUntil = now
            machines[host].cutOffFromHubUntil = now
            machines[host].diskIsFullUntil = now
            machines[host].diskIsSlowUntil = now
            machines[host].systemPodFailsUntil = now
            machines[host].failing = [:]
            guard machines[host].clockOffset != .zero else { continue }
            machines[host].clockOffset = .zero
            // Real controllers notice the step with the next periodic status of a Node, which is not simulated.
            feed(.site(host: host), .tick)
        }
        for host in machines.indices where machines[host].power == .off { schedule(.powerOn(host), in: .seconds(1)) }
        if !hubIsUp { schedule(.hubStarts, in: .seconds(1)) }
    }

    // MARK: Coverage

    private func site(of fault: Fault) -> Int {
        switch fault {
        case .powerCut(let name, _), .lost(let name), .agentKilled(let name), .isolation(let name, _, _),
            .fullDisk(let name, _), .slowDisk(let name, _, _), .bitRot(let name, _), .failingStep(_, let name, _),
            .expiringCertificates(let name, _), .failingSystemPod(let name, _):
            index(of: name).map { machines[$0].site } ?? 0
        case .clockStep(let name, _): name.flatMap(index).map { machines[$0].site } ?? 0
        case .linkCut(_, let cluster): sites.firstIndex { $0.cluster == cluster } ?? 0
        case .hubKilled, .intermittentLinks, .compaction, .slowWatches, .lossyNetwork, .registryDown, .duplicateWatches,
            .missingImage:
            0
        }
    }

    /// Returns a cluster's phase, as one of ``Coverage/phases``.
    func phase(of site: Int) -> String {
        let cluster = clusterAtHub(site)
        switch cluster.phase {
        case .pivoting: return "pivot"
        case .deleting: return "deleting"
        case .pending: return "provisioning"
        case .provisioning:
            return sites[site].apiServer.snapshot.list(Machine.self).isEmpty ? "provisioning" : "joining"
        case .running, .updating: break
        }
        let updates = sites[site].apiServer.snapshot.list(ClusterUpdate.self)
        switch updates.first(where: { !$0.isFinal })?.phase {
        case .pendingApproval: return "approval"
        case .progressing: return "rollout"
        case .paused: return "paused"
        case .halted: return "halted"
        default: return isScaling(site) ? "scaling" : "idle"
        }
    }

    /// Whether hosts are joining or leaving a running cluster.
    private func isScaling(_ site: Int) -> Bool {
        sites[site].apiServer.snapshot.list(HostMachine.self).contains {
            $0.isDeleting || ($0.running?.kubernetesVersion ?? "").isEmpty
        }
    }
}
