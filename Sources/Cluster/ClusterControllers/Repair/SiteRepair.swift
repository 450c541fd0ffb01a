public import ControlLoop
public import CorbelAPI
import Revisions

/// Runs an update from the hub while its site's Kubernetes is down, on one control-plane host at a time.
///
/// It writes no object of the cluster: only `status.assignedTask` of EdgeHosts, and the status of the hub's own
/// ClusterUpdates. The site's next report replaces that status, and with it the waits by which the hub recognizes it.
///
///     the update, while Kubernetes is down                 then
///     is not approved as a repair                          waits for that approval
///     is aborted                                           Aborted, so that the next update can be created
///     is older than a repair                               Superseded, or the site would start with it
///     is a repair, and hosts remain                        Progressing
///     fails on a host, or changes Kubernetes' version      Halted
///     is on all hosts, and has not helped for 2 minutes    Halted
public struct SiteRepair {
    private static let author = "site-repair"

    private let scope: ClusterScope
    private let outage: SiteOutage
    private let now: Timestamp

    public init(of cluster: EdgeCluster, in snapshot: Snapshot, now: Timestamp) {
        scope = ClusterScope(snapshot, namespace: cluster.namespace, name: cluster.name)
        outage = SiteOutage(of: cluster, in: snapshot)
        self.now = now
    }

    private typealias Assignment = (host: String, task: HostTask)

    /// Decides the next writes, and returns the cluster's wait; `nil` unless Kubernetes is down.
    ///
    /// - Parameter updates: The cluster's updates.
    public func advance(_ updates: [ClusterUpdate], _ decision: inout Decision) -> Wait? {
        let open = updates.filter { !$0.isFinal }
        let repair = open.filter { $0.isApproved && $0.approval.isRepair && !$0.isAborted }.max { $0.order < $1.order }
        var assignment: Assignment?
        for stored in open where outage.isDown || stored.waits.contains(where: { $0.author == Self.author }) {
            var update = stored
            // The site's waits are from before the outage.
            if update.phase != .halted { update.waits = update.waits.filter { $0.author == Self.author } }
            var status = UpdateStatus(update)
            let wait: Wait?
            if update.name == repair?.name {
                (wait, assignment) = run(update, &status)
                if let left = recoveryTime(after: update) { decision.requeue(after: left) }
            } else {
                wait = hold(update, for: repair, &status)
            }
            let written = status.written(waits: wait.map { [$0] } ?? [], author: Self.author, now: now)
            decision.updateStatus(recordingHosts(in: written), from: stored)
        }
        for stored in outage.hosts where stored.assignedTask?.isRepair == true || stored.name == assignment?.host {
            var host = stored
            host.assignedTask = stored.name == assignment?.host ? assignment?.task : nil
            decision.updateStatus(host, from: stored)
        }
        return outage.isDown ? outage.wait(repairedBy: open.max { $0.order < $1.order }?.name ?? "UPDATE") : nil
    }

    /// Ends an update that is not the repair, or returns its wait.
    private func hold(_ update: ClusterUpdate, for repair: ClusterUpdate?, _ status: inout UpdateStatus) -> Wait? {
        if let busy = busyHost { return wait(for: busy) }
        guard outage.isDown else { return update.phase == .pendingApproval ? nil : awaitingSite(update) }
        if update.isAborted {
            status.abort(now: now)
        } else if let repair, update.order < repair.order {
            status.supersede(because: "the later update \(repair.name) repairs the cluster", now: now)
        }
        return outage.wait(repairedBy: update.name)
    }

    /// Returns what the repair waits for, and the task that a host should have.
    private func run(_ update: ClusterUpdate, _ status: inout UpdateStatus) -> (Wait, Assignment?) {
        let resume = "`corbel rollout resume \(update.name) -n \(update.namespace)`"
        if let busy = busyHost {
            // A host drops a task that is withdrawn before its gate.
            let task = outage.isDown && !update.isPaused ? busy.assignedTask : nil
            return (wait(for: busy), task.flatMap { $0.id == update.taskID ? (host: busy.name, task: $0) : nil })
        }
        guard outage.isDown, let target: ClusterRevision = scope.find(update.toRevision) else {
            return (awaitingSite(update), nil)
        }
        if update.phase == .halted {
            if update.annotation(Annotation.retry).flatMap({ Int($0) }) == update.attempt + 1 {
                status.retry(attempt: update.attempt + 1, now: now)
            }
            let message = update.condition(.halted)?.message ?? "the repair has halted"
            let remedy = "another change is approved with `--repair`, or this one is retried with \(resume)"
            return (Wait(.halted, message, on: update.key, unblockedBy: remedy), nil)
        }
        if update.isPaused {
            status.pause(now: now)
            let remedy = "it is resumed with \(resume)"
            return (Wait(.paused, "the repair is paused", on: update.key, unblockedBy: remedy), nil)
        }
        let remaining = outage.hosts.filter { impact(of: update, to: target, on: $0).touchesHosts }
        if let problem = problem(of: update, to: target, remaining: remaining) {
            status.halt(reason: problem.reason, message: problem.message, now: now)
            return (outage.wait(), nil)
        }
        status.start(now: now)
        if remaining.isEmpty { return (awaitingKubernetes(update), nil) }
        guard let next = remaining.first(where: { $0.isTrue(.reachable) && !$0.isInMaintenance }) else {
            return (awaitingReturn(of: remaining), nil)
        }
        return (wait(for: next), (host: next.name, task: task(of: update, to: target, for: next)))
    }

    /// Returns why the repair cannot continue.
    private func problem(
        of update: ClusterUpdate, to target: ClusterRevision, remaining: [EdgeHost]
    ) -> (reason: ConditionReason, message: String)? {
        for host in outage.hosts {
            if let task = host.repairReport(on: update.taskID), task.phase.isFailure {
                let reason: ConditionReason = task.phase == .reverted ? .hostReverted : .hostFailed
                return (reason, "the repair of \(host.name) has failed\(task.messageSuffix)")
            }
            if let version = host.outage?.running?.kubernetesVersion, version != target.kubernetesVersion {
                let message =
                    "\(host.name) cannot move from Kubernetes \(version) to \(target.kubernetesVersion) without an "
                    + "API server: repair the cluster first, and upgrade it afterwards"
                return (.kubernetesRefused, message)
            }
        }
        guard remaining.isEmpty, recoveryTime(after: update) == nil else { return nil }
        return (.hostFailed, "the update changes nothing more on the control plane, and Kubernetes is still down")
    }

    /// Returns how long Kubernetes may still take to return after the last repaired host; `nil` once that time is up.
    ///
    /// A host does not wait for Kubernetes. For example, a full etcd accepts writes only after every member has the
    /// larger quota, and an agent has then disarmed the alarm.
    private func recoveryTime(after update: ClusterUpdate) -> Duration? {
        let end = outage.hosts.compactMap { $0.repairReport(on: update.taskID)?.since }.max()
        return end.map { $0 + Defaults.outageThreshold - now }.flatMap { $0 > .zero ? $0 : nil }
    }

    /// The impact on what the host reports that it runs; the plan's for a host that does not report.
    private func impact(of update: ClusterUpdate, to target: ClusterRevision, on host: EdgeHost) -> Impact {
        guard let running = host.outage?.running else { return update.plan.impact }
        if !target.forPool(.controlPlane).hostState.hasSystem(running.osDigest) { return .repave }
        guard let own: ClusterRevision = scope.find(running.revision) else { return update.plan.impact }
        return RevisionDiff(from: own.forPool(.controlPlane), to: target.forPool(.controlPlane)).hostImpact
    }

    /// The task has the ID that the site would give it, so that the site does not run it again.
    private func task(of update: ClusterUpdate, to target: ClusterRevision, for host: EdgeHost) -> HostTask {
        let needed = impact(of: update, to: target, on: host)
        var parameters = TaskParameters()
        parameters.isRepair = true
        parameters.retriesFailedImage = update.attempt > 1 && update.status(ofHost: host.name)?.hasFailed == true
        // Another Kubernetes image of the same version needs only a restart.
        return HostTask(
            id: update.taskID, type: needed == .rollingUpgrade ? .restartServices : needed.taskType,
            target: target.forPool(.controlPlane).hostState, epoch: scope.epoch, leaseTransitions: 0,
            validateTimeout: scope.updatePolicy.validateTimeout, validateLimit: scope.validateLimit,
            parameters: parameters)
    }

    /// The host that may be running a repair, also while it is unreachable.
    private var busyHost: EdgeHost? {
        outage.hosts.first { host in
            let isAssigned = host.assignedTask.map { $0.isRepair && host.repairReport(on: $0.id) == nil } ?? false
            return !host.isInMaintenance && (isAssigned || host.repairStatus?.phase.isFinal == false)
        }
    }

    /// Returns the update with the progress of the hosts that report on its task.
    private func recordingHosts(in update: ClusterUpdate) -> ClusterUpdate {
        var recorded = update
        for host in outage.hosts {
            guard let task = host.repairReport(on: update.taskID) else { continue }
            var entries = recorded.hostStatuses.filter { $0.name != host.name }
            entries.append(HostRolloutStatus(ofRepair: task, on: host.name))
            recorded.hostStatuses = entries.sorted { $0.name < $1.name }
            recorded.updatedHosts = entries.count { $0.phase == .done }
        }
        return recorded
    }

    private func wait(for host: EdgeHost) -> Wait {
        let task = host.repairStatus.flatMap { $0.phase.isFinal ? nil : $0 }
        return Wait(
            .repairing, "the hub is repairing \(host.name)\(task?.messageSuffix ?? "")", on: host.key,
            unblockedBy: "\(host.name) finishes or rolls back, or is put into maintenance")
    }

    private func awaitingReturn(of hosts: [EdgeHost]) -> Wait {
        let names = hosts.map(\.name).joined(separator: ", ")
        return Wait(
            .repairing, "the remaining control-plane hosts are unreachable or in maintenance: \(names)",
            on: hosts.first?.key, unblockedBy: "one of them is back, or the cluster is restored from a snapshot")
    }

    private func awaitingKubernetes(_ update: ClusterUpdate) -> Wait {
        Wait(
            .repairing, "all control-plane hosts have the change, and Kubernetes has not returned yet", on: update.key,
            unblockedBy: "an API server is ready again, or the repair halts because it has not helped")
    }

    private func awaitingSite(_ update: ClusterUpdate) -> Wait {
        Wait(
            .repairing, "not all control-plane hosts report an outage any more, and the site has not reported yet",
            on: update.key, unblockedBy: "the site reports, or all its hosts find that Kubernetes is still down")
    }
}

extension EdgeHost {
    /// Returns the report on a repair task. One that was withdrawn starts again, and so counts as not reported.
    fileprivate func repairReport(on id: String) -> HostTaskStatus? {
        self.repairStatus.flatMap { $0.id == id && $0.reason != .superseded ? $0 : nil }
    }
}

extension HostRolloutStatus {
    fileprivate init(ofRepair task: HostTaskStatus, on host: String) {
        self.init(json: [:])
        let phase: Phase =
            switch task.phase {
            case .accepted, .downloading, .writing, .prepared: .preparing
            case .applying, .rebooting, .validating: .applying
            case .done: .done
            case .reverted: .reverted
            case .failed, .refused: .failed
            }
        self.name = host
        self.phase = phase
        self.since = task.since
        self.hasFailed = task.phase.isFailure
        self.taskPhase = task.phase
        self.message = task.message
        self.cause = task.cause
    }
}
