import CorbelAPI

/// Recovering the state when the agent starts.
///
///     journal says     | booted        | boot variables       | then
///     nothing          | committed     | no trial             | wait for tasks
///     nothing          | committed     | tried the other slot | the loader fell back: that image has failed here
///     nothing          | not committed | not failed           | a trial without a task: validate, commit or return
///     nothing          | not committed | failed               | return
///     anything         | not committed | good                 | the loader fell back from the committed slot: continue
///     rebooting, trial | new slot      | good from before     | the copy that armed it is damaged: continue the trial
///     before rebooting | old slot      |                      | repeat the step
///     rebooting        | old slot      | not armed            | arm and reboot again
///     up to rebooting  | old slot      | no tries left, failed| the loader fell back: settle there, cause Host
///     rebooting        | old slot      | armed before the boot| the loader cannot write: settle there, cause Host
///     up to rebooting  | new slot      | old is committed     | the trial starts
///     trial            | new slot      | old is committed     | continue; a new boot counts
///     trial            | new slot      | new is committed     | Done: the commit was the last action
///     trial            | old slot      | new slot first       | the loader fell back: settle there, cause Host
///     trial            | old slot      | old slot first       | the agent had decided to return: settle there
///     rolling back     | new slot      |                      | return again
///     rolling back     | old slot      |                      | settle
extension HostStateMachine {
    mutating func start(_ facts: HostFacts) {
        readJournal(facts)
        world = World(
            booted: facts.booted, bootID: facts.bootID, slots: facts.slots, blocks: facts.bootBlocks,
            variables: bootVariables(facts), hasDatastoreMember: facts.hasDatastoreMember, agent: facts.agent)
        batch = nil
        retry = Retry()
        health = HealthTracker()
        outage = nil
        (reachesHub, failedBoot) = (false, facts.failedBoot)
        certificates = CertificateTracker()
        (isConfigured, configurationPostponedUntil, hasFailedBootVariables) = (false, nil, false)
        (lastReport, scheduled, percent, cancelled) = (nil, nil, nil, nil)
        recordFailedSlots()
        reportAtStart = makeReport()
        // The journal may have been lost, so keep the running state that the HostMachine's status has.
        reportAtStart?.running = nil
        if let progress = record.current { resume(progress) }
        if let progress = record.current { checkAgent(for: progress) }
        if record.current == nil { resumeWithoutTask() }
    }

    private mutating func readJournal(_ facts: HostFacts) {
        let replay = HostJournal.replay(facts.journal ?? [])
        record = replay.record
        journal = JournalWriter()
        journal.appended = replay.entries
        journal.mustRewrite = replay.damage != nil || journal.needsCompaction
        mayRestoreRunningState = replay.entries == 0 || (replay.damage != nil && replay.damage != .tornTail)
    }

    /// Returns the boot variables, completed from the journal if a copy is damaged.
    private func bootVariables(_ facts: HostFacts) -> BootVariables {
        let booted = facts.booted
        let variables = facts.bootBlocks.current ?? BootVariables(committed: record.lastGoodSlot ?? booted)
        guard let progress = record.current, !progress.step.isBeforeGate, progress.newSlot == booted,
            variables.committed != booted, variables[booted].isSuccessful
        else { return variables }
        // The task has booted the previous OS image, and only the damaged copy recorded that its slot is on trial.
        return variables.trying(booted, tries: 0)
    }

    /// Records the images of failed slots, which the boot variables know even when the journal is lost.
    private mutating func recordFailedSlots() {
        guard let world else { return }
        for slot in Slot.allCases where world.variables[slot].isFailed && slot != world.variables.committed {
            if let digest = world.slots[slot]?.digest { recordFailedImage(digest) }
        }
    }

    private mutating func recordFailedImage(_ digest: String) {
        if !record.failedImages.contains(digest) { persist(.failedImage(digest: digest)) }
    }

    private mutating func resume(_ progress: TaskProgress) {
        guard let world else { return }
        // The boot loader has switched slots since the task was accepted. The task has changed nothing yet, so it
        // restarts.
        let hasWrongSlot =
            changesSlot(progress.task, in: world)
            ? progress.newSlot != world.booted.other : world.hasFallenBack && progress.newSlot != nil
        if hasWrongSlot, progress.step.isBeforeGate, !world.isOnTrial {
            record.current = nil
            return accept(progress.task)
        }
        guard let newSlot = progress.newSlot else {
            if !world.isOnTrial { return resumeInPlace(progress) }
            return abandonInterrupted(progress)
        }
        switch (world.booted == newSlot, world.isOnTrial) {
        case (true, true): resumeTrial(progress)
        case (true, false): resumeCommitted(progress)
        case (false, false): resumeOnOldSlot(progress, newSlot)
        case (false, true): abandonInterrupted(progress)
        }
    }

    /// Ends a task whose record does not match the booted slot, as can happen after damage. The booted system is
    /// validated without a task instead.
    private mutating func abandonInterrupted(_ progress: TaskProgress) {
        persist(
            .finished(
                HostTaskStatus(
                    id: progress.task.id, type: progress.task.type, phase: .failed, cause: .host,
                    reason: .interrupted,
                    message: "unexpectedly booted slot \(booted.rawValue)",
                    since: moment.now)))
    }

    private mutating func resumeInPlace(_ progress: TaskProgress) {
        // A target is recorded as running only when its task finishes, so only the `finished` entry was lost.
        if let reached = progress.task.target?.revision, record.running?.revision == reached,
            progress.previous?.revision != reached
        {
            return complete(progress)
        }
        if hasCommittedAgent(progress) { return complete(progress) }
        guard progress.task.type != .reset else { return }
        let isNewBoot = progress.bootID != world?.bootID
        if isNewBoot, progress.step == .rebooting || progress.step == .rebootingBack { advance() }
    }

    private mutating func resumeTrial(_ progress: TaskProgress) {
        var next = progress
        switch progress.step {
        case _ where progress.isBeforeTrial:
            next.step = .rebooting
            next.boots = 1
            set(next)
            // Cleared only now, so that an image whose retry is interrupted before it boots still counts as failed.
            if let digest = progress.task.target?.osDigest { clearFailedImage(digest) }
            advance()
        case .undoing where progress.task.type == .repave: enter(.returning, next)
        case .configuringBack, .settling: enter(.returning, next)
        default:
            guard progress.bootID != world?.bootID, !progress.step.isRollingBack else { return }
            next.boots += 1
            next.bootID = world?.bootID ?? ""
            set(next)
        }
    }

    private mutating func resumeCommitted(_ progress: TaskProgress) {
        // The new slot is committed, although the task has not reached its commit, so the journal is out of date.
        if progress.step.isBeforeGate || progress.step.isRollingBack { return abandonInterrupted(progress) }
        complete(progress)
    }

    private mutating func resumeOnOldSlot(_ progress: TaskProgress, _ newSlot: Slot) {
        guard let world else { return }
        let variables = world.variables
        if wasTried(newSlot, by: progress, world) {
            var tried = progress
            tried.step = .rebooting
            set(tried)
            return bootLoaderFellBack(tried)
        }
        switch progress.step {
        case .downloading, .writing, .snapshotting: return
        case .applying where progress.isUpgradingFromNewSlot: return
        case .importing, .prepared:
            if !holdsImage(progress) { enter(.downloading, progress) }
        case .rebooting: resumeRebooting(progress, newSlot, world)
        case .undoing, .returning, .settling, .configuringBack, .restartingBack, .rebootingBack: return
        case .switchingAgent, .returningAgent: return
        case .applying, .configuring, .restarting, .validating:
            let agentDecided = variables.first != newSlot && !variables[newSlot].isFailed
            if agentDecided {
                rollBack(.cluster, .clusterNotHealthy, "the cluster did not become healthy in time")
            }
            if !agentDecided { bootLoaderFellBack(progress) }
        }
    }

    /// Whether the boot variables show a failed boot of `slot` that the journal lacks, because its last lines were lost
    /// or could not be written.
    private func wasTried(_ slot: Slot, by progress: TaskProgress, _ world: World) -> Bool {
        let flags = world.variables[slot]
        return switch progress.step {
        // The flags may belong to the slot's previous image.
        case .downloading, .writing: world.variables.first == slot && flags.triesLeft == 0 && holdsImage(progress)
        default: progress.isBeforeTrial && (flags.isFailed || world.variables.first == slot && flags.triesLeft == 0)
        }
    }

    private mutating func resumeRebooting(_ progress: TaskProgress, _ newSlot: Slot, _ world: World) {
        let isArmed = world.variables.first == newSlot
        if progress.bootID == world.bootID { return }
        if isArmed {
            return rollBack(
                .host, .bootLoaderCannotWrite,
                "the boot loader skipped the new slot: with this firmware, it cannot write to its partition")
        }
        // The step arms the slot in this boot, even if it started in an earlier one.
        var next = progress
        next.bootID = world.bootID
        set(next)
    }

    private mutating func bootLoaderFellBack(_ progress: TaskProgress) {
        // Only the agent of the new OS image takes a task past its reboot.
        let cause = failedBoot == .neverStarted && progress.step != .rebooting ? .restarted : failedBoot
        let slot = progress.newSlot?.rawValue ?? ""
        rollBack(.host, .bootFailed, "the boot loader fell back from slot \(slot): \(cause.text)")
    }

    /// Whether the new slot contains the complete image of the task.
    func holdsImage(_ progress: TaskProgress) -> Bool {
        guard let slot = progress.newSlot, let content = world?.slots[slot] else { return false }
        return content.isComplete && content.digest == progress.task.target?.osDigest
    }

    private mutating func resumeWithoutTask() {
        guard let world else { return }
        if world.isOnTrial { return adoptTrial(world) }
        let other = world.booted.other
        let wasTried = world.variables.first == other && !world.variables[other].isBootable
        if wasTried, let digest = world.slots[other]?.digest { recordFailedImage(digest) }
    }

    /// Adopts a trial that is missing from the journal. It is validated as usual, but the number of earlier boots is
    /// unknown, so its tries are restored only once the machine has stayed up.
    private mutating func adoptTrial(_ world: World) {
        let content = world.slots[world.booted]
        let target = HostState(
            revision: "", osVersion: content?.version ?? "", osImage: "", osDigest: content?.digest ?? "",
            kubernetesVersion: "")
        let task = HostTask(
            id: "recovered-\(world.bootID)", type: .repave, target: target, epoch: record.fencingToken.epoch,
            leaseTransitions: record.fencingToken.leaseTransitions,
            validateTimeout: configuration.defaultValidateTimeout,
            validateLimit: configuration.defaultValidateLimit)
        var progress = TaskProgress(
            task: task, step: .validating, previous: record.running, newSlot: world.booted, bootID: world.bootID)
        progress.boots = configuration.validationBoots
        enter(.validating, progress)
        if world.variables[world.booted].isFailed {
            rollBack(.host, .bootFailed, "the slot is marked as failed")
        }
    }
}
