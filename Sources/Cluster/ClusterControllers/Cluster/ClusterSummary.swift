import ControlLoop
import CorbelAPI

/// The part of a Cluster's status that summarises the objects below it.
struct ClusterSummary {
    private let scope: ClusterScope

    init(_ scope: ClusterScope) { self.scope = scope }

    func write(into cluster: inout Cluster, now: Timestamp) {
        let controlPlane = scope.controlPlane
        // Cluster API's contract requires that `initialization` fields never revert to false.
        cluster.infrastructureProvisioned =
            cluster.infrastructureProvisioned || scope.hostCluster?.isProvisioned == true
        cluster.controlPlaneInitialized = cluster.controlPlaneInitialized || controlPlane?.isInitialized == true
        cluster.phase = phase(of: cluster)
        cluster.controlPlaneCounts = counts(
            of: scope.machines.filter(\.isControlPlane), desired: controlPlane?.replicas)
        let workers = scope.list(MachineDeployment.self).reduce(0) { $0 + $1.replicas }
        cluster.workerCounts = counts(of: scope.machines.filter { !$0.isControlPlane }, desired: workers)
        cluster.observedGeneration = cluster.generation
        mirror(.ready, of: scope.hostCluster.map(Unstructured.init), as: .infrastructureReady, in: &cluster, now)
        mirror(.available, of: controlPlane.map(Unstructured.init), as: .controlPlaneAvailable, in: &cluster, now)
        let isAvailable = cluster.isTrue(.infrastructureReady) && cluster.isTrue(.controlPlaneAvailable)
        let unavailable = [ConditionType.infrastructureReady, .controlPlaneAvailable].filter { !cluster.isTrue($0) }
        cluster.set(
            Condition(
                .available, .init(isAvailable), reason: isAvailable ? .available : .notAvailable,
                message: unavailable.map { "\($0) is not true" }.joined(separator: "; ")), now: now)
    }

    private func phase(of cluster: Cluster) -> Cluster.Phase {
        if cluster.infrastructureProvisioned && cluster.controlPlaneInitialized { return .provisioned }
        return scope.controlPlane == nil && scope.hostCluster == nil ? .pending : .provisioning
    }

    private func counts(of machines: [Machine], desired: Int?) -> Cluster.Counts {
        // Both views declare the same count fields.
        var counts = Cluster.Counts(json: ReplicaStatus { $0.setCounts(of: machines) }.json)
        counts.desiredReplicas = desired ?? 0
        return counts
    }

    private func mirror(
        _ type: ConditionType, of object: Unstructured?, as name: ConditionType, in cluster: inout Cluster,
        _ now: Timestamp
    ) {
        let source = object?.condition(type)
        cluster.set(
            Condition(
                name, source?.status ?? .unknown, reason: source?.reason ?? .notReported,
                message: source?.message ?? ""),
            now: now)
    }
}
