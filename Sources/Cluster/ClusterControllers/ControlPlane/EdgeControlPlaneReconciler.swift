public import ControlLoop
public import CorbelAPI

/// Reconciles an EdgeControlPlane: the first host initialises the cluster, the others join one at a time, and no host
/// leaves while etcd's quorum depends on it.
public struct EdgeControlPlaneReconciler: Reconciler {
    public let name = "edge-control-plane"
    public var primary: GroupKind { EdgeControlPlane.groupKind }
    public var predicate: ChangePredicate { .spec }

    private let term: LeadershipTerm

    public init(term: LeadershipTerm) { self.term = term }

    public var watches: [WatchedKind] {
        let own = [
            Cluster.groupKind, EdgeCluster.groupKind, ClusterRevision.groupKind,
        ].map { Watching.cluster(of: $0, wakes: EdgeControlPlane.groupKind) }
        let read = [
            Watching.updatePhase(wakes: EdgeControlPlane.groupKind),
            Watching.cluster(of: HostMachine.self, wakes: EdgeControlPlane.groupKind) { host -> [JSONValue?] in
                // The progress of a task matters only while the host is joining or renewing its certificates.
                [
                    host.datastore?.json, host.running?.json, host.certificates?.json,
                    host.disruption(of: host.name)?.json,
                    host.hasJoined && !host.hasCertificateRenewalTask ? nil : host.json,
                ]
            },
        ]
        return own + read + [
            Watching.cluster(of: Machine.groupKind, Watching.machineReadiness, wakes: EdgeControlPlane.groupKind),
            Watching.everything(of: Node.groupKind, Watching.nodeReadiness, wakes: EdgeControlPlane.groupKind),
        ]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard
            let controlPlane: EdgeControlPlane = snapshot.get(
                EdgeControlPlane.self, namespace: key.namespace, name: key.name)
        else { return .done }
        let scope = ClusterScope(snapshot, of: controlPlane)
        guard !scope.isPaused(controlPlane) else { return .done }
        var decision = Decision()
        if controlPlane.isDeleting {
            delete(controlPlane, scope, &decision)
            return decision.outcome
        }
        if let pool = scope.controlPlanePool, let revision = scope.revision {
            let creation = MachineCreation(scope: scope, pool: pool, revision: revision)
            let step = ControlPlanePlan(scope, controlPlane, pool, now: now).next
            perform(step, controlPlane, creation, now, &decision)
            let requested: Machine? = if case .requestRemoval(let machine) = step { machine } else { nil }
            scope.requestRemoval(of: requested, among: scope.machines.filter(\.isControlPlane), &decision)
            PoolMembership(pool, owner: controlPlane, in: scope)
                .removeResolvedReplacements(from: controlPlane, &decision)
        }
        let renewal = CertificateRenewal(scope, term, now)
        renewal.advance(&decision)
        var status = controlPlane
        ControlPlaneStatus(scope).write(into: &status, waits: decision.waits, now: now)
        if let condition = renewal.condition { status.set(condition, now: now) }
        decision.updateStatus(status, from: controlPlane)
        return decision.outcome
    }

    private func perform(
        _ step: ControlPlanePlan.Step, _ controlPlane: EdgeControlPlane, _ creation: MachineCreation, _ now: Timestamp,
        _ decision: inout Decision
    ) {
        switch step {
        case .create(let host, let mode):
            decision.create(creation.machine(for: host, mode: mode, owner: controlPlane))
            decision.recordEvent(
                EventDraft(about: controlPlane, reason: "HostJoining", message: "\(host) joins the control plane"))
        case .replace(let replacement): replacement.decide(for: controlPlane, &decision)
        case .remove(let machine):
            decision.delete(machine)
            decision.recordEvent(
                EventDraft(
                    about: controlPlane, reason: "HostLeaving", message: "\(machine.hostName) leaves the control plane")
            )
        case .admit(let host):
            var admitted = host
            admitted.annotations[Annotation.admitted] = now.rfc3339
            decision.update(admitted, from: host)
        case .wait(let wait, let delay):
            decision.wait(wait)
            if let delay { decision.requeue(after: delay) }
        case .requestRemoval, .none: break
        }
    }

    /// Deletes all Machines at once, because quorum no longer matters.
    private func delete(_ controlPlane: EdgeControlPlane, _ scope: ClusterScope, _ decision: inout Decision) {
        let machines = scope.machines.filter(\.isControlPlane)
        for machine in machines { decision.delete(machine) }
        guard let first = machines.first else {
            return decision.removeFinalizer(EdgeControlPlane.finalizer, from: controlPlane)
        }
        decision.wait(
            Wait(
                .deletingMachines, "control-plane Machines that are being deleted: \(machines.count)",
                on: first.key,
                since: controlPlane.deletionTimestamp, unblockedBy: "their hosts are reset"))
    }
}
