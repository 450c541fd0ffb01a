import ControlLoop
import CorbelAPI

/// Deletes a machine in Cluster API's order, one step per reconcile.
///
///     step                              done when                          skipped when
///     DrainingNode                      no evictable pod is left           the cluster is deleted, host dead, no node
///     WaitingForVolumeDetach            no volume is attached              as above
///     WaitingForPreTerminateHook        etcd has removed the member        a worker, the control plane is deleted
///     WaitingForInfrastructureDeletion  the host is reset or handed back, its object gone
///     WaitingForBootstrapDeletion       the HostConfig is gone
///     DeletingNode                      the Node is gone
///     DeletionCompleted                 the finalizer is removed
///
/// A dead host that comes back before its object is gone is drained after all.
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
        let step =
            drain(&decision) ?? detach(&decision) ?? leaveEtcd(&decision) ?? deleteHost(&decision)
            ?? deleteNode(&decision)
        guard let step else { return decision.removeFinalizer(Machine.finalizer, from: machine) }
        var status = machine
        status.json["status", "phase"] = "Deleting"
        status.set(Condition("Deleting", .isTrue, reason: step.reason, message: step.message), now: now)
        status.set(view.nodeCondition, now: now)
        if let limit = step.limit, status.json["status", "deletion", limit.start] == nil {
            status.json["status", "deletion", limit.start] = .string(now.rfc3339)
        }
        if let memberID = step.removedMember {
            status.json["status", "deletion", "removedEtcdMember"] = .string(memberID)
        }
        decision.updateStatus(status, from: machine)
    }

    private struct Step {
        var reason: String
        var message: String
        var limit: TimeLimit?
        /// The ID of the etcd member, set in the step that learns of its removal.
        var removedMember: String?
    }

    /// The time limit of a step (Cluster API): the field in `spec.deletion` that sets it, and the one in
    /// `status.deletion` with the time at which the step began.
    private struct TimeLimit {
        static let drain = TimeLimit(field: "nodeDrainTimeoutSeconds", start: "nodeDrainStartTime")
        static let detachment = TimeLimit(
            field: "nodeVolumeDetachTimeoutSeconds", start: "waitForNodeVolumeDetachStartTime")

        let field: String
        let start: String
    }

    /// Whether the whole cluster is being deleted, so that nothing in it needs protection.
    private var isClusterDeleting: Bool { scope.cluster?.isDeleting ?? true }

    /// Whether the host was given up, or has been silent for longer than a health check allows.
    private var hostIsDead: Bool {
        machine.hostIsDead || silentSince.map { now - $0 >= HealthThresholds.unreachableAfter } ?? false
    }

    /// The time since which the host has been silent: its node, or if there is no ready node, its agent, which was
    /// told to reset the host and has not finished.
    private var silentSince: Timestamp? {
        if view.node?.condition("Ready")?.status == .unknown { return view.readinessSince(now: now) }
        guard view.node?.isReady != true, let host = view.hostMachine, host.task?.type == .reset else { return nil }
        return host.deletionTimestamp?.orNoticed(at: machine.condition("Deleting")?.lastTransitionTime, now: now)
            .orNoticed(at: scope.snapshot.watchedSince, now: now)
    }

    private func drain(_ decision: inout Decision) -> Step? {
        guard !isClusterDeleting, let node = view.node, !hasExceeded(.drain) else { return nil }
        guard node.isReady || !hostIsDead else {
            // If it comes back, it must not get any pods.
            if !node.isUnschedulable { cordon(node, author: machine.name, &decision) }
            return nil
        }
        func step(_ message: String) -> Step { Step(reason: "DrainingNode", message: message, limit: .drain) }
        let drain = NodeDrain(of: node, in: scope.snapshot, author: machine.name, since: start(of: .drain))
        switch drain.advance(&decision) {
        case .cordoning: return step("the node \(node.name) is being cordoned")
        case .drained: return nil
        case .draining(let waits):
            decision.wait(waits)
            decision.requeue(after: .seconds(20))
            return step(waits.map(\.message).joined(separator: "; "))
        }
    }

    private func start(of limit: TimeLimit) -> Timestamp? {
        machine.json["status", "deletion", limit.start]?.stringValue.flatMap(Timestamp.init(rfc3339:))
    }

    /// Whether a step has taken longer than it may. The pods or volumes that are left are then given up.
    private func hasExceeded(_ limit: TimeLimit) -> Bool {
        let seconds = machine.spec["deletion", limit.field]?.intValue ?? 0
        guard seconds > 0, let start = start(of: limit)?.orNoticed(at: scope.snapshot.watchedSince, now: now) else {
            return false
        }
        return now - start >= .seconds(seconds)
    }

    private func detach(_ decision: inout Decision) -> Step? {
        guard !isClusterDeleting, !hostIsDead, let node = view.node, node.isReady, !hasExceeded(.detachment) else {
            return nil
        }
        let count = (node.json["status", "volumesAttached"]?.arrayValue ?? []).count - claimsInUse(on: node)
        guard count > 0 else { return nil }
        let message = "volumes that are still attached to the node \(node.name): \(count)"
        decision.requeue(after: .seconds(20))
        decision.wait(
            Wait(
                "VolumesAttached", message, on: node.key, since: machine.deletionTimestamp,
                unblockedBy: "the storage driver detaches them, or the time is over that the Machine allows for it "
                    + "in spec.deletion.\(TimeLimit.detachment.field)"))
        return Step(reason: "WaitingForVolumeDetach", message: message, limit: .detachment)
    }

    /// Returns how many volumes the pods on the node use. The drain has left only pods that stay, such as those of
    /// DaemonSets, and their volumes stay attached.
    private func claimsInUse(on node: Node) -> Int {
        let pods = scope.snapshot.list(Pod.self).filter { $0.nodeName == node.name && !$0.isFinished }
        return Set(pods.flatMap(\.volumeClaims)).count
    }

    private func leaveEtcd(_ decision: inout Decision) -> Step? {
        guard let host = view.hostMachine,
            let member = scope.remainingMember(of: machine, hostIsDead: hostIsDead)
        else { return nil }
        let removal = EtcdRemoval(of: member, from: host, scope: scope, term: term, now: now)
        switch removal.advance(&decision) {
        case .done:
            return Step(
                reason: "WaitingForPreTerminateHook", message: "etcd has removed the member", removedMember: member.id)
        case .waiting(let wait):
            decision.wait(wait)
            return Step(reason: "WaitingForPreTerminateHook", message: wait.message)
        }
    }

    private func deleteHost(_ decision: inout Decision) -> Step? {
        if let host = view.hostMachine {
            if hostIsDead, !machine.hostIsDead { markDead(&decision) }
            decision.delete(host)
            // Only the passage of time shows that the host is gone.
            if !hostIsDead, let rest = silentSince?.nextCheck(of: HealthThresholds.unreachableAfter, now: now) {
                decision.requeue(after: rest)
            }
            decision.wait(
                Wait(
                    "HostResetting", "the host \(view.host) is being reset", on: host.key,
                    since: host.deletionTimestamp,
                    unblockedBy:
                        "the agent of \(view.host) finishes its task Reset; a silent host is handed back to the "
                        + "hub after \(HealthThresholds.unreachableAfter)"))
            return Step(reason: "WaitingForInfrastructureDeletion", message: "the host \(view.host) is being reset")
        }
        guard let config: HostConfig = scope.find(machine.name) else { return nil }
        decision.delete(config)
        return Step(reason: "WaitingForBootstrapDeletion", message: "the HostConfig is being deleted")
    }

    private func markDead(_ decision: inout Decision) {
        var dead = machine
        dead.annotations[Annotation.hostIsDead] = ""
        decision.update(dead, from: machine)
    }

    private func deleteNode(_ decision: inout Decision) -> Step? {
        guard !isClusterDeleting, let node = view.node else { return nil }
        decision.delete(node)
        return Step(reason: "DeletingNode", message: "the node \(node.name) is being deleted")
    }
}
