public import ControlLoop
public import CorbelAPI

/// Reconciles a worker pool's deployment and its only MachineSet: machines are updated in place, so one is enough.
public struct MachineDeploymentReconciler: Reconciler {
    public let name = "machine-deployment"
    public var primary: GroupKind { MachineDeployment.groupKind }

    public init() {}

    public var watches: [WatchedKind] {
        [
            Watching.cluster(of: Cluster.groupKind, .spec, wakes: MachineDeployment.groupKind),
            Watching.cluster(of: MachineSet.groupKind, .spec, wakes: MachineDeployment.groupKind),
            Watching.cluster(of: Machine.groupKind, Watching.machineReadiness, wakes: MachineDeployment.groupKind),
        ]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard
            let deployment: MachineDeployment = snapshot.get(
                MachineDeployment.self, namespace: key.namespace, name: key.name), !deployment.isDeleting
        else { return .done }
        let scope = ClusterScope(snapshot, of: deployment)
        guard !scope.isPaused(deployment), !deployment.isPaused else { return .done }
        var decision = Decision()
        ensureSet(deployment, scope.find(deployment.name), &decision)
        var status = deployment
        let machines = scope.workers(ofPool: deployment.label(WellKnown.poolName))
        status.replicaStatus.setCounts(of: machines)
        let labels = deployment.labels.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }
        status.replicaStatus.selector = labels.joined(separator: ",")
        status.replicaStatus.phase = phase(of: deployment, machines)
        status.observedGeneration = deployment.generation
        let isAvailable = machines.filter { $0.isTrue(.available) }.count >= deployment.activeReplicas
        status.set(
            Condition(.available, .init(isAvailable), reason: isAvailable ? .available : .notAvailable), now: now)
        decision.updateStatus(status, from: deployment)
        return decision.outcome
    }

    private func phase(of deployment: MachineDeployment, _ machines: [Machine]) -> ReplicaStatus.Phase {
        if machines.count < deployment.activeReplicas { return .scalingUp }
        return machines.count > deployment.activeReplicas ? .scalingDown : .running
    }

    private func ensureSet(_ deployment: MachineDeployment, _ present: MachineSet?, _ decision: inout Decision) {
        var set = present ?? MachineSet(namespace: deployment.namespace, name: deployment.name)
        set.labels = set.labels.merging(deployment.labels) { $1 }
        set.clusterName = deployment.clusterName
        set.selector = deployment.selector
        set.template = deployment.template
        // A refused count never reaches the MachineSet.
        set.replicas = deployment.activeReplicas
        guard let present else {
            set.setController(deployment)
            set.finalizers = [MachineSetReconciler.finalizer]
            return decision.create(set)
        }
        if !present.isDeleting { decision.update(set, from: present) }
    }
}

extension MachineDeployment {
    /// The number of machines to run: the requested one, unless that is refused.
    fileprivate var activeReplicas: Int { PoolScale.activeReplicas(of: self) ?? self.replicas }
}
