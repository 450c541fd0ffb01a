public import ControlLoop
public import CorbelAPI
import Revisions

/// Carries out an approved update, in the plane that runs the cluster.
///
///     phase             event                                        next
///     PendingApproval   approved for exactly its revision            Progressing, once a maintenance window opens
///     PendingApproval   the intent changes                           Superseded (by the hub)
///     Progressing       every host done, every layer ready           Completed
///     Progressing       a host reverted or failed, a drain too long  Halted
///     Progressing       a host cannot go to that Kubernetes version  Halted, before any host is touched
///     Progressing       spec.paused                                  Paused: hosts under way finish, none begins
///     Progressing       a restored hub lacks the approval         Paused, likewise
///     Progressing       the maintenance window closes                Paused, likewise
///     Progressing       no host can go on before an absent one       Paused
///     Progressing       only a host is left that does not join       Paused
///     Paused            the reason for it ends                       Progressing
///     Halted            a user allows another attempt                Progressing, attempt + 1
///     any but final     a later update has begun                     Superseded
///     any but final     spec.aborted, hosts under way have finished  Aborted
public struct ClusterUpdateReconciler: Reconciler {
    public let name = "cluster-update"
    public var primary: GroupKind { ClusterUpdate.groupKind }
    /// The progress of hosts is read from the hosts themselves.
    public var predicate: ChangePredicate { .ignoring(status: ["hosts", "waits"]) }

    private let term: LeadershipTerm

    public init(term: LeadershipTerm) { self.term = term }

    public var watches: [WatchedKind] {
        let own = [
            EdgeCluster.groupKind, Cluster.groupKind, ClusterRevision.groupKind, HostMachine.groupKind,
            EtcdSnapshot.groupKind, ConfigMap.groupKind,
        ].map { Watching.cluster(of: $0, wakes: ClusterUpdate.groupKind) }
        let read = [
            Watching.cluster(of: Machine.groupKind, .intent, wakes: ClusterUpdate.groupKind),
            // An update may wait for another one, or make way for it.
            Watching.cluster(of: ClusterUpdate.self, wakes: ClusterUpdate.groupKind) { $0.phase },
        ]
        let active = LayerPlan.observedKinds + [Node.groupKind, Pod.groupKind, PodDisruptionBudget.groupKind]
        return own + read
            + active.map { kind in
                WatchedKind(kind) { _, snapshot in snapshot.list(ClusterUpdate.self).filter(\.isUnderWay).map(\.key) }
            }
    }

    /// Returns the objects that the `readyToProceed` probes of the running layers check, while an update may be under
    /// way.
    ///
    /// No reconciler watches their kinds: only profiles name them, and some are not served before a layer is installed.
    /// So whoever runs this reconciler has to read them again and again.
    @Sendable
    public static func probedObjects(in snapshot: Snapshot) -> Set<ObjectKey> {
        guard snapshot.list(ClusterUpdate.self).contains(where: \.mayBeUnderWay) else { return [] }
        let running = snapshot.list(Cluster.self).compactMap {
            ClusterScope(snapshot, namespace: $0.namespace, name: $0.name).revision
        }
        return Set(running.flatMap(\.layers).flatMap(\.readyToProceed).map(\.key))
    }

    /// ``LayerPlan`` reads which writes of the layers were refused.
    public func objectsToWake(forWaitsAt key: ObjectKey, in snapshot: Snapshot) -> [ObjectKey] {
        guard key.kind == Cluster.groupKind, snapshot.waits.hasRefusals else { return [] }
        return snapshot.list(ClusterUpdate.self, namespace: key.namespace).filter(\.isUnderWay).map(\.key)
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
            decision.updateStatus(UpdateStatus.forgettingLeavers(update, members: members, now: now), from: update)
            return decision.outcome
        }
        var status = UpdateStatus(update)
        if let target: ClusterRevision = scope.find(update.toRevision) {
            let context = RolloutContext(update: update, scope: scope, target: target, term: term, now: now)
            let rollout = Rollout(context)
            advance(rollout, context, cluster, &status, &decision)
            status.note(rollout.hosts, watchedSince: scope.snapshot.watchedSince, now: now)
        } else {
            decision.wait(
                Wait(
                    "RevisionMissing", "the revision \(update.toRevision) is not in this plane", on: update.key,
                    unblockedBy: "the ClusterRevision arrives"))
        }
        let written = status.written(waits: decision.waits, author: name, now: now)
        decision.updateStatus(written, from: update)
        if let event = UpdateEvents.event(from: update, to: written) { decision.announce(event) }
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
            "PendingApproval", "the update to \(update.toRevision) requires approval", on: update.key,
            unblockedBy: "exactly this revision is approved with "
                + "`corbel approve \(update.name) -n \(update.namespace)`")
        guard update.isApproved || update.isUnderWay else { return decision.wait(approval) }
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
                    "Paused", "the rollout is paused", on: update.key,
                    unblockedBy: "it is resumed with `corbel rollout resume \(update.name) -n \(update.namespace)`"))
        }
        if let refusal = rollout.refusal {
            status.halt(reason: "KubernetesRefused", message: refusal, now: context.now)
            return decision.wait(haltWait(rollout, update, refusal))
        }
        if let window = rollout.closedWindow { return waitOutside(window, rollout, context, &status, &decision) }
        status.begin(now: context.now)
        if let wait = UpdateEtcdSnapshot(context: context, hosts: rollout.hosts).ensure(&decision) {
            return decision.wait(wait)
        }
        rollout.prepare(&decision)
        if case .halted(let reason, let message) = rollout.proceed(&decision) {
            status.halt(reason: reason, message: message, now: context.now)
        }
        if rollout.isComplete { complete(context, cluster, &status, &decision) }
        // Hosts have to be able to join and leave meanwhile, and perhaps one has to replace the absent one.
        if decision.isEmpty, rollout.awaitsAbsentHosts { status.pause(now: context.now) }
        // Only the passage of time shows that a silent host is dead.
        for rest in rollout.hosts.compactMap(\.patience) where rest > .zero { decision.requeue(after: rest) }
    }

    /// Lets hosts that are down finish, and the others prepare. A host that is being drained serves again, since it
    /// would go down outside the window.
    private func waitOutside(
        _ window: AwaitedWindow, _ rollout: Rollout, _ context: RolloutContext, _ status: inout UpdateStatus,
        _ decision: inout Decision
    ) {
        let update = context.update
        rollout.withdraw(tasks: false, &decision)
        rollout.prepare(&decision)
        // A host that is not back yet may still halt the update.
        if !rollout.keepsHostsAway { status.awaitWindow(window.text, now: context.now) }
        // The clock may be corrected before the window opens.
        decision.requeue(after: min(window.opensAt - context.now, .seconds(60)))
        decision.wait(
            Wait(
                ClusterUpdate.outsideWindow, window.text, on: update.key,
                unblockedBy: "the window opens, or the update is allowed to continue before with "
                    + "`corbel approve \(update.name) -n \(update.namespace) --outside-windows`"))
    }

    /// Returns the wait for another update: one runs at a time, and a halted one makes way for the next.
    private func blocker(of update: ClusterUpdate, _ scope: ClusterScope) -> Wait? {
        let others = scope.snapshot.list(ClusterUpdate.self, namespace: scope.namespace).filter {
            $0.clusterName == scope.name && $0.name != update.name && $0.isUnderWay && $0.phase != .halted
        }
        return others.first.map {
            Wait(
                "UpdateUnderWay", "the update \($0.name) is \($0.phase.rawValue)", on: $0.key,
                unblockedBy: "it completes, halts or is aborted")
        }
    }

    private func abort(
        _ rollout: Rollout, _ update: ClusterUpdate, _ status: inout UpdateStatus, _ decision: inout Decision,
        _ now: Timestamp
    ) {
        rollout.finish(&decision)
        rollout.withdraw(tasks: true, &decision)
        // While this update has not begun, earlier tasks belong to the one in progress.
        let awaitsEarlierTasks = update.isUnderWay && rollout.hosts.contains(where: \.finishesEarlierTask)
        guard decision.isEmpty, !rollout.keepsHostsAway, !awaitsEarlierTasks else {
            return decision.wait(
                Wait(
                    "Aborting", "hosts that are being updated finish or roll back first", on: update.key,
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
        let detail = [task?.reason, task?.message].compactMap { $0 }.filter { !$0.isEmpty }.joined(separator: ": ")
        let message =
            task?.phase == .done
            ? "\(failed.host) runs its previous system again, since the new one stopped starting after its update"
            : "\(failed.host) \(what); the cause lies with \(cause): \(detail)"
        status.halt(reason: task?.phase == .reverted ? "HostReverted" : "HostFailed", message: message, now: now)
        decision.wait(haltWait(rollout, update, message))
    }

    private func haltWait(_ rollout: Rollout, _ update: ClusterUpdate, _ message: String) -> Wait {
        Wait("Halted", message, on: update.key, unblockedBy: rollout.remedy)
    }

    /// Whether a later update has begun. Usually this one has halted before. If a user has let it continue at the same
    /// moment, the two would replace each other's tasks; if aborted, it would wait for the other one's hosts.
    private func hasSuccessor(_ context: RolloutContext) -> Bool {
        context.scope.updates.contains { other in
            guard other.isUnderWay, other.phase != .halted else { return false }
            let target: ClusterRevision? = context.scope.find(other.toRevision)
            return target.map(context.target.precedes) ?? false
        }
    }

    /// Keeps a halted rollout sound: withdraws what has not begun.
    private func stayHalted(
        _ rollout: Rollout, _ context: RolloutContext, _ status: inout UpdateStatus, _ decision: inout Decision
    ) {
        let update = context.update
        if update.annotation(Annotation.retry).flatMap({ Int($0) }) == context.attempt + 1 {
            return status.retry(attempt: context.attempt + 1, now: context.now)
        }
        rollout.withdraw(tasks: false, &decision)
        decision.wait(haltWait(rollout, update, update.condition("Halted")?.message ?? "the rollout has halted"))
    }

    private func joiningWait(_ machine: HostMachine, _ context: RolloutContext) -> Wait {
        Wait(
            "HostJoining",
            "\(machine.hostName) is joining the cluster with the previous revision, and is updated afterwards",
            on: machine.key, since: machine.currentTaskStatus?.since,
            unblockedBy: "the host \(machine.hostName) joins the cluster, or is removed from its pool")
    }

    /// Completes the update once all hosts are done: the layers follow, then the revision becomes the current one.
    private func complete(
        _ context: RolloutContext, _ cluster: Cluster, _ status: inout UpdateStatus, _ decision: inout Decision
    ) {
        if let joining = context.joiningHost {
            // One that is gone may not come back for weeks, and others have to be able to join meanwhile.
            let rest = context.timeToJoin(joining)
            if let rest { decision.requeue(after: rest) } else { status.pause(now: context.now) }
            return decision.wait(joiningWait(joining, context))
        }
        guard cluster.annotation(Annotation.revision) == context.target.name else {
            var changed = cluster
            changed.annotations[Annotation.revision] = context.target.name
            return decision.update(changed, from: cluster)
        }
        let layers = LayerPlan(context.scope, context.target, now: context.now)
        if let wait = layers.waits.first { return decision.wait(wait) }
        if var edgeCluster = context.scope.edgeCluster, edgeCluster.currentRevision != context.target.name {
            let before = edgeCluster
            edgeCluster.currentRevision = context.target.name
            return decision.updateStatus(edgeCluster, from: before)
        }
        status.complete(now: context.now)
    }
}
