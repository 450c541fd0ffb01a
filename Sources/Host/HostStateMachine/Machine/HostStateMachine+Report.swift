public import CorbelAPI

/// The reports for the HostMachine's status.
extension HostStateMachine {
    /// The status of the current task, or else of the task in the spec, or else of the last finished task.
    public var status: HostTaskStatus? {
        if let progress = record.current { return status(of: progress) }
        guard let wanted = spec?.task?.id ?? spec?.unknownTask?.id else { return record.finished.last }
        return refused ?? record.finished.first { $0.id == wanted } ?? record.finished.last
    }

    func changedReport() -> HostReport? {
        let report = journal.failures > 0 ? lastDurableReport() : makeReport()
        return report == lastReport ? nil : report
    }

    /// Returns the last durable report, with the journal's error. Facts that are not in the journal are up to date.
    private func lastDurableReport() -> HostReport? {
        var report = lastReport ?? reportAtStart
        if let world {
            report?.committed = world.variables.committed
            report?.slots = world.slots
        }
        report?.certificates = certificates.reported
        if report?.task == nil {
            report?.task = record.current.map { HostTaskStatus(id: $0.task.id, type: $0.task.type, phase: .accepted) }
        }
        report?.task?.reason = .journalNotWritable
        report?.task?.message = "cannot write the journal: \(retry.message)"
        return report
    }

    /// Returns the last report with the running action's progress; `nil` if the progress has not changed.
    mutating func progressReport() -> HostReport? {
        guard let percent, var report = lastReport, report.task != nil, report.task?.progress != percent else {
            return nil
        }
        report.task?.progress = percent
        lastReport = report
        return report
    }

    func makeReport() -> HostReport? {
        guard let world else { return nil }
        return HostReport(
            task: status, running: runningState(world), booted: world.booted, committed: world.variables.committed,
            slots: world.slots, failedImages: record.failedImages, fencingToken: record.fencingToken,
            bootID: world.bootID,
            certificates: certificates.reported, outage: reportedOutage(world), repair: repairStatus,
            imageAtHub: reachesHub ? world.slots[world.booted]?.digest : nil, isOnTrial: world.isOnTrial)
    }

    private func reportedOutage(_ world: World) -> HostOutage? {
        guard let outage, outage.isConfirmed else { return nil }
        var reported = HostOutage()
        reported.since = outage.start.now
        reported.alarm = outage.alarm
        reported.running = runningState(world)
        return reported
    }

    /// The status of the repair that is running or assigned, or else of the last one.
    private var repairStatus: HostTaskStatus? {
        let id = assignedRepair?.id
        if let progress = record.current, isRepairing || progress.task.id == id { return status(of: progress) }
        if let refused, refused.id == id { return refused }
        return record.finished.last { $0.id == id } ?? record.finished.last { $0.isRepair }
    }

    /// Returns the state that the host runs now. While a slot is on trial, that is the task's target.
    func runningState(_ world: World) -> HostState? {
        if world.isOnTrial, let progress = record.current, !progress.isReconstructed { return progress.task.target }
        let content = world.slots[world.booted]
        var state =
            record.running
            ?? HostState(revision: "", osVersion: "", osImage: "", osDigest: "", kubernetesVersion: "")
        if let content, content.digest != state.osDigest {
            state.osVersion = content.version
            state.osDigest = content.digest
            state.osImage = ""
        }
        return state
    }

    private func status(of progress: TaskProgress) -> HostTaskStatus {
        var message = activity(of: progress)
        if progress.step.isRollingBack { message += "; cause of the rollback: \(progress.message)" }
        if !retry.message.isEmpty, retry.attempts > 0 {
            message += " (attempt \(retry.attempts) failed: \(retry.message))"
        }
        var status = HostTaskStatus(
            id: progress.task.id, type: progress.task.type, phase: progress.step.phase, cause: progress.cause,
            reason: reason(of: progress), message: message, since: progress.since)
        status.repairTarget = progress.repairTarget
        return status
    }

    private func reason(of progress: TaskProgress) -> HostTaskStatus.Reason? {
        if progress.step.isRollingBack { return .reverting }
        if progress.step == .prepared { return .waitingForGate }
        return retry.isBlockedByQuorum ? .waitingForDatastore : nil
    }

    /// Returns what the current step does. Controllers prefix it, as in `host-1 is joining: installing Kubernetes`, so
    /// it names neither the host nor the phase.
    private func activity(of progress: TaskProgress) -> String {
        switch progress.step {
        case .downloading: "fetching the \(progress.downloads)"
        case .writing: "copying the OS image to the spare slot"
        case .importing where progress.task.type == .bootstrap: "preparing the new OS image"
        case .importing: "importing container images"
        case .prepared where progress.task.isStandalone: "waiting for the hub"
        case .prepared where progress.needsHubToStart && progress.task.gate == .proceed && !reachesHub:
            "waiting for the hub, since the new agent has to prove that it reaches the hub"
        case .prepared: "waiting for its turn"
        case .switchingAgent: "starting the new agent"
        case .returningAgent: "returning to the previous agent"
        case .snapshotting: "saving a datastore snapshot before the upgrade"
        case .applying: progress.task.activity
        case .rebooting where progress.task.type == .reset: "rebooting to remove the pod network"
        case .rebooting:
            progress.newSlot.map { "starting slot \($0.rawValue)" } ?? "starting with the new configuration"
        case .configuring: "updating the configuration"
        case .restarting: "restarting services"
        case .validating, .settling: healthActivity
        case .undoing: progress.task.type == .bootstrap ? "removing Kubernetes" : "undoing the Kubernetes upgrade"
        case .configuringBack: "restoring the previous configuration"
        case .restartingBack: "restarting services with the previous configuration"
        case .rebootingBack: "starting with the previous configuration"
        case .returning: "returning to the previous slot"
        }
    }

    private var healthActivity: String {
        switch health.verdict {
        case nil: return "checking health"
        case .healthy:
            return "healthy" + (health.relapse.map { " again (before: \($0))" } ?? "") + "; verifying that it stays so"
        case .unknown(let subjects): return "checking " + subjects.joined(separator: ", ")
        case .hostFailing(let findings), .clusterFailing(let findings):
            let awaited = findings.map { $0.subject + ($0.detail.isEmpty ? " to be ready" : " (\($0.detail))") }
            return "waiting for " + awaited.joined(separator: ", ")
        }
    }
}

extension HostTask {
    /// What the step `applying` does for this task.
    fileprivate var activity: String {
        switch self.type {
        case .bootstrap: "installing Kubernetes"
        case .upgradeKubernetes, .reboot, .repave: "upgrading Kubernetes to \(self.target?.kubernetesVersion ?? "")"
        case .reloadConfiguration, .updateAgent, .restartServices: "updating the configuration"
        case .removeDatastoreMember: "removing a datastore member"
        case .moveDatastoreLeader: "transferring the datastore's leadership"
        case .snapshotDatastore: "saving a datastore snapshot"
        case .renewCertificates: "renewing certificates"
        case .reset: "removing Kubernetes"
        }
    }
}

extension TaskProgress {
    /// What the step `downloading` fetches, such as `Kubernetes and OS images`.
    fileprivate var downloads: String {
        let all = [("agent", downloadsAgent), ("Kubernetes", changesKubernetesImage), ("OS", newSlot != nil)]
        let names = all.filter(\.1).map(\.0)
        guard names.count > 1, let last = names.last else { return "\(names.first ?? "OS") image" }
        return "\(names.dropLast().joined(separator: ", ")) and \(last) images"
    }
}

extension TaskProgress.Step {
    fileprivate var phase: HostTaskStatus.Phase {
        switch self {
        case .downloading: .downloading
        case .writing, .importing: .writing
        case .prepared: .prepared
        case .snapshotting, .applying, .configuring, .restarting, .undoing, .configuringBack, .restartingBack: .applying
        case .switchingAgent, .returningAgent: .applying
        case .rebooting, .rebootingBack, .returning: .rebooting
        case .validating, .settling: .validating
        }
    }
}
