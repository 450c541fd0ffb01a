import CorbelAPI

/// Choosing the task to run. The current task ends before another starts: before its gate it is dropped, and after its
/// gate it runs to its end.
extension HostStateMachine {
    /// - Returns: Cancellations of the actions in flight for a task that is no longer desired.
    mutating func reconcileSpec() -> [HostAction.Operation] {
        if let cancellations = followRepair() { return cancellations }
        guard let spec else { return [] }
        restoreRunningState(spec)
        guard let task = spec.task else {
            refuse(spec.unknownTask)
            return record.current.map { supersede($0) } ?? []
        }
        if refused?.id != task.id { refused = nil }
        if isForeign(task) {
            // The hub may have been restored to a time when the host belonged to that cluster.
            refuse(
                task, .belongsToAnotherCluster,
                "runs revision \(record.running?.revision ?? "") of another cluster")
            return []
        }
        if record.current?.task.id == task.id {
            updateCurrent(task)
            return []
        }
        if hasEnded(task.id) { return record.current.map { supersede($0) } ?? [] }
        if let repaired = repair(undoneBy: task) {
            refuse(task, .superseded, "the host has been repaired with the later revision \(repaired)")
            return []
        }
        return switchTo(task)
    }

    /// Whether the task is a reset for a cluster that this host does not belong to.
    func isForeign(_ task: HostTask) -> Bool {
        guard task.type == .reset, let cluster = task.parameters.cluster, let running = record.running,
            !running.kubernetesVersion.isEmpty
        else { return false }
        return ObjectName.cluster(ofRevision: running.revision) != cluster
    }

    /// Whether `id` is the task that finished last. A task counts as new if it is assigned again after another one, or
    /// after it was superseded. Repairs do not count as other tasks, since the site has not replaced its own.
    func hasEnded(_ id: String) -> Bool {
        let start = record.finished.lastIndex { !$0.isRepair } ?? 0
        return record.finished[start...].contains { $0.id == id && $0.reason != .superseded }
    }

    mutating func switchTo(_ task: HostTask) -> [HostAction.Operation] {
        let token = FencingToken(of: task)
        guard token >= record.fencingToken || task.isStandalone else {
            refuse(task, .staleFencingToken, staleMessage(token))
            return []
        }
        if token > record.fencingToken { persist(.fencingToken(token)) }
        if let current = record.current {
            if adopt(task, insteadOf: current) { return [] }
            let cancellations = supersede(current)
            if record.current != nil { return cancellations }
        }
        accept(task)
        return []
    }

    private func staleMessage(_ token: FencingToken) -> String {
        let highest = record.fencingToken
        return "the task's fencing token (epoch \(token.epoch), lease transitions \(token.leaseTransitions)) is "
            + "older than (\(highest.epoch), \(highest.leaseTransitions))"
    }

    /// Restores the running state from the agent's own last report if the journal has lost it and the report
    /// describes the booted slot.
    private mutating func restoreRunningState(_ spec: HostSpec) {
        guard mayRestoreRunningState, record.running == nil, !createsSecondCluster(spec.task),
            let reported = spec.reportedRunning,
            !reported.revision.isEmpty,
            let world, !world.isOnTrial, reported.osDigest == world.slots[world.booted]?.digest
        else { return }
        mayRestoreRunningState = false
        isConfigured = false
        persist(.running(reported))
    }

    /// Updates the current task from the spec. Only its gate can change, and only with a current fencing token. An open
    /// gate closes again only while `confirmQuorum` blocks the task.
    private mutating func updateCurrent(_ task: HostTask) {
        guard var progress = record.current, FencingToken(of: task) >= record.fencingToken else { return }
        if FencingToken(of: task) > record.fencingToken { persist(.fencingToken(FencingToken(of: task))) }
        guard task.gate != progress.task.gate else { return }
        progress.task.gate = task.gate
        if task.gate == .proceed { return set(progress) }
        guard retry.isBlockedByQuorum, batch == nil, canReturnToGate(progress) else { return }
        // A reboot has rendered its settings already.
        if progress.newSlot == nil { isConfigured = false }
        enter(.prepared, progress)
    }

    /// Whether a task that `confirmQuorum` blocks has made no lasting change yet.
    private func canReturnToGate(_ progress: TaskProgress) -> Bool {
        switch progress.step {
        case .rebooting: !progress.changesKubernetes && progress.newSlot.map { $0 != world?.variables.first } ?? true
        case .applying: isUnchangedSinceGate
        case .configuring: progress.isPlainReboot
        default: false
        }
    }

    /// Attaches `task` to a reconstructed trial of the same image.
    private mutating func adopt(_ task: HostTask, insteadOf current: TaskProgress) -> Bool {
        guard current.isReconstructed, !current.step.isRollingBack, task.type == .repave,
            task.target?.osDigest == current.task.target?.osDigest
        else { return false }
        var progress = current
        progress.task = task
        set(progress)
        return true
    }

    /// Drops a task that is still before its gate. Its running action is cancelled first. Whatever it wrote to the
    /// spare slot stays there, unbootable.
    mutating func supersede(_ current: TaskProgress) -> [HostAction.Operation] {
        guard current.step.isBeforeGate else { return [] }
        if let batch {
            guard batch.purpose == .step, let id = batch.lastID, cancelled != id else { return [] }
            cancelled = id
            return [.cancel(id)]
        }
        retry = Retry()
        finish(
            .failed, current, cause: nil, reason: .superseded,
            message: "the task was replaced before its gate opened")
        return []
    }

    mutating func accept(_ task: HostTask) {
        guard let world else { return }
        if let problem = problem(with: task) { return refuse(task, .invalidTask, problem) }
        if let field = unknownField(of: task, in: world) {
            return refuse(task, .unknownTask, Self.unsupported(field))
        }
        if createsSecondCluster(task) {
            return refuse(
                task, .clusterAlreadyInitialized,
                "the cluster already exists, but this disk has none of its data; give the host a new name, and "
                    + "replace the old name in the cluster's pool")
        }
        if task.type == .bootstrap, isMember(in: world) {
            refused = nil
            return persist(.finished(HostTaskStatus(id: task.id, type: task.type, phase: .done, since: moment.now)))
        }
        let changesSlot = changesSlot(task, in: world)
        guard !changesSlot || world.spare != nil else {
            return refuse(
                task, .noSpareSlot,
                "slot \(world.booted.rawValue) is on trial, and only the other slot is good")
        }
        if changesSlot, !task.parameters.retriesFailedImage, let digest = task.target?.osDigest,
            record.failedImages.contains(digest)
        {
            return refuse(
                task, .imageFailedBefore,
                "image \(digest) has failed here before, and is retried only on request")
        }
        refused = nil
        var progress = TaskProgress(
            task: confirmingMembership(task, in: world), step: .prepared, previous: record.running,
            newSlot: changesSlot ? world.spare?.slot : nil,
            bootID: world.bootID)
        if changesSlot { progress.step = .importing }
        // A slot that has failed, or that the boot loader fell back from, is written again, even with the same image.
        let hasFailed = progress.newSlot.map { world.variables[$0].isFailed } ?? false
        if changesSlot, !holdsImage(progress) || hasFailed || world.hasFallenBack { progress.step = .downloading }
        progress.changesAgent = changesAgent(task, in: world)
        if progress.changesKubernetesImage || progress.downloadsAgent { progress.step = .downloading }
        enter(progress.step, progress)
    }

    /// Whether the task initializes a cluster that already exists, on a host whose disk has no datastore member. That
    /// would create a second cluster.
    private func createsSecondCluster(_ task: HostTask?) -> Bool {
        guard let task, task.type == .bootstrap, task.parameters.mode == .initialize else {
            return false
        }
        return spec?.isClusterInitialized == true && world?.hasDatastoreMember == false
    }

    /// Whether the host is already a cluster member and only its journal has lost that fact. It must not bootstrap
    /// again: if it were unhealthy, the rollback would wipe its data.
    private func isMember(in world: World) -> Bool {
        guard let running = record.running, !running.kubernetesVersion.isEmpty else { return false }
        return world.hasDatastoreMember || spec?.isClusterInitialized == true
    }

    /// Returns the task with `isClusterInitialized` set if the host's datastore member belongs to an existing cluster.
    /// The rollback depends on that, and the next report overwrites the evidence in the HostMachine's status.
    private func confirmingMembership(_ task: HostTask, in world: World) -> HostTask {
        guard task.type == .bootstrap, world.hasDatastoreMember, spec?.isClusterInitialized == true else { return task }
        var confirmed = task
        confirmed.parameters.isClusterInitialized = true
        return confirmed
    }

    func changesSlot(_ task: HostTask, in world: World) -> Bool {
        guard task.type == .repave || task.type == .bootstrap else { return false }
        return task.target?.osDigest != world.slots[world.booted]?.digest
    }

    private mutating func refuse(_ task: HostTask, _ reason: HostTaskStatus.Reason, _ message: String) {
        refuse(task.id, reason, message)
    }

    private mutating func refuse(_ id: String, _ reason: HostTaskStatus.Reason, _ message: String) {
        if refused?.id == id, refused?.reason == reason { return }
        refused = HostTaskStatus(id: id, phase: .refused, reason: reason, message: message, since: moment.now)
    }

    /// Refuses a task of an unknown type, so that its controller does not wait forever. A newer agent may have finished
    /// the task before the host rolled back.
    private mutating func refuse(_ unknown: HostSpec.UnknownTask?) {
        guard let unknown, !hasEnded(unknown.id) else {
            refused = nil
            return
        }
        refuse(
            unknown.id, .unknownTask,
            "spec.task.type: corbel-agent \(CorbelVersion.current) does not support \(unknown.type)")
    }

    /// Returns the problem with a task, naming the field; `nil` if the task is valid.
    private func problem(with task: HostTask) -> String? {
        if task.isRepair, let text = problem(withRepair: task) { return text }
        if let image = task.target?.kubernetesImage, task.target?.kubernetesDigest == nil {
            return "spec.task.target.kubernetesImage: \"\(image)\" does not end in `@sha256:` and 64 hexadecimal digits"
        }
        if let image = task.target?.agentImage, task.target?.agentDigest == nil {
            return "spec.task.target.agentImage: \"\(image)\" does not end in `@sha256:` and 64 hexadecimal digits"
        }
        return switch task.type {
        case .removeDatastoreMember: missing("parameters.member", task.parameters.member)
        case .snapshotDatastore: missing("parameters.snapshot", task.parameters.snapshot)
        case .moveDatastoreLeader, .reset: nil
        case .repave where task.isStandalone:
            record.running?.kubernetesVersion.isEmpty ?? true
                ? problem(withImageOf: task) : "spec.task.parameters.standalone: the host is a member of a cluster"
        case .repave, .bootstrap:
            problem(withImageOf: task) ?? missing("target.kubernetesVersion", task.target?.kubernetesVersion)
        case .upgradeKubernetes:
            missing("target.kubernetesVersion", task.target?.kubernetesVersion)
                ?? (record.running == nil ? "spec.task.type: Kubernetes is not installed" : nil)
        case .renewCertificates:
            record.running == nil
                ? "spec.task.type: there are no Kubernetes certificates to renew" : nil
        case .reloadConfiguration where task.isStandalone:
            task.parameters.site == nil ? missing("parameters.site", nil) : nil
        case .reloadConfiguration, .updateAgent, .restartServices, .reboot:
            missing("target.revision", task.target?.revision)
        }
    }

    private func problem(withImageOf task: HostTask) -> String? {
        guard let target = task.target else { return missing("target", nil) }
        let isAgentMode = world?.slots[booted]?.digest == ""
        if target.osImage == AgentMode.systemURI {
            return isAgentMode ? nil : "spec.task.target.osImage: this host is not in agent mode, and needs an image"
        }
        if isAgentMode { return "spec.task.target.osImage: must be \(AgentMode.systemURI) for a host in agent mode" }
        if !ImageDigest.isValid(target.osDigest) {
            return "spec.task.target.osDigest: \"\(target.osDigest)\" is not `sha256:` with 64 hexadecimal digits"
        }
        return missing("target.osImage", target.osImage)
    }

    private func missing(_ field: String, _ value: String?) -> String? {
        value.map(\.isEmpty) ?? true ? "spec.task.\(field): a value is required" : nil
    }
}

extension TaskProgress {
    /// Whether the failure counts against the image. A full disk or boot variables that cannot be written would fail
    /// any image; a command that fails during a bootstrap may equally be the cluster's fault, and the bootstrap is
    /// retried automatically.
    var blamesImage: Bool {
        if task.type == .bootstrap, reason == .commandFailed { return false }
        // The user corrects the stage, the properties or the agent image, and keeps the OS image.
        if reason == .stageFailed || reason == .sitePropertiesFailed || reason == .agentFailed { return false }
        let diskFailures: [HostTaskStatus.Reason?] = [
            .noSpace, .bootLoaderCannotWrite,
            .bootVariablesNotWritable,
        ]
        return cause == .host && !diskFailures.contains(reason)
    }

    /// Whether the task was created for a trial that was missing from the journal.
    var isReconstructed: Bool { !task.isStandalone && task.target?.revision.isEmpty == true }
}
