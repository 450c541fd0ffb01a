import ControlLoop
import CorbelAPI

/// Deletes a machine in Cluster API's order, one step per reconcile.
///
///     step                              done when                          skipped when
///     WaitingForPreDrainHook            the layers' Jobs have succeeded    the cluster is deleted, host dead, no node
///     DrainingNode                      its request is granted             as above
///     WaitingForVolumeDetach            no volume is attached              as above
///     WaitingForPreTerminateHook        etcd has removed the member        a worker, the control plane is deleted
///     WaitingForInfrastructureDeletion  the HostMachine is gone
///     WaitingForBootstrapDeletion       the HostConfig is gone
///     WaitingForInfrastructureDeletion  the instance is gone               no provider, the cluster is deleted
///     DeletingNode                      the Node is gone
///     DeletionCompleted                 the finalizer is removed
///
/// A dead host that returns before its HostMachine is gone is still drained.
struct MachineDeletion {
    private let machine: Machine
    private let scope: ClusterScope
    private let term: LeadershipTerm
    private let now: Timestamp
    private let view: MachineView

    init(_ machine: Machine, _ scope: ClusterScope, _ term: LeadershipTerm, _ now: Timestamp) {
        self.machine = machine
        self.scope = scope
        self.term = term
        self.now = now
        view = MachineView(machine, in: scope)
    }

    func advance(_ decision: inout Decision) {
        guard machine.finalizers.contains(Machine.finalizer) else { return }
        let leaving = runHooks(&decision) ?? drain(&decision) ?? detach(&decision) ?? leaveDatastore(&decision)
        let step = leaving ?? deleteHost(&decision) ?? awaitInstance() ?? deleteNode(&decision)
        guard let step else {
            recordRemoval(&decision)
            return decision.removeFinalizer(Machine.finalizer, from: machine)
        }
        var status = machine
        status.phase = .deleting
        status.set(Condition(.deleting, .isTrue, reason: step.reason, message: step.message), now: now)
        status.set(view.nodeCondition, now: now)
        if let limit = step.limit, start(of: limit) == nil { limit.start.set(now, in: &status.deletion.json) }
        decision.updateStatus(status, from: machine)
    }

    /// Records that the host has left, for the layers' probes and hooks.
    private func recordRemoval(_ decision: inout Decision) {
        guard let cluster = scope.cluster, !cluster.isDeleting else { return }
        var changed = cluster
        if !ProbeGate(scope).isEmpty { changed.annotations[Annotation.lastRemoval] = "\(view.host) \(now.rfc3339)" }
        if !scope.removalHooks.isEmpty { changed.removedHosts[view.host] = machine.uid }
        decision.update(changed, from: cluster)
    }

    private struct Step {
        var reason: ConditionReason
        var message: String
        var limit: TimeLimit?
    }

    /// The time limit of a step: the fields with its length and with the step's start time.
    private struct TimeLimit {
        static let drain = TimeLimit(
            seconds: Machine.fields.nodeDrainTimeoutSeconds, start: Machine.Deletion.fields.drainStartTime)
        static let detachment = TimeLimit(
            seconds: Machine.fields.volumeDetachTimeoutSeconds, start: Machine.Deletion.fields.volumeDetachStartTime)

        let seconds: Field<Int>
        let start: Field<Timestamp?>
    }

    /// Whether the whole cluster is being deleted, so that nothing in it needs protection.
    private var isClusterDeleting: Bool { scope.cluster?.isDeleting ?? true }

    /// Whether the host is marked as dead, is revoked and has no Node, or has been unreachable for `gracePeriod`.
    private var hostIsDead: Bool {
        if view.isRevoked, view.hasJoined, view.node == nil { return true }
        return machine.hostIsDead || unreachableSince.map { now - $0 >= gracePeriod } ?? false
    }

    /// A reset ends with a reboot, and the firmware of a server may take many minutes.
    private var gracePeriod: Duration {
        let status = view.hostMachine?.taskStatus
        return status?.type == .reset && status?.phase == .rebooting ? .seconds(900) : HealthThresholds.unreachableAfter
    }

    /// When the Node became unreachable or, without a ready Node, when the host got the Reset task that it has not
    /// finished.
    private var unreachableSince: Timestamp? {
        if view.node?.isUnreachable == true { return view.readinessSince(now: now) }
        guard view.node?.isReady != true, let host = view.hostMachine, host.task?.type == .reset else { return nil }
        return host.deletionTimestamp?.notBefore(machine.condition(.deleting)?.lastTransitionTime, now: now)
            .notBefore(scope.snapshot.watchedSince, now: now)
    }

    /// Lets storage move its data away while the host's pods still run.
    private func runHooks(_ decision: inout Decision) -> Step? {
        guard !isClusterDeleting, scope.awaitsRemovalHooks(machine) else { return nil }
        let skip =
            "it is skipped with `kubectl annotate machine \(machine.name) -n \(machine.namespace) "
            + "\(Annotation.removalHooksDone)=true` at the site"
        if view.hasJoined, let node = view.node, node.isReady || !hostIsDead,
            let wait = HostRemoval(host: view.host, machine: machine.uid, scope: scope)
                .run(.before, skip: skip, &decision)
        {
            decision.wait(wait)
            return Step(reason: .waitingForPreDrainHook, message: wait.message)
        }
        annotate(Annotation.removalHooksDone, "true", &decision)
        return Step(reason: .waitingForPreDrainHook, message: "no hook is left to run")
    }

    private func drain(_ decision: inout Decision) -> Step? {
        guard !isClusterDeleting, let node = view.node, !hasExceeded(.drain) else { return nil }
        guard node.isReady || !hostIsDead else {
            // If it comes back, it must not get any pods.
            if !node.isUnschedulable { cordon(node, author: machine.name, &decision) }
            return nil
        }
        guard let host = view.hostMachine else { return nil }
        let request = DisruptionRequest(removing: machine)
        let (isGranted, waits) = HostDisruption(request, on: host, in: scope, now: now).preview
        if isGranted { return nil }
        decision.wait(waits)
        decision.requeue(after: .seconds(20))
        let blockers = waits.isEmpty ? ["the node \(node.name) is being cordoned"] : waits.map(\.message)
        return Step(reason: .drainingNode, message: blockers.joined(separator: "; "), limit: .drain)
    }

    private func start(of limit: TimeLimit) -> Timestamp? { limit.start.value(in: machine.deletion.json) }

    /// Whether a step has timed out, so that the deletion continues despite the remaining pods or volumes.
    private func hasExceeded(_ limit: TimeLimit) -> Bool {
        let seconds = limit.seconds.value(in: machine.json)
        guard seconds > 0, let start = start(of: limit)?.notBefore(scope.snapshot.watchedSince, now: now) else {
            return false
        }
        return now - start >= .seconds(seconds)
    }

    private func detach(_ decision: inout Decision) -> Step? {
        guard !isClusterDeleting, !hostIsDead, let node = view.node, node.isReady, !hasExceeded(.detachment) else {
            return nil
        }
        let drain = NodeDrain(of: node, in: scope.snapshot, author: machine.name, since: machine.deletionTimestamp)
        let limit = "the Machine's spec.deletion.\(TimeLimit.detachment.seconds.key)"
        guard let wait = drain.waitForVolumes(limitedBy: limit) else { return nil }
        decision.requeue(after: .seconds(20))
        decision.wait(wait)
        return Step(reason: .waitingForVolumeDetach, message: wait.message, limit: .detachment)
    }

    private func leaveDatastore(_ decision: inout Decision) -> Step? {
        guard let host = view.hostMachine,
            let member = scope.remainingMember(of: machine, hostIsDead: hostIsDead)
        else { return nil }
        let removal = DatastoreMemberRemoval(of: member, from: host, scope: scope, term: term, now: now)
        switch removal.advance(&decision) {
        case .done:
            annotate(Annotation.removedDatastoreMember, member.id, &decision)
            return Step(reason: .waitingForPreTerminateHook, message: "etcd has removed the member")
        case .waiting(let wait):
            decision.wait(wait)
            return Step(reason: .waitingForPreTerminateHook, message: wait.message)
        }
    }

    private func deleteHost(_ decision: inout Decision) -> Step? {
        if let host = view.hostMachine {
            if hostIsDead, !machine.hostIsDead { annotate(Annotation.hostIsDead, "", &decision) }
            decision.delete(host)
            // No event marks the moment from which the host counts as dead.
            if !hostIsDead, let delay = unreachableSince?.nextCheck(of: gracePeriod, now: now) {
                decision.requeue(after: delay)
            }
            decision.wait(
                Wait(
                    .hostResetting, "\(view.host) is being reset", on: host.key,
                    since: host.deletionTimestamp,
                    unblockedBy:
                        "the agent of \(view.host) finishes its task Reset; if it is unreachable for "
                        + "\(gracePeriod.goNotation), the hub resets it later"))
            return Step(reason: .waitingForInfrastructureDeletion, message: "\(view.host) is being reset")
        }
        guard let config: HostConfig = scope.find(machine.name) else { return nil }
        decision.delete(config)
        return Step(reason: .waitingForBootstrapDeletion, message: "the HostConfig is being deleted")
    }

    /// The host's name is retired, and a successor created, only once the instance is gone. The hub deletes the
    /// instances of a deleted cluster.
    private func awaitInstance() -> Step? {
        guard !isClusterDeleting, let state = machine.instanceState, state != .deleted else { return nil }
        return Step(reason: .waitingForInfrastructureDeletion, message: "the provider is deleting \(view.host)")
    }

    private func annotate(_ key: String, _ value: String, _ decision: inout Decision) {
        var annotated = machine
        annotated.annotations[key] = value
        decision.update(annotated, from: machine)
    }

    private func deleteNode(_ decision: inout Decision) -> Step? {
        guard !isClusterDeleting, let node = view.node else { return nil }
        decision.delete(node)
        return Step(reason: .deletingNode, message: "the node \(node.name) is being deleted")
    }
}
