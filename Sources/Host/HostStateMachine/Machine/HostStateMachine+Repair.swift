import CorbelAPI

/// A repair: the task of an update that the hub assigns while Kubernetes is down at the host's site.
///
/// The host takes it only while it has itself seen no API server for `Defaults.outageThreshold`, so the site cannot be
/// assigning tasks at the same time. It drops the task if an API server returns before the gate.
extension HostStateMachine {
    /// The time without an API server, in this run of the agent.
    struct Outage: Sendable {
        var start: HostMoment
        /// Whether a health check has failed after the threshold.
        var isConfirmed = false
        var alarm: DatastoreStatus.Alarm?
    }

    mutating func observeAPIServers(_ report: HealthReport) {
        guard case .failing = report.apiServer, world?.hasDatastoreMember == true else {
            // The repair applies the rest before it ends, since the next hosts read it from the cluster.
            if outage != nil, isRepairing { isConfigured = false }
            outage = nil
            return
        }
        let start = outage?.start ?? moment
        outage = Outage(
            start: start, isConfirmed: moment.uptime - start.uptime >= Defaults.outageThreshold,
            alarm: report.datastoreAlarm)
    }

    var isRepairing: Bool { record.current?.task.isRepair == true }

    /// The repair that the hub has last asked for.
    var assignedRepair: HostTask? { standaloneSpec?.task.flatMap { $0.isRepair ? $0 : nil } }

    /// Starts, continues or drops a repair.
    ///
    /// - Returns: Cancellations of actions in flight; `nil` if the site's spec decides instead.
    mutating func followRepair() -> [HostAction.Operation]? {
        let current = record.current
        guard var task = assignedRepair, outage?.isConfirmed == true, !isLeavingCluster else {
            guard let current, current.task.isRepair, current.step.isBeforeGate else { return nil }
            return supersede(current)
        }
        if refused?.id != task.id { refused = nil }
        // The site may have assigned the same update before it went down.
        if let current, current.task.id == task.id, current.task.isRepair || !current.step.isBeforeGate { return [] }
        if hasEnded(task.id) { return [] }
        // The hub does not know the site's leader, and must not fence the next one. Only the epoch counts.
        task.leaseTransitions = task.epoch == record.fencingToken.epoch ? record.fencingToken.leaseTransitions : 0
        return switchTo(task)
    }

    /// Returns why the host cannot run a repair, naming the field; `nil` if it can.
    func problem(withRepair task: HostTask) -> String? {
        guard let target = task.target, let running = record.running,
            ObjectName.cluster(ofRevision: target.revision) == ObjectName.cluster(ofRevision: running.revision)
        else { return "spec.task.target.revision: must be a revision of the host's cluster" }
        if ObjectName.order(ofRevision: target.revision) < ObjectName.order(ofRevision: running.revision) {
            return "spec.task.target.revision: \(target.revision) is older than the running \(running.revision)"
        }
        guard target.kubernetesVersion != running.kubernetesVersion else { return nil }
        return "spec.task.target.kubernetesVersion: must be \(running.kubernetesVersion), since an upgrade needs an "
            + "API server"
    }

    /// Returns the revision of a completed repair that `task` would undo. A site that returns still has the tasks from
    /// before its outage.
    func repair(undoneBy task: HostTask) -> String? {
        guard let target = task.target, task.type != .bootstrap, !task.isStandalone,
            let repaired = record.finished.last(where: { $0.isRepair && $0.phase == .done })?.repairTarget
        else { return nil }
        return ObjectName.order(ofRevision: target.revision) < ObjectName.order(ofRevision: repaired) ? repaired : nil
    }
}

extension HealthReport {
    /// The report by which a repair is validated. Kubernetes may return only after further hosts are repaired, and the
    /// pod network only after that.
    var duringRepair: HealthReport {
        var report = self
        report.systemPods = .healthy
        if awaitsPodNetwork { report.node = .healthy }
        guard apiServer != .healthy else { return report }
        (report.apiServer, report.node, report.datastoreMember, report.probes) = (.healthy, .healthy, nil, [])
        return report
    }
}
