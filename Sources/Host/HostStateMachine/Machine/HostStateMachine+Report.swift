public import CorbelAPI

/// Reports to the plane.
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

    /// Returns the last report that was durable, with the reason why nothing newer is. Facts that are not kept in the
    /// journal are reported as they are now.
    private func lastDurableReport() -> HostReport? {
        var report = lastReport ?? reportAtStart
        if let world {
            report?.committed = world.variables.committed
            report?.slots = world.slots
        }
        report?.certificates = certificates.told
        if report?.task == nil {
            report?.task = record.current.map { HostTaskStatus(id: $0.task.id, phase: .accepted) }
        }
        report?.task?.reason = "JournalNotWritable"
        report?.task?.message = "the journal cannot be written: \(retry.message)"
        return report
    }

    /// Returns the report made when a long action began, updated with the action's progress; `nil` if that has not
    /// changed.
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
            slots: world.slots, failedImages: record.failedImages, authority: record.authority, bootID: world.bootID,
            certificates: certificates.told)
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
        let (phase, message) = progress.step.shown
        let isBack = progress.step.isRollingBack
        var status = HostTaskStatus(
            id: progress.task.id, phase: phase, cause: progress.cause,
            reason: isBack ? "Reverting" : reason(of: progress),
            message: isBack ? "\(message), because: \(progress.message)" : message, since: progress.since, progress: nil
        )
        if !retry.message.isEmpty, retry.attempts > 0 {
            status.message += " (attempt \(retry.attempts) failed: \(retry.message))"
        }
        if progress.clock != nil, health.verdict != nil { status.message += " (\(health.text))" }
        return status
    }

    private func reason(of progress: TaskProgress) -> String {
        if progress.step == .prepared { return "WaitingForGate" }
        return retry.isRefused ? HostTaskStatus.waitingForEtcd : ""
    }
}

extension TaskProgress.Step {
    fileprivate var shown: (HostTaskStatus.Phase, String) {
        switch self {
        case .downloading: (.downloading, "fetching the image")
        case .writing: (.writing, "writing the image to the spare slot")
        case .importing: (.writing, "importing the container images of the new system")
        case .prepared: (.prepared, "ready to proceed")
        case .snapshotting: (.applying, "saving etcd before the minor version of Kubernetes changes")
        case .rebooting: (.rebooting, "rebooting")
        case .applying: (.applying, "carrying out the task")
        case .configuring: (.applying, "rendering the configuration")
        case .restarting: (.applying, "restarting services")
        case .validating: (.validating, "waiting for the host to become healthy")
        case .undoing: (.applying, "undoing what can be undone")
        case .configuringBack: (.applying, "rendering the previous configuration")
        case .restartingBack: (.applying, "restarting services with the previous configuration")
        case .rebootingBack: (.rebooting, "rebooting with the previous configuration")
        case .returning: (.rebooting, "rolling back to the committed slot")
        case .settling: (.validating, "waiting for the host to become healthy after the rollback")
        }
    }
}
