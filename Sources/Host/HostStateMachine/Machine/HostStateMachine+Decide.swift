import CorbelAPI

/// The effect of each step.
extension HostStateMachine {
    /// Returns what to do next; `nil` while there is nothing to do but wait.
    mutating func decide() -> Effects? {
        if let variables = neededBootVariables() {
            return Effects(purpose: .bootVariables, operations: writing(variables))
        }
        if let variables = restoredTries() { return Effects(purpose: .tries, operations: writing(variables)) }
        // The task of this trial has ended without a rollback, or is missing from the journal.
        if record.current == nil, world?.agent.trial != nil { return Effects(.revert) }
        if !isConfigured, !isConfigurationPostponed {
            if let state = configurationAtStart {
                let occasion: ConfigurationOccasion = isRepairing ? .repair : .start
                return Effects(purpose: .configuration, operations: [.applyConfiguration(state, at: occasion)])
            }
            isConfigured = true
        }
        if let renewal = dueRenewal() { return Effects(purpose: .certificates, operations: [renewal]) }
        // Each iteration that yields no effects either advances the task by a step or waits.
        for _ in TaskProgress.Step.allCases {
            guard let progress = record.current else { return nil }
            if let effects = effects(of: progress) { return effects }
            if record.current == progress { return nil }
        }
        return nil
    }

    private mutating func effects(of progress: TaskProgress) -> Effects? {
        switch progress.step {
        case .prepared:
            guard progress.task.gate == .proceed, reachesHub || !progress.needsHubToStart else { return nil }
            isUnchangedSinceGate = true
            advance()
            return nil
        case .rebooting where progress.task.type == .reset && progress.bootID != world?.bootID:
            // The end of a reset clears the fencing token, which first has to reject a stale task of the former site.
            // The HostMachine may be gone, though.
            if spec != nil || moment.uptime >= configuration.stableUptime { advance() }
            return nil
        case .switchingAgent: return effectsOfSwitchingAgent(progress)
        case .returningAgent: return effectsOfReturningAgent()
        case .validating: return effectsOfValidation(progress)
        case .returning: return effectsOfReturning(progress)
        case .settling
        where progress.reason == .hubUnreachable && progress.cause == .cluster && !progress.task.parameters.isFallback:
            settleAfterUnreachableHub(progress)
            return nil
        case .settling:
            if health.isHealthy(for: configuration.settlePeriod) { advance() }
            return nil
        default: return Effects(purpose: .step, operations: operations(of: progress))
        }
    }

    private mutating func operations(of progress: TaskProgress) -> [HostAction.Operation] {
        switch progress.step {
        case .downloading: downloadAgent(progress) + downloadKubernetes(progress) + download(progress)
        case .writing: write(progress)
        case .importing: selectAgent(progress) + importImages(progress) + slotStages(of: progress, isWritten: true)
        case .snapshotting: snapshot(before: progress.task)
        case .rebooting: selectKubernetes(progress) + reboot(into: progress.newSlot)
        case .rebootingBack: quorumCheck + [.reboot]
        case .applying: apply(progress)
        case .configuring where progress.task.isStandalone: [.applySite(progress.task.parameters.site ?? "")]
        case .configuring:
            // A plain reboot starts with this step, so the quorum is checked before anything changes.
            (progress.isPlainReboot ? quorumCheck : [])
                + configure(progress.task.target ?? record.running, by: progress.task)
        // The return to an earlier containerd stops all containers. Where `undoing` has done that, it has checked.
        case .configuringBack
        where progress.changesKubernetesImage && progress.newSlot == nil && !progress.changesKubernetes
            && progress.task.type != .upgradeKubernetes:
            quorumCheck + configure(progress.previous, by: progress.task)
        case .configuringBack: configure(progress.previous, by: progress.task)
        case .restarting, .restartingBack: [.restartServices(progress.task.parameters.services)]
        case .undoing: undo(progress)
        case .prepared, .switchingAgent, .validating, .returningAgent, .returning, .settling: []
        }
    }

    private func download(_ progress: TaskProgress) -> [HostAction.Operation] {
        guard let target = progress.task.target, progress.newSlot != nil else { return [] }
        return [.downloadImage(reference: target.osImage, digest: target.osDigest)]
    }

    private func downloadKubernetes(_ progress: TaskProgress) -> [HostAction.Operation] {
        guard progress.changesKubernetesImage, let image = progress.task.target?.kubernetesImage,
            let digest = progress.task.target?.kubernetesDigest
        else { return [] }
        return [.downloadKubernetes(reference: image, digest: digest, keeping: progress.previous?.kubernetesDigest)]
    }

    private func importImages(_ progress: TaskProgress) -> [HostAction.Operation] {
        // A host that has not joined may have no container runtime yet. It imports the images with their activation.
        if progress.task.type == .bootstrap || progress.task.isStandalone { return [] }
        guard let target = progress.task.target else { return [] }
        guard let digest = target.kubernetesDigest else {
            return [.prepareSlot(kubernetesVersion: progress.changesKubernetes ? target.kubernetesVersion : nil)]
        }
        return [.prepareKubernetes(digest: digest, version: target.kubernetesVersion)]
    }

    /// Not before the reboot: until then, the boot loader may fall back to that slot, whose kubelet must not be newer
    /// than the control plane.
    private func selectKubernetes(_ progress: TaskProgress) -> [HostAction.Operation] {
        guard let slot = progress.newSlot, let digest = progress.task.target?.kubernetesDigest else { return [] }
        return [.selectKubernetes(digest: digest, for: slot)]
    }

    /// Returns the snapshot before an upgrade. Each attempt is a separate task: the first saves the datastore as it was
    /// before any upgrade, and a later one, perhaps weeks later, also saves what has been stored since.
    private func snapshot(before task: HostTask) -> [HostAction.Operation] {
        [.snapshotDatastore("before-\(task.target?.revision ?? task.id)", before: task.id)]
    }

    private mutating func write(_ progress: TaskProgress) -> [HostAction.Operation] {
        guard let world, let target = progress.task.target, let spare = world.spare else {
            preconditionFailure("a slot is written only while there is a spare one")
        }
        self.world?.slots[spare.slot] = nil
        // The cached image may be corrupt, so a retry verifies or downloads it again.
        let repeatedDownload = retry.attempts > 0 ? download(progress) : []
        return repeatedDownload + slotStages(of: progress, isWritten: false) + close(spare, in: world)
            + [.writeSlot(spare, digest: target.osDigest, version: target.osVersion)]
    }

    private mutating func close(_ spare: SpareSlot, in world: World) -> [HostAction.Operation] {
        let closed = world.variables.closing(spare)
        if closed == world.variables, !world.blocks.needsRepair { return [] }
        guard world.hasFallenBack else { return writing(closed) }
        // From here on, the booted slot is the only good one. No copy may still name the other as committed.
        persist(.committed(world.booted))
        let commit = world.blocks.write(closed)
        var blocks = world.blocks
        blocks.apply(commit)
        return [.commit(commit), .setBootVariables(blocks.write(closed))]
    }

    private func reboot(into newSlot: Slot?) -> [HostAction.Operation] {
        guard let newSlot, let world else { return quorumCheck + [.reboot] }
        let armed = world.variables.trying(newSlot, tries: configuration.trialBoots)
        return quorumCheck + (world.variables == armed ? [] : writing(armed)) + [.reboot]
    }

    /// The check before every reboot that the host initiates, and before every restart of its datastore member. The
    /// leader may have opened the gate minutes ago, and a rollback has no gate at all.
    private var quorumCheck: [HostAction.Operation] {
        world?.hasDatastoreMember == true && !isLeavingCluster ? [.confirmQuorum] : []
    }

    private func apply(_ progress: TaskProgress) -> [HostAction.Operation] {
        let task = progress.task
        switch (task.type, task.target) {
        case (.bootstrap, let target?): return [.runSteps(.bootstrap(target, restore: task.parameters.restore))]
        case (.upgradeKubernetes, let target?), (.reboot, let target?), (.repave, let target?):
            guard let previous = progress.previous else { return [] }
            let fromNewSlot = progress.isUpgradingFromNewSlot && target.kubernetesImage == nil
            let upgrade = HostProcedure.upgradeKubernetes(from: previous, to: target, fromNewSlot: fromNewSlot)
            return quorumCheck + [.runSteps(upgrade)]
        case (.removeDatastoreMember, _):
            return [.removeDatastoreMember(task.parameters.member ?? "", of: task.parameters.host)]
        case (.moveDatastoreLeader, _): return [.moveDatastoreLeader(to: task.parameters.newLeader)]
        case (.snapshotDatastore, _):
            return [.snapshotDatastore(task.parameters.snapshot ?? "", before: nil)]
        case (.renewCertificates, _):
            let within = task.parameters.withinSeconds.map { Duration.seconds($0) }
            return progress.previous.map { [.renewCertificates($0, within: within)] } ?? []
        case (.reset, _):
            let reset = task.parameters.restore.map(HostAction.Operation.resetHostForRestore) ?? .resetHost
            return task.parameters.forgetsSite ? [reset, .forgetSite] : [reset]
        default: return []
        }
    }

    private func configure(_ state: HostState?, by task: HostTask) -> [HostAction.Operation] {
        // The other task types restart the node service themselves, or must not restart anything.
        let restartsNode = task.type == .repave || task.type == .upgradeKubernetes
        let occasion: ConfigurationOccasion = task.isRepair ? .repair : .task(restartsNode: restartsNode)
        return state.map { [.applyConfiguration($0, at: occasion)] } ?? []
    }

    private func undo(_ progress: TaskProgress) -> [HostAction.Operation] {
        if progress.task.type == .bootstrap { return [.resetHost] }
        guard let previous = progress.previous, let target = progress.task.target else { return [] }
        return quorumCheck + [.runSteps(.undoUpgrade(from: target, to: previous))]
    }

    /// The host reboots even if the boot variables cannot be written. The boot loader then uses up the new slot's
    /// tries, or skips that slot at once if it cannot write either.
    private mutating func effectsOfReturning(_ progress: TaskProgress) -> Effects? {
        guard let world, let newSlot = progress.newSlot, newSlot != world.variables.committed else {
            advance()
            return nil
        }
        let returned = world.variables.returning(from: newSlot, isFailed: progress.blamesImage)
        let cannotWrite = world.variables != returned && retry.failures >= configuration.attempts
        let write = world.variables == returned || cannotWrite ? [] : writing(returned)
        if world.isOnTrial { return Effects(purpose: .step, operations: write + quorumCheck + [.reboot]) }
        if cannotWrite { record.current?.cannotBeUndone.append(retry.message) }
        if write.isEmpty { advance() }
        return write.isEmpty ? nil : Effects(purpose: .step, operations: write)
    }

    /// Returns the boot variables to write if they need repair, whatever the current task.
    private func neededBootVariables() -> BootVariables? {
        guard let world, !hasFailedBootVariables else { return nil }
        let variables = world.variables
        guard let progress = record.current else {
            // The boot loader fell back from a trial that is missing from the journal.
            let isLeftover = !world.isOnTrial && variables.first != variables.committed
            if isLeftover { return variables.returning(from: variables.committed.other, isFailed: true) }
            return world.blocks.needsRepair ? variables : nil
        }
        let isTrial = world.isOnTrial && progress.newSlot == world.booted && !progress.step.isRollingBack
        // Restore tries for the next boots, which power failures may interrupt before the agent runs.
        let tries = min(configuration.trialBoots - 1, configuration.validationBoots - progress.boots)
        if isTrial, variables[world.booted].triesLeft < tries {
            return variables.trying(world.booted, tries: tries)
        }
        return world.blocks.needsRepair ? variables : nil
    }

    /// Returns the boot variables that restore the tries of the booted good slot; `nil` if it has all of them, or if
    /// this boot may still be part of a crash loop.
    private func restoredTries() -> BootVariables? {
        guard let world, !world.isOnTrial, !hasFailedBootVariables, moment.uptime >= configuration.stableUptime else {
            return nil
        }
        let variables = world.variables.restoringTries(of: world.booted)
        return variables == world.variables ? nil : variables
    }

    func writing(_ variables: BootVariables) -> [HostAction.Operation] {
        guard let world else { return [] }
        return [.setBootVariables(world.blocks.write(variables))]
    }

    /// Whether rendering is still postponed. It also waits for the current task, which may remove the cause of the
    /// failure, and after a repair for an API server.
    private var isConfigurationPostponed: Bool {
        let awaitsAPIServer = outage != nil && record.finished.last?.isRepair == true
        return configurationPostponedUntil.map { moment.uptime < $0 || record.current != nil || awaitsAPIServer }
            ?? false
    }

    /// The state to render when the agent starts; `nil` if there is nothing to render, or if a step renders it.
    private var configurationAtStart: HostState? {
        guard let progress = record.current else { return running(record.running) }
        switch progress.step {
        // An interrupted reset may have removed what Kubernetes needs to start.
        case .applying where progress.task.type == .reset: return nil
        // A new OS image starts with the target's settings, which the step applies.
        case .applying where progress.newSlot == world?.booted: return nil
        // The previous configuration would undo an upgrade that has started.
        case .applying where progress.isUpgradingFromNewSlot || progress.isUpgradingFromNewImage: return nil
        case .downloading, .writing, .importing, .prepared, .switchingAgent, .snapshotting, .applying:
            return running(progress.previous)
        case .restarting, .validating:
            return progress.isReconstructed || progress.task.isStandalone ? nil : progress.task.target
        case .restartingBack, .settling: return running(progress.previous)
        case .rebooting, .configuring, .undoing, .configuringBack, .rebootingBack, .returningAgent, .returning:
            return nil
        }
    }

    private func running(_ state: HostState?) -> HostState? {
        state.flatMap { $0.kubernetesVersion.isEmpty ? nil : $0 }
    }
}
