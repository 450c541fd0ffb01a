import CorbelAPI

/// Choosing the task to run. The current task ends before another begins: before its gate it is dropped, and after
/// its gate it runs to its end.
extension HostStateMachine {
    /// - Returns: Cancellations of the actions in flight for a task that is no longer desired.
    mutating func considerSpec() -> [HostAction.Operation] {
        guard let spec else { return [] }
        restoreRunningState(spec)
        guard let task = spec.task else {
            refuse(spec.unknownTask)
            return record.current.map { supersede($0) } ?? []
        }
        if refused?.id != task.id { refused = nil }
        if isForeign(task) {
            // The hub may have been restored to a time when the host belonged to that cluster.
            refuse(task, HostTaskStatus.servesAnotherCluster, "the host serves \(record.running?.revision ?? "")")
            return []
        }
        if record.current?.task.id == task.id {
            updateCurrent(task)
            return []
        }
        if hasEnded(task.id) { return record.current.map { supersede($0) } ?? [] }
        return takeUp(task)
    }

    /// Whether the task resets the hosts of another cluster than the one that this host serves.
    func isForeign(_ task: HostTask) -> Bool {
        guard task.type == .reset, let cluster = task.parameters["cluster"], let running = record.running,
            !running.kubernetesVersion.isEmpty
        else { return false }
        return ObjectName.cluster(ofRevision: running.revision) != cluster
    }

    /// Whether this is the task that finished last. A task that comes again after another one is new, and so is one
    /// that was superseded before its gate.
    private func hasEnded(_ id: String) -> Bool {
        guard let last = record.finished.last, last.id == id else { return false }
        return last.reason != Self.superseded
    }

    private static let superseded = "Superseded"
    /// The reason of a host that refuses to initialise a cluster.
    static let clusterHasBegun = "ClusterHasBegun"

    private mutating func takeUp(_ task: HostTask) -> [HostAction.Operation] {
        let authority = FencingToken(of: task)
        guard authority >= record.authority else {
            refuse(task, "StaleAuthority", staleMessage(authority))
            return []
        }
        if authority > record.authority { note(.seen(authority)) }
        if let current = record.current {
            if adopt(task, insteadOf: current) { return [] }
            let cancellations = supersede(current)
            if record.current != nil { return cancellations }
        }
        accept(task)
        return []
    }

    private func staleMessage(_ authority: FencingToken) -> String {
        """
        the task has epoch \(authority.epoch) and lease transitions \(authority.leaseTransitions), but this host \
        has already seen \(record.authority.epoch) and \(record.authority.leaseTransitions)
        """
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
        note(.running(reported))
    }

    /// Updates the current task from the spec. The same ID means the same task, so only its gate can change. A leader
    /// that has been replaced cannot change it. The gate closes again only for a host that is still waiting for etcd to
    /// spare it.
    private mutating func updateCurrent(_ task: HostTask) {
        guard var progress = record.current, FencingToken(of: task) >= record.authority else { return }
        if FencingToken(of: task) > record.authority { note(.seen(FencingToken(of: task))) }
        guard task.gate != progress.task.gate else { return }
        progress.task.gate = task.gate
        if task.gate == .proceed { return set(progress) }
        guard retry.isRefused, batch == nil, canReturn(progress) else { return }
        // A reboot has rendered its settings already.
        if progress.newSlot == nil { isConfigured = false }
        enter(.prepared, progress)
    }

    /// Whether a task that waits for etcd to spare the host has done nothing yet that lasts.
    private func canReturn(_ progress: TaskProgress) -> Bool {
        switch progress.step {
        case .rebooting: !progress.changesKubernetes && progress.newSlot.map { $0 != world?.variables.first } ?? true
        case .applying: hasOnlyAsked
        case .configuring: progress.isPlainReboot
        default: false
        }
    }

    /// Assigns the task to a trial that was found without one, if the trial must have come from it.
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
    /// spare slot stays there, closed to the boot loader.
    private mutating func supersede(_ current: TaskProgress) -> [HostAction.Operation] {
        guard current.step.isBeforeGate else { return [] }
        if let batch {
            guard batch.purpose == .step, let id = batch.lastID, cancelled != id else { return [] }
            cancelled = id
            return [.cancel(id)]
        }
        retry = Retry()
        finish(
            .failed, current, cause: nil, reason: Self.superseded,
            message: "the task was replaced before its gate opened")
        return []
    }

    mutating func accept(_ task: HostTask) {
        guard let world else { return }
        if let problem = problem(with: task) { return refuse(task, "InvalidTask", problem) }
        if createsSecondCluster(task) {
            return refuse(
                task, Self.clusterHasBegun,
                "the cluster already exists, but this host has none of its data, as if the machine or its disk were "
                    + "new: give the host a new name, and replace the old name in the cluster's pool")
        }
        if task.type == .bootstrap, isMember(in: world) {
            refused = nil
            return note(.finished(HostTaskStatus(id: task.id, phase: .done, since: moment.now)))
        }
        let changesSlot = changesSlot(task, in: world)
        guard !changesSlot || world.spare != nil else {
            return refuse(
                task, "NoSpareSlot", "slot \(world.booted.rawValue) is on trial, and only the other slot is good")
        }
        if changesSlot, !task.retriesFailedImage, let digest = task.target?.osDigest,
            record.failedImages.contains(digest)
        {
            return refuse(
                task, "ImageFailedHere",
                "the image \(digest) has failed on this host, and is retried only on request")
        }
        refused = nil
        var progress = TaskProgress(
            task: confirmingMembership(task, in: world), step: .prepared, previous: record.running,
            newSlot: changesSlot ? world.spare?.slot : nil,
            bootID: world.bootID)
        if changesSlot, task.type == .repave { progress.step = .importing }
        // A slot that has failed, or that the boot loader fell back from, is written again, even with the same image.
        let hasFailed = progress.newSlot.map { world.variables[$0].isFailed } ?? false
        if changesSlot, !holdsImage(progress) || hasFailed || world.hasFallenBack { progress.step = .downloading }
        enter(progress.step, progress)
    }

    /// Whether the host is told to initialise a cluster that already exists and that it did not initialise: whatever
    /// the plane has recorded under its name, its disk has no etcd member. It would create a second cluster.
    private func createsSecondCluster(_ task: HostTask?) -> Bool {
        guard let task, task.type == .bootstrap, task.parameters["mode"] == HostConfig.Mode.initialize.rawValue else {
            return false
        }
        return spec?.clusterHasBegun == true && world?.hasEtcdMember == false
    }

    /// Whether the host is already a cluster member and only its journal has lost that fact. It must not bootstrap
    /// again: if it were unhealthy, the rollback would wipe its data.
    private func isMember(in world: World) -> Bool {
        guard let running = record.running, !running.kubernetesVersion.isEmpty else { return false }
        return world.hasEtcdMember || spec?.clusterHasBegun == true
    }

    /// Returns the task with the plane's confirmation that the host's etcd member belongs to its cluster. The next
    /// report overwrites that confirmation, and the rollback depends on it.
    private func confirmingMembership(_ task: HostTask, in world: World) -> HostTask {
        guard task.type == .bootstrap, world.hasEtcdMember, spec?.clusterHasBegun == true else { return task }
        var confirmed = task
        confirmed.parameters[HostTask.clusterHasBegun] = "true"
        return confirmed
    }

    func changesSlot(_ task: HostTask, in world: World) -> Bool {
        guard task.type == .repave || task.type == .bootstrap else { return false }
        return task.target?.osDigest != world.slots[world.booted]?.digest
    }

    private mutating func refuse(_ task: HostTask, _ reason: String, _ message: String) {
        refuse(task.id, reason, message)
    }

    private mutating func refuse(_ id: String, _ reason: String, _ message: String) {
        if refused?.id == id, refused?.reason == reason { return }
        refused = HostTaskStatus(id: id, phase: .refused, reason: reason, message: message, since: moment.now)
    }

    /// Refuses a task of an unknown type, since its issuer waits for an answer. The agent of a newer system may have
    /// finished it before the host rolled back.
    private mutating func refuse(_ unknown: HostSpec.UnknownTask?) {
        guard let unknown, !hasEnded(unknown.id) else {
            refused = nil
            return
        }
        refuse(
            unknown.id, "UnknownTask",
            "spec.task.type: the host's agent, Corbel \(CorbelVersion.current), does not support \(unknown.type)")
    }

    /// Returns the problem with a task, naming the field; `nil` if the task is valid.
    private func problem(with task: HostTask) -> String? {
        switch task.type {
        case .removeEtcdMember: missing("parameters.member", task.parameters["member"])
        case .snapshotEtcd: missing("parameters.snapshot", task.parameters["snapshot"])
        case .moveEtcdLeader, .reset: nil
        case .repave, .bootstrap:
            problem(withImageOf: task) ?? missing("target.kubernetesVersion", task.target?.kubernetesVersion)
        case .upgradeKubernetes:
            missing("target.kubernetesVersion", task.target?.kubernetesVersion)
                ?? (record.running == nil ? "spec.task.type: this host runs no Kubernetes to upgrade" : nil)
        case .renewCertificates:
            record.running == nil
                ? "spec.task.type: this host has no Kubernetes certificates to renew" : nil
        case .reloadConfiguration, .restartServices, .reboot: missing("target.revision", task.target?.revision)
        }
    }

    private func problem(withImageOf task: HostTask) -> String? {
        guard let target = task.target else { return missing("target", nil) }
        if !ImageDigest.isValid(target.osDigest) {
            return "spec.task.target.osDigest: \"\(target.osDigest)\" is not `sha256:` with 64 hexadecimal digits"
        }
        return missing("target.osImage", target.osImage)
    }

    private func missing(_ field: String, _ value: String?) -> String? {
        value.map(\.isEmpty) ?? true ? "spec.task.\(field): a value is required" : nil
    }
}

extension HostTask {
    /// The parameter with which a plane says that the cluster already exists, so that the task `Bootstrap` has
    /// nothing to initialise.
    static let clusterHasBegun = "clusterHasBegun"

    var retriesFailedImage: Bool { parameters["retryFailedImage"] == "true" }
    var ignoresSystemPods: Bool { parameters["ignoreSystemPods"] == "true" }
    var requiresHubLink: Bool { parameters["requireHubLink"] == "true" }
    /// Whether the host leaves its site as well. One that its site resets has to report that there.
    var forgetsSite: Bool { parameters["forgetsSite"] == "true" }

    /// The services that the task restarts; kubelet by default.
    var services: [String] {
        let named = (parameters["services"] ?? "").split(separator: ",").map { String($0.filter { $0 != " " }) }
        return named.isEmpty ? ["kubelet"] : named
    }
}

extension TaskProgress {
    /// Whether the failure counts against the image. A full disk or boot variables that cannot be written would fail
    /// any image; a command that fails during a bootstrap may equally be the cluster's fault, and the bootstrap is
    /// retried automatically.
    var blamesImage: Bool {
        if task.type == .bootstrap, reason == HostFailure.Kind.commandFailed.rawValue { return false }
        let ofDisk = [
            HostFailure.Kind.noSpace.rawValue, HostStateMachine.bootLoaderCannotWrite, HostStateMachine.bootVariablesNotWritable,
        ]
        return cause == .host && !ofDisk.contains(reason)
    }

    /// Whether the task was made up for a trial that was missing from the journal.
    var isReconstructed: Bool { task.target?.revision.isEmpty ?? false }
}
