public import ControlLoop
public import CorbelAPI

/// Reconciles Cluster API's InfraCluster. On bare metal there is nothing to create, so it is provisioned as soon as
/// its Cluster exists.
///
/// If no endpoint is configured, it defaults to the address of the host that initialises the cluster.
public struct HostClusterReconciler: Reconciler {
    public let name = "host-cluster"
    public var primary: GroupKind { HostCluster.groupKind }

    public init() {}

    public var watches: [WatchedKind] {
        [
            Watching.cluster(of: Cluster.groupKind, wakes: HostCluster.groupKind),
            Watching.cluster(of: EdgeCluster.self, wakes: HostCluster.groupKind) {
                [$0.currentEndpoint.json] as [JSONValue?]
            },
            Watching.cluster(of: HostMachine.self, wakes: HostCluster.groupKind) {
                [$0.address.map { .string($0) }, .bool($0.hasStartedJoining)] as [JSONValue?]
            },
        ]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let hostCluster: HostCluster = snapshot.get(HostCluster.self, namespace: key.namespace, name: key.name),
            !hostCluster.isDeleting
        else { return .done }
        let scope = ClusterScope(snapshot, of: hostCluster)
        guard let cluster = scope.cluster, !scope.isPaused(hostCluster) else { return .done }
        var decision = Decision()
        if let endpoint = endpoint(of: hostCluster, scope) {
            var updated = hostCluster
            updated.controlPlaneEndpoint = endpoint
            decision.update(updated, from: hostCluster)
            var updatedCluster = cluster
            updatedCluster.controlPlaneEndpoint = endpoint
            decision.update(updatedCluster, from: cluster)
        }
        var status = hostCluster
        status.isProvisioned = true
        status.set(Condition(.ready, .isTrue, reason: .ready), now: now)
        if !decision.hasWritten(hostCluster) { decision.updateStatus(status, from: hostCluster) }
        return decision.outcome
    }

    private func endpoint(of hostCluster: HostCluster, _ scope: ClusterScope) -> APIEndpoint? {
        if let cluster = scope.edgeCluster, cluster.isAtSite, cluster.currentEndpoint.host != nil {
            return cluster.currentEndpoint
        }
        if let configured = hostCluster.controlPlaneEndpoint, configured.host?.isEmpty == false { return configured }
        let first = scope.hostMachines.first { $0.role == .controlPlane && $0.hasStartedJoining }
        guard let address = first?.address else { return nil }
        return APIEndpoint {
            $0.host = address
            $0.port = Defaults.apiServerPort
        }
    }
}
