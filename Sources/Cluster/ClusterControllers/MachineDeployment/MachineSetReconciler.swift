public import ControlLoop
public import CorbelAPI

/// Reconciles the machines of a worker pool, as ``WorkerPoolPlan`` decides.
public struct MachineSetReconciler: Reconciler {
    public static let finalizer = "machineset.corbel.dev"

    public let name = "machine-set"
    public var primary: GroupKind { MachineSet.groupKind }

    public init() {}

    public var watches: [WatchedKind] {
        let own = [
            Cluster.groupKind, EdgeCluster.groupKind, ClusterRevision.groupKind,
        ].map { Watching.cluster(of: $0, wakes: MachineSet.groupKind) }
        return own + [
            Watching.cluster(of: Machine.groupKind, Watching.machineReadiness, wakes: MachineSet.groupKind),
            Watching.cluster(of: MachineDeployment.groupKind, .spec, wakes: MachineSet.groupKind),
            Watching.updatePhase(wakes: MachineSet.groupKind),
            Watching.cluster(of: HostMachine.self, wakes: MachineSet.groupKind) {
                [$0.hasJoined, $0.canTakeUpdateTask] + $0.disruptions.map(\.isActive)
            },
            Watching.everything(of: Node.groupKind, Watching.nodeReadiness, wakes: MachineSet.groupKind),
        ]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let set: MachineSet = snapshot.get(MachineSet.self, namespace: key.namespace, name: key.name) else {
            return .done
        }
        let scope = ClusterScope(snapshot, of: set)
        guard !scope.isPaused(set) else { return .done }
        let machines = scope.workers(ofPool: set.label(WellKnown.poolName))
        var decision = Decision()
        if set.isDeleting {
            delete(set, machines, scope, now, &decision)
            return decision.outcome
        }
        if let pool = scope.pool(of: set) {
            let membership = PoolMembership(pool, owner: set, in: scope)
            scale(set, to: membership, scope, now, &decision)
            membership.removeResolvedReplacements(from: set, &decision)
        }
        var status = set
        status.replicaStatus.setCounts(of: machines)
        status.observedGeneration = set.generation
        decision.updateStatus(status, from: set)
        return decision.outcome
    }

    /// Deletes all Machines at once if the whole cluster is being deleted, otherwise like any other scale-down.
    private func delete(
        _ set: MachineSet, _ machines: [Machine], _ scope: ClusterScope, _ now: Timestamp, _ decision: inout Decision
    ) {
        guard let first = machines.first else { return decision.removeFinalizer(Self.finalizer, from: set) }
        if scope.cluster?.isDeleting == true {
            for machine in machines { decision.delete(machine) }
        } else {
            scale(set, to: nil, scope, now, &decision)
        }
        decision.wait(
            Wait(
                .deletingMachines, "machines of \(set.name) that are left: \(machines.count)", on: first.key,
                since: set.deletionTimestamp, unblockedBy: "their hosts are reset"))
    }

    private func scale(
        _ set: MachineSet, to membership: PoolMembership?, _ scope: ClusterScope, _ now: Timestamp,
        _ decision: inout Decision
    ) {
        let plan = WorkerPoolPlan(
            pool: set.label(WellKnown.poolName) ?? "", membership: membership, in: scope, now: now)
        var requested: Machine?
        for step in plan.steps {
            switch step {
            case .create(let host):
                guard let pool = membership?.pool, let revision = scope.revision else { continue }
                let creation = MachineCreation(scope: scope, pool: pool, revision: revision)
                decision.create(creation.machine(for: host, mode: .join, owner: set))
            case .replace(let replacement): replacement.decide(for: set, &decision)
            case .requestRemoval(let machine): requested = machine
            case .remove(let machine): decision.delete(machine)
            case .wait(let wait, let delay):
                decision.wait(wait)
                if let delay { decision.requeue(after: delay) }
            }
        }
        scope.requestRemoval(of: requested, among: scope.workers(ofPool: set.label(WellKnown.poolName)), &decision)
    }
}
