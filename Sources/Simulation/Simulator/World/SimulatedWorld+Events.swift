import ControlLoop
import CorbelAPI
import ClusterControllers

/// Faults, and the actions of users.
extension SimulatedWorld {
    mutating func inject(_ fault: Fault) {
        if fault.strikesAtOnce { coverage.note(fault.name, during: phase(of: site(of: fault))) }
        switch fault {
        case .powerCut(let name, let off):
            guard let host = index(of: name) else { return }
            cutPower(host)
            plan(.powerOn(host), in: off)
        case .lost(let name): if let host = index(of: name) { lose(host) }
        case .agentKilled(let name): if let host = index(of: name) { killAgent(on: host) }
        case .hubKilled(let off): killHub(for: off)
        case .linkCut(let duration, let cluster):
            tell("the link\(cluster.map { " to \($0)" } ?? "") is cut for \(duration)")
            for site in sites.indices where cluster == nil || cluster == sites[site].cluster {
                sites[site].linkIsCutUntil = max(sites[site].linkIsCutUntil, now + duration)
            }
        case .rareLinks(let period, let duration):
            tell("links are up for two minutes of every \(period) for \(duration)")
            for site in sites.indices {
                sites[site].linkPeriod = period
                sites[site].linkIsRareUntil = now + duration
            }
        case .compaction:
            tell("both planes compact")
            hub.compact()
            for site in sites.indices { sites[site].plane.compact() }
        case .slowWatches(let delay, let duration):
            tell("watch events are \(delay) late for \(duration)")
            watchDelay = delay
            watchesAreSlowUntil = now + duration
        case .lossyNetwork(let percent, let duration):
            tell("\(percent) % of all requests are lost for \(duration)")
            lossPercent = percent
            networkIsLossyUntil = now + duration
        case .registryDown(let duration):
            tell("the registry is down for \(duration)")
            registryIsDownUntil = max(registryIsDownUntil, now + duration)
        case .isolation(let name, let neighbour, let duration): isolate(name, from: neighbour, for: duration)
        case .fullDisk(let name, let duration):
            guard let host = index(of: name) else { return }
            tell("\(machines[host].name)'s disk is full for \(duration)")
            machines[host].diskIsFullUntil = now + duration
        case .slowDisk(let name, let factor, let duration):
            guard let host = index(of: name) else { return }
            tell("\(name)'s disk is \(factor) times slower for \(duration)")
            machines[host].diskSlowness = factor
            machines[host].diskIsSlowUntil = now + duration
        case .bitRot(let name, let part):
            guard let host = index(of: name) else { return }
            tell("bit rot on \(name): \(part.rawValue)")
            let choice = Int(chance.next() % (1 << 30))
            machines[host].disk.rot(part, inUse: machines[host].bootedSlot, choice: choice)
        case .clockStep(let name, let step): setClock(of: name, by: step)
        case .doubledWatches(let duration):
            tell("watch events are duplicated for \(duration)")
            watchesAreDoubledUntil = now + duration
        case .missingImage(let image, let duration):
            tell("the workload image \(image) cannot be pulled for \(duration)")
            missingImages[image] = now + duration
        case .failingSystemPod(let name, let duration): failSystemPod(on: name, for: duration)
        case .shortCertificates(let name, let duration):
            if let host = index(of: name) { shortenCertificates(of: host, to: duration) }
        case .failingStep(let step, let name, let failing):
            guard let host = index(of: name) else { return }
            tell("\(step.rawValue) fails on \(name) \(failing)")
            machines[host].failing[step] = ActiveFailure(failing, from: now)
        }
    }

    private mutating func failSystemPod(on name: String, for duration: Duration) {
        guard let host = index(of: name) else { return }
        tell("kube-proxy crashes on \(name) for \(duration)")
        machines[host].systemPodFailsUntil = now + duration
        sites[machines[host].site].workloadsIdleAt = nil
    }

    /// - Parameter name: The host; `nil` for the hub.
    private mutating func setClock(of name: String?, by step: Duration) {
        tell("the clock of \(name ?? "the hub") steps by \(step)")
        if let name {
            if let host = index(of: name) { machines[host].clockOffset += step }
        } else {
            hubClockOffset += step
        }
    }

    private mutating func isolate(_ name: String, from neighbour: Neighbour?, for duration: Duration) {
        guard let host = index(of: name) else { return }
        tell("\(name) is cut off from \(neighbour.map { "the \($0.rawValue)" } ?? "everything") for \(duration)")
        machines[host].cutOffSince = now
        if neighbour != .site { machines[host].cutOffFromHubUntil = now + duration }
        if neighbour != .hub { machines[host].cutOffFromSiteUntil = now + duration }
    }

    /// Ends every fault, and restores power to every machine that is not lost.
    mutating func heal() {
        tell("everything heals")
        for site in sites.indices {
            sites[site].linkIsCutUntil = now
            sites[site].linkIsRareUntil = now
        }
        registryIsDownUntil = now
        watchesAreSlowUntil = now
        networkIsLossyUntil = now
        watchesAreDoubledUntil = now
        missingImages = [:]
        hubClockOffset = .zero
        for host in machines.indices {
            machines[host].cutOffFromSiteUntil = now
            machines[host].cutOffFromHubUntil = now
            machines[host].diskIsFullUntil = now
            machines[host].diskIsSlowUntil = now
            machines[host].systemPodFailsUntil = now
            machines[host].clockOffset = .zero
            machines[host].failing = [:]
        }
        for host in machines.indices where machines[host].power == .off { plan(.powerOn(host), in: .seconds(1)) }
        if !hubIsUp { plan(.hubStarts, in: .seconds(1)) }
    }

    // MARK: The circumstances of a fault

    private func site(of fault: Fault) -> Int {
        switch fault {
        case .powerCut(let name, _), .lost(let name), .agentKilled(let name), .isolation(let name, _, _),
            .fullDisk(let name, _), .slowDisk(let name, _, _), .bitRot(let name, _), .failingStep(_, let name, _),
            .shortCertificates(let name, _), .failingSystemPod(let name, _):
            index(of: name).map { machines[$0].site } ?? 0
        case .clockStep(let name, _): name.flatMap(index).map { machines[$0].site } ?? 0
        case .linkCut(_, let cluster): sites.firstIndex { $0.cluster == cluster } ?? 0
        case .hubKilled, .rareLinks, .compaction, .slowWatches, .lossyNetwork, .registryDown, .doubledWatches,
            .missingImage:
            0
        }
    }

    /// Returns what a cluster is doing, as one of ``Coverage/phases``.
    func phase(of site: Int) -> String {
        let cluster = clusterAtHub(site)
        switch cluster.phase {
        case .pivoting: return "pivot"
        case .deleting: return "deleting"
        case .pending: return "coming up"
        case .provisioning: return sites[site].plane.snapshot.list(Machine.self).isEmpty ? "coming up" : "joining"
        case .running, .updating: break
        }
        let updates = sites[site].plane.snapshot.list(ClusterUpdate.self)
        switch updates.first(where: { !$0.isOver })?.phase {
        case .pendingApproval: return "approval"
        case .progressing: return "rollout"
        case .paused: return "paused"
        case .halted: return "halted"
        default: return isScaling(site) ? "scaling" : "at rest"
        }
    }

    /// Whether hosts are on their way into a running cluster, or out of it.
    private func isScaling(_ site: Int) -> Bool {
        sites[site].plane.snapshot.list(HostMachine.self).contains {
            $0.isDeleting || ($0.running?.kubernetesVersion ?? "").isEmpty
        }
    }

    // MARK: Users

    /// Performs a user's action at the hub. If the hub does not answer, the user tries again a little later.
    mutating func perform(_ act: UserAction, on cluster: String?) {
        guard hubIsUp else { return plan(.act(act, cluster: cluster), in: .seconds(30)) }
        guard let site = cluster.map({ name in sites.firstIndex { $0.cluster == name } }) ?? 0 else { return }
        guard !isRefused(act, at: site) else {
            sites[site].retriesAt = now + .seconds(30)
            return plan(.act(act, cluster: cluster), in: .seconds(30))
        }
        switch act {
        case .backup: backUp()
        case .restore: restore()
        case .reclaim:
            tell("a user gives up the site of \(sites[site].cluster)")
            hub.change(EdgeCluster.self, namespace: Self.namespace, name: sites[site].cluster, now: now) {
                $0.annotations[Annotation.reclaim] = String($0.epoch)
            }
        case .setVariable(let name, let value):
            tell("a user sets \(name) of \(sites[site].cluster) to \(value)")
            hub.change(EdgeCluster.self, namespace: Self.namespace, name: sites[site].cluster, now: now) {
                $0.json["spec", "variables", name] = .string(value)
            }
            acknowledge(EdgeCluster.key(namespace: Self.namespace, name: sites[site].cluster), on: .hub)
        case .window(let delay, let length): setWindow(at: site, after: delay, for: length)
        case .approve(let downtime):
            guard let update = openUpdate(of: site),
                update.phase == .pendingApproval || downtime && (update.awaitsDowntime || update.awaitsWindow)
            else { return }
            change(update, downtime ? "approves, with its downtime," : "approves") {
                $0.json["spec", "approval"] = [
                    "approved": true, "revision": .string($0.toRevision), "by": "somebody",
                    "downtime": .bool(downtime), "outsideWindows": .bool(downtime),
                ]
            }
        case .pause: change(openUpdate(of: site), "pauses") { $0.json["spec", "paused"] = true }
        case .resume: change(openUpdate(of: site), "resumes") { $0.json["spec", "paused"] = nil }
        case .abort: change(openUpdate(of: site), "aborts") { $0.json["spec", "aborted"] = true }
        case .retry:
            guard let update = openUpdate(of: site), update.phase == .halted else { return }
            let attempt = update.json["status", "attempt"]?.intValue ?? 1
            change(update, "retries") { $0.annotations[Annotation.retry] = String(attempt + 1) }
        case .maintain(let host, let isInMaintenance):
            tell("a user \(isInMaintenance ? "begins" : "ends") the maintenance of \(host)")
            hub.change(EdgeHost.self, namespace: Self.namespace, name: host, now: now) {
                $0.isInMaintenance = isInMaintenance
            }
        case .add, .remove, .replace, .standBy, .maxUnavailable, .delete, .make: reshape(act, at: site)
        case .run, .spare, .meddle, .scale, .cordon, .uncordon: perform(act, at: site)
        }
    }

    private mutating func setWindow(at site: Int, after delay: Duration, for length: Duration) {
        let opens = wallClock(of: nil) + delay
        tell("a user lets updates of \(sites[site].cluster) take hosts down from \(opens) on for \(length), every day")
        hub.change(EdgeCluster.self, namespace: Self.namespace, name: sites[site].cluster, now: now) {
            $0.json["spec", "update", "windows"] = [
                [
                    "start": .string(String(opens.rfc3339.dropFirst(11).prefix(5))),
                    "duration": .string("\(length.components.seconds)s"),
                ]
            ]
        }
    }

    /// Returns the last update of a cluster that is not over, as the hub knows it.
    func openUpdate(of site: Int) -> ClusterUpdate? {
        hub.snapshot.lastUpdate(of: sites[site].cluster) { !$0.isOver }
    }

    private mutating func change(_ update: ClusterUpdate?, _ verb: String, _ body: (inout ClusterUpdate) -> Void) {
        guard let update else { return }
        tell("a user \(verb) \(update.name)")
        hub.change(ClusterUpdate.self, namespace: update.namespace, name: update.name, now: now, body)
        acknowledge(update.key, on: .hub)
    }

    /// Tells the invariants that a user's write has been confirmed.
    mutating func acknowledge(_ key: ObjectKey, on plane: PlaneID) {
        if let stored = self[plane].snapshot[key] { observe(.acknowledged(stored, plane)) }
    }
}

extension ClusterUpdate {
    /// Whether it takes its cluster down, which has yet to be approved.
    var awaitsDowntime: Bool {
        let waits = json["status", "waits"]?.arrayValue ?? []
        let isNeeded = plan["downtime"] != nil || waits.contains { $0["reason"] == "DowntimeNotApproved" }
        return !isOver && isNeeded && spec["approval", "downtime"]?.boolValue != true
    }
}

extension Snapshot {
    /// Returns the newest update of a cluster, of those that match.
    func lastUpdate(of cluster: String, where matches: (ClusterUpdate) -> Bool = { _ in true }) -> ClusterUpdate? {
        list(ClusterUpdate.self).filter { $0.clusterName == cluster && matches($0) }.max { $0.order < $1.order }
    }
}
