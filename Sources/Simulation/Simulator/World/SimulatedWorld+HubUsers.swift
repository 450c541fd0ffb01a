import ClusterControllers
import ControlLoop
import CorbelAPI
import HubSync

/// The actions of users at the hub.
extension SimulatedWorld {
    /// Performs a user's action at the hub. If the hub is down or rejects it, the user retries in 30 seconds.
    mutating func perform(_ action: UserAction, on cluster: String?) {
        guard let site = cluster.map({ name in sites.firstIndex { $0.cluster == name } }) ?? 0 else { return }
        guard hubIsUp, !isRejected(action, at: site) else {
            sites[site].retriesAt = now + .seconds(30)
            return schedule(.action(action, cluster: cluster), in: .seconds(30))
        }
        switch action {
        case .rollOut: startRollout()
        case .backup: backUp()
        case .restore: restore()
        case .restoreCluster: restoreCluster(at: site)
        case .forceDetach:
            // `ForceDetachRequest` has the user decide on these hosts first.
            let restored = RestoredCluster(clusterAtHub(site), in: hub.snapshot, now: now)
            if !restored.unconfirmed.isEmpty { confirmHosts(of: site) }
            log("a user force-detaches the site of \(sites[site].cluster)")
            hub.change(EdgeCluster.self, namespace: Self.namespace, name: sites[site].cluster, now: now) {
                $0.annotations[Annotation.forceDetach] = String($0.epoch)
            }
        case .setVariable(let name, let value):
            log("a user sets \(name) of \(sites[site].cluster) to \(value)")
            hub.change(EdgeCluster.self, namespace: Self.namespace, name: sites[site].cluster, now: now) {
                SimulatedProfiles.set(name, to: value, in: &$0)
            }
            acknowledge(EdgeCluster.key(namespace: Self.namespace, name: sites[site].cluster), on: .hub)
        case .window(let delay, let length): setWindow(at: site, after: delay, for: length)
        case .approve(let downtime):
            guard let update = openUpdate(of: site),
                update.phase == .pendingApproval || downtime && (update.awaitsDowntime || update.awaitsWindow)
            else { return }
            change(update, downtime ? "approves, with its downtime," : "approves") {
                $0.approval = UpdateApproval { approval in
                    approval.isApproved = true
                    approval.revision = update.toRevision
                    approval.approver = "somebody"
                    approval.allowsDowntime = downtime
                    approval.ignoresWindows = downtime
                }
            }
        case .approveRepair: approveRepair(at: site)
        case .pause: change(openUpdate(of: site), "pauses") { $0.isPaused = true }
        case .resume:
            // Removing the field leaves an update that is not paused unchanged.
            change(openUpdate(of: site), "resumes") { $0.json[path: ClusterUpdate.fields.isPaused.path] = nil }
        case .abort: change(openUpdate(of: site), "aborts") { $0.isAborted = true }
        case .retry:
            guard let update = openUpdate(of: site), update.phase == .halted else { return }
            change(update, "retries") { $0.annotations[Annotation.retry] = String(update.attempt + 1) }
        case .maintain(let host, let isInMaintenance):
            log("a user \(isInMaintenance ? "starts" : "ends") the maintenance of \(host)")
            hub.change(EdgeHost.self, namespace: Self.namespace, name: host, now: now) {
                $0.isInMaintenance = isInMaintenance
            }
        case .add, .remove, .replace, .standBy, .maxUnavailable, .delete, .create: changeTopology(action, at: site)
        case .run, .budget, .drift, .scale, .cordon, .uncordon, .hold, .restart, .switchOff: perform(action, at: site)
        }
    }

    private mutating func setWindow(at site: Int, after delay: Duration, for length: Duration) {
        let opens = wallClock(of: nil) + delay
        var window = MaintenanceWindow()
        window.start = String(opens.rfc3339.dropFirst(11).prefix(5))
        window.duration = .seconds(length.components.seconds)
        log("a user sets a daily window for \(sites[site].cluster): \(window.start) for \(length.goNotation)")
        hub.change(EdgeCluster.self, namespace: Self.namespace, name: sites[site].cluster, now: now) {
            $0.updatePolicy.windows = [window]
        }
    }

    /// Returns the hub's newest update of a cluster that is not final.
    func openUpdate(of site: Int) -> ClusterUpdate? {
        hub.snapshot.lastUpdate(of: sites[site].cluster) { !$0.isFinal }
    }

    private mutating func change(_ update: ClusterUpdate?, _ verb: String, _ body: (inout ClusterUpdate) -> Void) {
        guard let update else { return }
        log("a user \(verb) \(update.name)")
        hub.change(ClusterUpdate.self, namespace: update.namespace, name: update.name, now: now, body)
        acknowledge(update.key, on: .hub)
    }

    /// Reports to the invariants that the API server has acknowledged a user's write.
    mutating func acknowledge(_ key: ObjectKey, on server: APIServerID) {
        if let stored = self[server].snapshot[key] { observe(.acknowledged(stored, server)) }
    }
}

extension ClusterUpdate {
    /// Whether the update needs downtime that no user has approved.
    var awaitsDowntime: Bool {
        let isNeeded = self.plan.downtime != nil || waits.contains { $0.reason == .downtimeNotApproved }
        return !isFinal && isNeeded && !self.approval.allowsDowntime
    }
}

extension Snapshot {
    /// Returns the newest update of `cluster` that satisfies `matches`.
    func lastUpdate(of cluster: String, where matches: (ClusterUpdate) -> Bool = { _ in true }) -> ClusterUpdate? {
        list(ClusterUpdate.self).filter { $0.clusterName == cluster && matches($0) }.max { $0.order < $1.order }
    }
}
