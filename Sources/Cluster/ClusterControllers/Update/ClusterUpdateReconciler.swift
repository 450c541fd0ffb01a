public import ControlLoop
public import CorbelAPI
import Revisions

/// Runs an approved update, at the site.
///
///     phase             event                                         next
///     PendingApproval   approved for exactly its revision             Progressing, once a maintenance window opens
///     PendingApproval   the spec changes                              Superseded (by the hub)
///     Progressing       every host is done, the layers stay ready     Completed
///     Progressing       the layers fail, see `LayerRollout`           Halted; with `revertLayers`, they roll back
///     Progressing       a system pod stays unready at the end         Halted
///     Progressing       a host fails or rolls back, a drain times out Halted
///     Progressing       a host cannot run the Kubernetes version      Halted, before any host is disrupted
///     Progressing       spec.paused                                   Paused: hosts in progress finish, none starts
///     Progressing       a restored hub lacks the approval             Paused, likewise
///     Progressing       the maintenance window closes                 Paused, likewise
///     Progressing       a person at the site holds updates            Paused, likewise
///     Progressing       all remaining hosts wait for an absent host   Paused
///     Progressing       only a host remains that fails to join        Paused
///     Progressing       storage is not ready, and a host has to join  Paused
///     Paused            the cause of the pause ends                   Progressing
///     Halted            a user allows another attempt                 Progressing, attempt + 1
///     any but final     a later update has started                    Superseded
///     any but final     spec.aborted, hosts in progress have finished Aborted
public struct ClusterUpdateReconciler: Reconciler {
    public let name = "cluster-update"
    public var primary: GroupKind { ClusterUpdate.groupKind }
    /// `status.hosts` is derived from the HostMachines, which have their own watch.
    public var predicate: ChangePredicate {
        .ignoring(status: [ClusterUpdate.fields.hostStatuses.key, RecordedWait.statusField.key])
    }

    private let term: LeadershipTerm

    public init(term: LeadershipTerm) { self.term = term }

    public var watches: [WatchedKind] {
        let own = [
            EdgeCluster.groupKind, Cluster.groupKind, ClusterRevision.groupKind, HostMachine.groupKind,
            EtcdSnapshot.groupKind,
        ].map { Watching.cluster(of: $0, wakes: ClusterUpdate.groupKind) }
        let read = [
            Watching.cluster(of: Machine.groupKind, .spec, wakes: ClusterUpdate.groupKind),
            // An update may wait for another one, or be superseded by it.
            Watching.cluster(of: ClusterUpdate.self, wakes: ClusterUpdate.groupKind) { $0.phase },
        ]
        let active = [Node.groupKind, Pod.groupKind, PodDisruptionBudget.groupKind]
        return own + read
            + active.map { kind in
                WatchedKind(kind) { _, snapshot in snapshot.list(ClusterUpdate.self).filter(\.isActive).map(\.key) }
            }
    }

    public var watchedIndex: WatchedIndex? {
        WatchedIndex(LayerIndex()) { $0.list(ClusterUpdate.self).filter(\.isActive).map(\.key) }
    }

    /// ``LayerPlan`` reads which writes of the layers were refused.
    public func objectsToWake(forWaitsAt key: ObjectKey, in snapshot: Snapshot) -> [ObjectKey] {
        guard key.kind == Cluster.groupKind, snapshot.waits.hasRefusals else { return [] }
        return snapshot.list(ClusterUpdate.self, namespace: key.namespace).filter(\.isActive).map(\.key)
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let update: ClusterUpdate = snapshot.get(ClusterUpdate.self, namespace: key.namespace, name: key.name),
            !update.isDeleting
        else { return .done }
        let scope = ClusterScope(snapshot, namespace: key.namespace, name: update.clusterName)
        guard let cluster = scope.cluster, !scope.isPaused(update) else { return .done }
        var decision = Decision()
        guard !update.isFinal else {
            let members = scope.hostMachines.filter(\.hasBootstrapped).map(\.hostName)
            decision.updateStatus(UpdateStatus.resettingRemovedHosts(update, members: members, now: now), from: update)
            return decision.outcome
        }
        var status = UpdateStatus(update)
        if let target: ClusterRevision = scope.find(update.toRevision) {
            let context = RolloutContext(update: update, scope: scope, target: target, term: term, now: now)
            let rollout = Rollout(context)
            advance(rollout, context, cluster, &status, &decision)
            status.record(rollout.hosts, watchedSince: scope.snapshot.watchedSince, now: now)
        } else {
            decision.wait(
                Wait(
                    .revisionMissing, "the revision \(update.toRevision) is missing", on: update.key,
                    unblockedBy: "the ClusterRevision arrives"))
        }
        let written = status.written(waits: decision.waits, author: name, now: now)
        decision.updateStatus(written, from: update)
        if let event = UpdateEvents.event(from: update, to: written) { decision.recordEvent(event) }
        return decision.outcome
    }

    private func advance(
        _ rollout: Rollout, _ context: RolloutContext, _ cluster: Cluster, _ status: inout UpdateStatus,
        _ decision: inout Decision
    ) {
        let update = context.update
        if cluster.isDeleting { return status.supersede(because: "the cluster is being deleted", now: context.now) }
        if hasSuccessor(context) {
            rollout.finish(&decision)
            return status.supersede(because: "a later update has started", now: context.now)
        }
        if update.isAborted { return abort(rollout, update, &status, &decision, context.now) }
        let approval = Wait(
            .pendingApproval, "the update to \(update.toRevision) requires approval", on: update.key,
            unblockedBy: "exactly this revision is approved with "
                + "`corbel approve \(update.name) -n \(update.hubNamespace)`")
        guard update.isApproved || update.isActive else { return decision.wait(approval) }
        if update.phase == .pendingApproval, let other = blocker(of: update, context.scope) {
            return decision.wait(other)
        }
        rollout.finish(&decision)
        if update.phase == .halted { return stayHalted(rollout, context, &status, &decision) }
        if let failed = rollout.failures.first { return halt(rollout, failed, update, &status, &decision, context.now) }
        if update.isPaused || !update.isApproved {
            status.pause(now: context.now)
            rollout.withdraw(tasks: false, &decision)
            guard update.isApproved else { return decision.wait(approval) }
            return decision.wait(
                Wait(
                    .paused, "the rollout is paused", on: update.key,
                    unblockedBy: "it is resumed with `corbel rollout resume \(update.name) -n \(update.hubNamespace)`"))
        }
        if let error = rollout.versionError {
            status.halt(reason: .kubernetesRefused, message: error, now: context.now)
            return decision.wait(haltWait(rollout, update, error))
        }
        if !rollout.holds.isEmpty { return hold(rollout, &status, &decision, context.now) }
        if let window = rollout.closedWindow { return waitOutside(window, rollout, context, &status, &decision) }
        status.start(now: context.now)
        if let wait = UpdateEtcdSnapshot(context: context, hosts: rollout.hosts).ensure(&decision) {
            return decision.wait(wait)
        }
        rollout.prepare(&decision)
        // The storage may not work until the control plane is repaired.
        let isRepairing = rollout.hosts.contains(where: context.needsRepair)
        let snapshots = UpdateVolumeSnapshots(before: update, in: context.scope)
        // Downloads may take days, and what applications write meanwhile belongs into the snapshots.
        let needsSnapshots = !isRepairing && !snapshots.sources.isEmpty && rollout.isAboutToChange
        if needsSnapshots, !snapshots.ensure(&status, &decision) {
            if context.scope.awaitsHosts { status.pause(now: context.now) }
            return
        }
        if case .halted(let reason, let message) = rollout.proceed(&decision) {
            status.halt(reason: reason, message: message, now: context.now)
        }
        if rollout.isComplete { complete(context, cluster, &status, &decision) }
        // Only a Progressing update blocks membership changes, and another host may have to replace the absent one.
        if decision.isEmpty, rollout.awaitsAbsentHosts { status.pause(now: context.now) }
        // Likewise, storage may be able to recover only on a host that has yet to join.
        let awaitsProbes = decision.waits.contains { $0.reason == .probeFailed } && !rollout.disruptsHosts
        if decision.isEmpty, awaitsProbes, context.scope.awaitsHosts { status.pause(now: context.now) }
        // No event marks the moment from which an unreachable host counts as dead.
        for remaining in rollout.hosts.compactMap(\.gracePeriod) where remaining > .zero {
            decision.requeue(after: remaining)
        }
    }

    /// Lets disrupted hosts finish, and the others prepare. A host that is being drained is uncordoned, because it
    /// would otherwise go down outside the window.
    private func waitOutside(
        _ window: AwaitedWindow, _ rollout: Rollout, _ context: RolloutContext, _ status: inout UpdateStatus,
        _ decision: inout Decision
    ) {
        let update = context.update
        rollout.withdraw(tasks: false, &decision)
        rollout.prepare(&decision)
        // Stay Progressing while a host is disrupted, because it may still fail and halt the update.
        if !rollout.disruptsHosts { status.awaitWindow(window.text, now: context.now) }
        // The clock may be corrected before the window opens.
        decision.requeue(after: min(window.opensAt - context.now, .seconds(60)))
        decision.wait(
            Wait(
                .outsideWindow, window.text, on: update.key,
                unblockedBy: "the window opens, or the update is allowed to continue before with "
                    + "`corbel approve \(update.name) -n \(update.hubNamespace) --outside-windows`"))
    }

    /// Treats the hosts as outside a maintenance window.
    private func hold(_ rollout: Rollout, _ status: inout UpdateStatus, _ decision: inout Decision, _ now: Timestamp) {
        rollout.withdraw(tasks: false, &decision)
        rollout.prepare(&decision)
        if !rollout.disruptsHosts { status.hold(now: now) }
        // No event marks the expiry if the hold's host is off.
        decision.requeue(after: .seconds(30))
        decision.wait(rollout.holds)
    }

    /// Returns the wait for another update. Only one runs at a time, but a halted one does not block.
    private func blocker(of update: ClusterUpdate, _ scope: ClusterScope) -> Wait? {
        let others = scope.updates.filter { $0.name != update.name && $0.isActive && $0.phase != .halted }
        return others.first.map {
            Wait(
                .updateInProgress, "the update \($0.name) is \($0.phase.rawValue)", on: $0.key,
                unblockedBy: "it completes, halts or is aborted")
        }
    }

    private func abort(
        _ rollout: Rollout, _ update: ClusterUpdate, _ status: inout UpdateStatus, _ decision: inout Decision,
        _ now: Timestamp
    ) {
        rollout.finish(&decision)
        rollout.withdraw(tasks: true, &decision)
        // Until this update has started, the tasks of other updates belong to one that is still running.
        let awaitsEarlierTasks = update.isActive && rollout.hosts.contains { $0.stage == .finishing }
        guard decision.isEmpty, !rollout.disruptsHosts, !awaitsEarlierTasks else {
            return decision.wait(
                Wait(
                    .aborting, "hosts that are being updated finish or roll back first", on: update.key,
                    unblockedBy:
                        "the agents of those hosts finish or roll back, or workers among them leave their pools"
                ))
        }
        status.abort(now: now)
    }

    private func halt(
        _ rollout: Rollout, _ failed: HostRollout, _ update: ClusterUpdate, _ status: inout UpdateStatus,
        _ decision: inout Decision, _ now: Timestamp
    ) {
        let task = failed.taskStatus
        let cause = task?.cause == .cluster ? "the cluster" : "the host"
        let what = task?.phase == .reverted ? "rolled back to what it ran before" : "failed"
        let detail = [task?.reason?.rawValue, task?.message].compactMap { $0 }.filter { !$0.isEmpty }.joined(
            separator: ": ")
        let message =
            task?.phase == .done
            ? "\(failed.host) runs its previous OS image again, because the new one no longer boots"
            : "\(failed.host) \(what); caused by \(cause): \(detail)"
        status.halt(reason: task?.phase == .reverted ? .hostReverted : .hostFailed, message: message, now: now)
        decision.wait(haltWait(rollout, update, message))
    }

    private func haltWait(_ rollout: Rollout, _ update: ClusterUpdate, _ message: String) -> Wait {
        Wait(.halted, message, on: update.key, unblockedBy: rollout.remedy)
    }

    /// Whether a later update has started. Usually this one has halted before, but a user may have retried it at the
    /// same moment, and the two would overwrite each other's tasks. If aborted, it would wait for the later update's
    /// hosts.
    private func hasSuccessor(_ context: RolloutContext) -> Bool {
        context.scope.updates.contains { other in
            guard other.isActive, other.phase != .halted else { return false }
            let target: ClusterRevision? = context.scope.find(other.toRevision)
            return target.map(context.target.precedes) ?? false
        }
    }

    /// Starts the next attempt if a user has allowed it, and otherwise withdraws the steps that have not started.
    private func stayHalted(
        _ rollout: Rollout, _ context: RolloutContext, _ status: inout UpdateStatus, _ decision: inout Decision
    ) {
        let update = context.update
        if update.layerRollout?.isReverted == true, let previous = context.scope.edgeCluster?.currentRevision,
            let cluster = context.scope.cluster, cluster.annotation(Annotation.revision) == context.target.name
        {
            apply(layersOf: previous, to: cluster, &decision)
        }
        if update.annotation(Annotation.retry).flatMap({ Int($0) }) == context.attempt + 1 {
            return status.retry(attempt: context.attempt + 1, now: context.now)
        }
        rollout.withdraw(tasks: false, &decision)
        decision.wait(haltWait(rollout, update, update.condition(.halted)?.message ?? "the rollout has halted"))
    }

    /// Makes the site apply the layers of a revision.
    private func apply(layersOf revision: String, to cluster: Cluster, _ decision: inout Decision) {
        var changed = cluster
        changed.annotations[Annotation.revision] = revision
        decision.update(changed, from: cluster)
    }

    private func joiningWait(_ machine: HostMachine) -> Wait {
        Wait(
            .hostJoining,
            "\(machine.hostName) is joining with the previous revision, and is updated afterwards",
            on: machine.key, since: machine.currentTaskStatus?.since,
            unblockedBy: "\(machine.hostName) joins the cluster, or is removed from its pool")
    }

    /// Completes the update once all hosts are done: the layers follow, then the revision becomes the current one.
    private func complete(
        _ context: RolloutContext, _ cluster: Cluster, _ status: inout UpdateStatus, _ decision: inout Decision
    ) {
        if let joining = context.joiningHost {
            // After the timeout, pause: the host may be off for weeks, and others have to be able to join meanwhile.
            let remaining = context.timeToJoin(joining)
            if let remaining { decision.requeue(after: remaining) } else { status.pause(now: context.now) }
            return decision.wait(joiningWait(joining))
        }
        guard cluster.annotation(Annotation.revision) == context.target.name else {
            if let wait = RolloutGates(context: context, hosts: context.hosts).content { return decision.wait(wait) }
            if let wait = context.missingContent { return decision.wait(wait) }
            return apply(layersOf: context.target.name, to: cluster, &decision)
        }
        var layers = LayerRollout(of: context.update, to: context.target, context.scope, now: context.now)
        let result = layers.judge()
        status.record(layers.status)
        switch result {
        case .complete: break
        case .waiting(let wait):
            decision.requeue(after: LayerRollout.interval)
            return decision.wait(wait)
        case .failed(let message, let pod, let mayRevert):
            let previous =
                mayRevert && context.scope.updatePolicy.revertsLayers ? context.scope.edgeCluster?.currentRevision : nil
            return status.haltForLayers(message, pod, revertingTo: previous, now: context.now)
        }
        if let unready = RolloutGates(context: context, hosts: context.hosts).systemPodBlockingCompletion {
            let recorded = context.update.waits.first { $0.reason == .systemPodNotReady }?.since
            let since = recorded?.notBefore(context.scope.snapshot.watchedSince, now: context.now) ?? context.now
            if context.now - since >= context.scope.updatePolicy.layerTimeout {
                return status.halt(reason: .layerFailed, message: unready.message, now: context.now)
            }
            decision.requeue(after: LayerRollout.interval)
            return decision.wait(context.wait(for: unready, so: "the update is not complete"))
        }
        if var edgeCluster = context.scope.edgeCluster, edgeCluster.currentRevision != context.target.name {
            let before = edgeCluster
            edgeCluster.currentRevision = context.target.name
            return decision.updateStatus(edgeCluster, from: before)
        }
        status.complete(now: context.now)
    }
}
