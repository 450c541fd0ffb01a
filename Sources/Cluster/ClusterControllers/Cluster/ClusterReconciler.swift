public import ControlLoop
public import CorbelAPI

/// Reconciles Cluster API's Cluster: derives status and phase from control plane, infrastructure and machines, and
/// deletes these in order.
///
///     deletion: WaitingForWorkersDeletion, WaitingForControlPlaneDeletion, WaitingForInfrastructureDeletion, gone
public struct ClusterReconciler: Reconciler {
    public let name = "cluster"
    public var primary: GroupKind { Cluster.groupKind }

    public init() {}

    public var watches: [WatchedKind] {
        [HostCluster.groupKind, EdgeControlPlane.groupKind, EdgeCluster.groupKind].map {
            Watching.cluster(of: $0, wakes: Cluster.groupKind)
        }
            + [MachineDeployment.groupKind, MachineSet.groupKind, MachineHealthCheck.groupKind].map {
                Watching.cluster(of: $0, .spec, wakes: Cluster.groupKind)
            } + [Watching.cluster(of: Machine.groupKind, Watching.machineReadiness, wakes: Cluster.groupKind)]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let cluster: Cluster = snapshot.get(Cluster.self, namespace: key.namespace, name: key.name) else {
            return .done
        }
        let scope = ClusterScope(snapshot, namespace: key.namespace, name: key.name)
        var decision = Decision()
        var status = cluster
        let isPaused = scope.isPaused(cluster)
        // The pivot creates the Cluster paused and writes its status in a second request. Do not write in between.
        if isPaused, !cluster.hasStatus { return .done }
        status.set(Condition(.paused, .init(isPaused), reason: isPaused ? .paused : .notPaused), now: now)
        if isPaused {
            // The pivot copies a paused cluster, so only the Paused condition may change.
        } else if cluster.isDeleting {
            delete(cluster, scope, &decision, status: &status, now: now)
        } else {
            ClusterSummary(scope).write(into: &status, now: now)
        }
        decision.updateStatus(status, from: cluster)
        return decision.outcome
    }

    private func delete(
        _ cluster: Cluster, _ scope: ClusterScope, _ decision: inout Decision, status: inout Cluster, now: Timestamp
    ) {
        status.phase = .deleting
        let stages: [(WaitReason, [Unstructured])] = [
            (.waitingForWorkersDeletion, workers(scope)),
            (.waitingForControlPlaneDeletion, scope.controlPlane.map { [Unstructured($0)] } ?? []),
            (.waitingForInfrastructureDeletion, scope.hostCluster.map { [Unstructured($0)] } ?? []),
        ]
        guard let (reason, objects) = stages.first(where: { !$0.1.isEmpty }) else {
            return decision.removeFinalizer(Finalizer.cluster, from: cluster)
        }
        for object in objects { decision.delete(object) }
        let names = objects.map { "\($0.kind) \($0.name)" }.joined(separator: ", ")
        let message = "waiting for the deletion of \(names)"
        status.set(Condition(.deleting, .isTrue, reason: ConditionReason(named: reason), message: message), now: now)
        decision.wait(
            Wait(
                reason, message, on: objects[0].key, since: cluster.deletionTimestamp,
                unblockedBy: "their hosts have been reset and their objects are gone"))
    }

    private func workers(_ scope: ClusterScope) -> [Unstructured] {
        scope.list(MachineHealthCheck.self).map(Unstructured.init)
            + scope.list(MachineDeployment.self).map(Unstructured.init)
            + scope.list(MachineSet.self).map(Unstructured.init)
            + scope.machines.filter { !$0.isControlPlane }.map(Unstructured.init)
    }
}
