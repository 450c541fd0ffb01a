public import ControlLoop
public import CorbelAPI

/// Reconciles Corbel's control plane: the first host initialises the cluster, the others join one at a time, and no
/// host leaves that etcd's quorum needs.
public struct EdgeControlPlaneReconciler: Reconciler {
    public let name = "edge-control-plane"
    public var primary: GroupKind { EdgeControlPlane.groupKind }
    public var predicate: ChangePredicate { .intent }

    private let term: LeadershipTerm

    public init(term: LeadershipTerm) { self.term = term }

    public var watches: [WatchedKind] {
        let own = [
            Cluster.groupKind, EdgeCluster.groupKind, ClusterRevision.groupKind,
        ].map { Watching.cluster(of: $0, wakes: EdgeControlPlane.groupKind) }
        let read = [
            Watching.progress(ofUpdatesThatWake: EdgeControlPlane.groupKind),
            Watching.cluster(of: HostMachine.self, wakes: EdgeControlPlane.groupKind) { host in
                // The progress of a task matters only while the host is joining or renewing its certificates.
                [
                    host.json["status", "etcd"], host.running?.json, host.json["status", "certificates"],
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
            take(ControlPlanePlan(scope, controlPlane, pool, now: now).next, controlPlane, creation, now, &decision)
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

    private func take(
        _ step: ControlPlanePlan.Step, _ controlPlane: EdgeControlPlane, _ creation: MachineCreation, _ now: Timestamp,
        _ decision: inout Decision
    ) {
        switch step {
        case .create(let host, let mode):
            decision.create(creation.machine(for: host, mode: mode, owner: controlPlane))
            decision.announce(
                EventDraft(about: controlPlane, reason: "HostJoins", message: "\(host) joins the control plane"))
        case .replace(let machine, let spare, let membership):
            HostReplacement(machine: machine, spare: spare, membership: membership).decide(for: controlPlane, &decision)
        case .remove(let machine):
            decision.delete(machine)
            decision.announce(
                EventDraft(
                    about: controlPlane, reason: "HostLeaves", message: "\(machine.hostName) leaves the control plane"))
        case .admit(let host):
            var admitted = host
            admitted.annotations[Annotation.admitted] = now.rfc3339
            decision.update(admitted, from: host)
        case .wait(let wait, let delay):
            decision.wait(wait)
            if let delay { decision.requeue(after: delay) }
        case .none: break
        }
    }

    /// Deletes the whole control plane, with all machines at once, because no quorum has to be kept.
    private func delete(_ controlPlane: EdgeControlPlane, _ scope: ClusterScope, _ decision: inout Decision) {
        let machines = scope.machines.filter(\.isControlPlane)
        for machine in machines { decision.delete(machine) }
        guard let first = machines.first else {
            return decision.removeFinalizer(EdgeControlPlane.finalizer, from: controlPlane)
        }
        decision.wait(
            Wait(
                "DeletingMachines", "machines of the control plane that are being deleted: \(machines.count)",
                on: first.key,
                since: controlPlane.deletionTimestamp, unblockedBy: "their hosts are reset"))
    }
}

/// Replaces a failed host with a spare. The owner of the pool's machines records the spare, so that it survives every
/// restart.
struct HostReplacement {
    let machine: Machine
    let spare: String
    let membership: PoolMembership

    func decide<Owner: Resource>(for owner: Owner, _ decision: inout Decision) {
        var changed = owner
        changed.annotations[Annotation.replacements] = membership.replacing(machine.hostName, with: spare)
        decision.update(changed, from: owner)
        var dead = machine
        dead.annotations[Annotation.hostIsDead] = ""
        decision.update(dead, from: machine)
        decision.announce(
            EventDraft(
                about: owner, .warning, reason: "HostReplaced",
                message: "\(spare) replaces \(machine.hostName), which has failed"))
    }
}
