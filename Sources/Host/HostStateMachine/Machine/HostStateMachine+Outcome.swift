import CorbelAPI

/// Handling the outcome of actions, and advancing the task.
extension HostStateMachine {
    mutating func finished(_ id: HostAction.ID, _ result: HostResult) {
        guard let batch, let action = batch.actions.first(where: { $0.id == id }) else { return }
        if batch.purpose == .step || batch.purpose == .agent, !action.isJournal, record.current?.step != .snapshotting {
            isUnchangedSinceGate = false
        }
        switch action.operation {
        case .writeJournal:
            journal.outbox.removeFirst()
            journal.failures = 0
            journal.appended += 1
            if journal.needsCompaction { journal.mustRewrite = true }
        case .rewriteJournal:
            journal.outbox.removeFirst(batch.covered)
            journal.appended = 0
            journal.mustRewrite = false
            journal.failures = 0
        case .setBootVariables(let write), .commit(let write):
            world?.blocks.apply(write)
            world?.variables = write.variables
        case .agent(let operation): world?.agent.apply(operation)
        case .resetHost, .resetHostForRestore: world?.hasDatastoreMember = false
        default: break
        }
        if let check = result.certificates { certificates.record(check, at: moment.uptime) }
        guard id == batch.lastID else { return }
        self.batch = nil
        percent = nil
        succeeded(batch.purpose, result)
        if case .agent(let operation) = action.operation, operation.restartsAgent { awaitShutdown() }
    }

    private mutating func succeeded(_ purpose: Purpose, _ result: HostResult) {
        if ![.record, .certificates, .tries].contains(purpose) { retry = Retry() }
        switch purpose {
        case .record, .bootVariables, .tries, .agent: break
        case .certificates: renewed()
        case .configuration: (isConfigured, configurationPostponedUntil) = (true, nil)
        case .commit: if let progress = record.current { complete(progress) }
        case .step: if let progress = record.current { stepSucceeded(progress, result) }
        }
    }

    private mutating func stepSucceeded(_ progress: TaskProgress, _ result: HostResult) {
        switch progress.step {
        case .rebooting, .rebootingBack: awaitShutdown()
        case .returning: if world?.isOnTrial ?? false { awaitShutdown() }
        case .writing:
            if let slot = progress.newSlot, let target = progress.task.target {
                world?.slots[slot] = SlotContent(version: target.osVersion, digest: target.osDigest)
            }
            advance()
        case .applying where result.needsReboot: enter(.rebooting, progress)
        case .snapshotting, .applying, .undoing:
            record.current?.cannotBeUndone += result.cannotBeUndone
            if let snapshot = result.snapshot { record.current?.result = snapshot }
            isUnchangedSinceGate = progress.step == .snapshotting
            advance()
        default: advance()
        }
    }

    /// Delays a second request for a reboot or for a restart of the agent until `shutdownTimeout` has passed.
    private mutating func awaitShutdown() { retry.until = moment.uptime + configuration.shutdownTimeout }

    mutating func failed(_ id: HostAction.ID, _ failure: HostFailure) {
        guard let batch, let action = batch.actions.first(where: { $0.id == id }) else { return }
        self.batch = nil
        percent = nil
        if action.isJournal { return journalFailed(batch, failure) }
        // The write may have changed the copy although it failed.
        if case .setBootVariables(let write) = action.operation { world?.blocks.markDamaged(write) }
        if batch.purpose == .certificates {
            return renewalFailed(failure.message, isSiteUnavailable: failure.kind == .unavailable)
        }
        if batch.purpose == .tries {
            hasFailedBootVariables = true
            return
        }
        retry.attempts += 1
        retry.since = retry.since ?? moment.uptime
        retry.message = failure.message
        retry.isBlockedByQuorum = action.operation == .confirmQuorum
        // Nothing has changed yet, so the step can wait for the quorum indefinitely.
        if retry.isBlockedByQuorum {
            retry.blockedAttempts += 1
            return backOff(attempt: retry.attempts)
        }
        let isExhausted = retry.failures >= configuration.attempts
        switch batch.purpose {
        case .step: stepFailed(failure, of: action)
        case .commit where isExhausted:
            rollBack(.host, .commitFailed, "cannot commit the slot: \(failure.message)")
        case .agent where isExhausted && record.current?.step == .switchingAgent:
            rollBack(.host, .agentFailed, failure.message)
        case .configuration where failure.kind == .stageFailed:
            // The stage runs last, so everything else is rendered.
            succeeded(.configuration, HostResult())
            stageOfBootFailed(failure.message)
        case .configuration where isExhausted:
            retry = Retry()
            if failure.kind == .unavailable || configurationPostponedUntil != nil { return postponeConfiguration() }
            // Stop retrying. If a component needs these files, the health checks report it.
            (isConfigured, configurationPostponedUntil) = (true, nil)
        case .bootVariables where isExhausted:
            retry = Retry()
            // A step that needs the boot variables fails on its own, so other tasks need not wait.
            hasFailedBootVariables = true
        case .commit, .agent, .configuration, .record, .bootVariables, .certificates, .tries:
            backOff(attempt: retry.attempts)
        }
    }

    /// Schedules a rewrite of the journal from the record, since a failed append may have left half a line.
    private mutating func journalFailed(_ batch: Batch, _ failure: HostFailure) {
        journal.failures += 1
        journal.mustRewrite = true
        journal.outbox = []
        lastReport = batch.reportBefore
        retry.message = failure.message
        backOff(attempt: journal.failures)
    }

    private mutating func stepFailed(_ failure: HostFailure, of action: HostAction) {
        guard let progress = record.current else { return }
        if failure.kind == .stageFailed, progress.outlastsFailedStage { return succeeded(.step, HostResult()) }
        // A reset cannot be rolled back, so it is retried forever too.
        let isUnlimited =
            progress.task.type == .reset || progress.step.isUnlimited && !cannotArm(progress, failing: action)
        let mayRetry =
            retry.failures < attempts(at: progress.step, failingBy: failure.kind) || isUnlimited
            || failure.kind == .unavailable && waitsForCluster(progress) && !isLeavingCluster
        if mayRetry || failure.kind == .cancelled { return backOff(attempt: retry.attempts) }
        record.current?.cannotBeUndone += failure.cannotBeUndone
        failPermanently(failure)
    }

    /// Whether the failed action is the write that puts the new slot on trial. A reboot without that write would be
    /// pointless.
    private func cannotArm(_ progress: TaskProgress, failing action: HostAction) -> Bool {
        guard progress.step == .rebooting, case .setBootVariables = action.operation else { return false }
        return true
    }

    /// Whether the step is retried while the cluster is unavailable.
    ///
    /// A joining host never rolls back: it may already be a voter that the datastore's quorum depends on, and it cannot
    /// find out. `configuringBack` is retried only up to `validateLimit`: the cause may be a dead member, which is not
    /// removed before this task ends.
    private func waitsForCluster(_ progress: TaskProgress) -> Bool {
        guard progress.step == .configuringBack else { return progress.isJoining }
        return moment.uptime - (retry.since ?? moment.uptime) < progress.task.validateLimit
    }

    /// Postpones rendering the running state to a later time when no task is in progress. Otherwise the host would
    /// keep the files that a task left behind until its agent restarts, perhaps for weeks.
    private mutating func postponeConfiguration() {
        isConfigured = false
        configurationPostponedUntil = moment.uptime + configuration.longestBackoff
    }

    private func attempts(at step: TaskProgress.Step, failingBy kind: HostFailure.Kind) -> Int {
        switch (kind, step) {
        // A slot has a fixed size, so retrying cannot help.
        case (.noSpace, .writing): 1
        case (.noSpace, _): step.isBeforeGate ? configuration.downloadAttempts : configuration.spaceAttempts
        // A site may be offline for days, and a download disrupts nothing.
        case (.network, .downloading), (.timeout, .downloading), (.unavailable, .downloading): .max
        case (_, .downloading) where kind.isTransient: configuration.downloadAttempts
        default: kind.isTransient ? configuration.attempts : 1
        }
    }

    private mutating func failPermanently(_ failure: HostFailure) {
        guard let progress = record.current else { return }
        retry = Retry()
        if progress.step.isRollingBack {
            // A host must not stay in a new slot without a task, since nothing would ever commit that slot or leave it.
            if world?.isOnTrial == true || progress.mayBeBrokenByBoot {
                record.current?.cannotBeUndone.append(failure.message)
                return advance()
            }
            // Rendering the running state later repairs what the task has left behind.
            postponeConfiguration()
            let message = "\(progress.message); the rollback failed too: \(failure.message)"
            return finish(.failed, progress, cause: progress.cause, reason: failure.kind.reason, message: message)
        }
        if progress.step == .rebooting {
            let message = "cannot write the boot variables: \(failure.message)"
            return rollBack(.host, .bootVariablesNotWritable, message)
        }
        // A failed download is the fault of the network or the registry, unless the host's disk is full.
        let isFetching = progress.step == .downloading && failure.kind != .noSpace
        rollBack(isFetching ? .cluster : failure.kind.cause, failure.kind.reason, failure.message)
    }
}

extension HostStateMachine {
    mutating func set(_ progress: TaskProgress) {
        health.checkpointed = progress.clock?.elapsed ?? .zero
        persist(.progress(progress))
    }

    mutating func enter(_ step: TaskProgress.Step, _ progress: TaskProgress) {
        var next = progress
        next.step = step
        next.since = moment.now
        next.bootID = world?.bootID ?? ""
        retry = Retry()
        switch step {
        // A host may wait for the quorum before its reboot, for as long as it takes.
        case .configuring where next.isPlainReboot: next.clock = nil
        case .configuring, .validating:
            next.clock = next.clock ?? ValidationClock(bootID: next.bootID, uptime: moment.uptime)
        case .settling: next.clock = ValidationClock(bootID: next.bootID, uptime: moment.uptime)
        default: next.clock = nil
        }
        if step == .rebooting {
            next.awaitsHub = reachesHub || next.task.parameters.isFallback
        }
        if step == .switchingAgent { next.awaitsHub = reachesHub }
        if step == .validating || step == .settling { health = HealthTracker() }
        set(next)
    }

    /// Advances to the next step of the sequence, or finishes the task.
    mutating func advance() {
        guard let progress = record.current, let world else { return }
        let sequence = StepSequence(progress: progress, hasDatastoreMember: world.hasDatastoreMember)
        if let next = sequence.next { return enter(next, progress) }
        if !progress.step.isRollingBack { return complete(progress) }
        finish(.reverted, progress, cause: progress.cause, reason: progress.reason, message: progress.message)
    }

    /// Starts the rollback of a task. A failure in a new slot that is the host's fault marks the image as failed.
    mutating func rollBack(_ cause: HostTaskStatus.Cause, _ reason: HostTaskStatus.Reason, _ message: String) {
        guard var progress = record.current, let world else { return }
        progress.cause = cause
        progress.reason = reason
        progress.message = message
        let sequence = StepSequence(progress: progress, hasDatastoreMember: world.hasDatastoreMember)
        guard let first = sequence.firstRollbackStep else {
            return finish(.failed, progress, cause: cause, reason: reason, message: message)
        }
        let isImageAtFault = progress.blamesImage && progress.newSlot != nil && !progress.isUpgradingFromNewSlot
        let failed = isImageAtFault ? progress.task.target?.osDigest : nil
        if let failed { persist(.failedImage(digest: failed)) }
        enter(first, progress)
        // Written twice, and not in adjacent lines: if corruption destroyed the only entry, the host would boot the
        // image again.
        if let failed { persist(.failedImage(digest: failed)) }
    }

    mutating func complete(_ progress: TaskProgress) {
        if record.committed != committed { persist(.committed(committed)) }
        if progress.newSlot != nil, let digest = progress.task.target?.osDigest { clearFailedImage(digest) }
        if progress.task.type == .reset { return leave(progress) }
        guard let target = progress.task.target, !progress.task.isStandalone else {
            return finish(.done, progress, cause: nil, reason: nil, message: "")
        }
        let running = JournalEntry.running(progress.isReconstructed ? nil : withBootedSystem(target))
        // The journal now has the running state, unless the task was reconstructed.
        mayRestoreRunningState = progress.isReconstructed
        persist(running)
        finish(.done, progress, cause: nil, reason: nil, message: "")
        // Written twice: if corruption destroyed the only entry, the host would report its previous state as running.
        persist(running)
    }

    mutating func clearFailedImage(_ digest: String) {
        if record.failedImages.contains(digest) { persist(.clearedImage(digest: digest)) }
    }

    private mutating func leave(_ progress: TaskProgress) {
        mayRestoreRunningState = false
        certificates = CertificateTracker()
        // The hub may not have been able to withdraw its task, which would hide the end of the reset from the cluster.
        standaloneSpec = nil
        // The fencing token is about to be cleared. Drop a stale task from the former site, which would otherwise
        // become acceptable.
        if let task = spec?.task, FencingToken(of: task) < record.fencingToken { spec = nil }
        let left = JournalEntry.leftCluster(
            HostTaskStatus(id: progress.task.id, type: progress.task.type, phase: .done, since: moment.now))
        // Written twice: if the entry were lost, the old fencing token would reject the next cluster's tasks.
        persist(left)
        persist(left)
    }

    /// Returns the target, but with the operating system that is actually booted.
    private func withBootedSystem(_ target: HostState) -> HostState {
        var state = target
        guard let content = world?.slots[booted], content.digest != target.osDigest else { return state }
        state.osVersion = content.version
        state.osDigest = content.digest
        state.osImage = record.running?.osImage ?? ""
        return state
    }

    mutating func finish(
        _ phase: HostTaskStatus.Phase, _ progress: TaskProgress, cause: HostTaskStatus.Cause?,
        reason: HostTaskStatus.Reason?,
        message: String
    ) {
        let irreversible = progress.cannotBeUndone.joined(separator: "; ")
        let tail = irreversible.isEmpty || phase == .done ? "" : "; cannot be undone: \(irreversible)"
        var status = HostTaskStatus(
            id: progress.task.id, type: progress.task.type, phase: phase, cause: cause, reason: reason,
            message: message + tail, since: moment.now, result: progress.result)
        status.repairTarget = progress.repairTarget
        // A repair leaves out what needs an API server, if there is none yet.
        if progress.task.isRepair { postponeConfiguration() }
        persist(.finished(status))
    }
}
