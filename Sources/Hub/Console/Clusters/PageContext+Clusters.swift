import CorbelAPI

// What pages read beside a cluster or a host. They get nothing if the user may not read it.
extension PageContext {
    /// Returns the profiles of a cluster's project.
    func profiles(availableTo cluster: EdgeCluster) async throws -> [ClusterProfile] {
        try await list(ClusterProfile.self, in: cluster.namespace, limit: 1000)
    }

    /// Returns the updates that the hub has kept of a cluster.
    func updates(of cluster: EdgeCluster) async throws -> [ClusterUpdate] {
        try await list(ClusterUpdate.self, in: cluster.namespace, labels: "\(WellKnown.clusterName)=\(cluster.name)")
    }

    /// Returns the cluster that has claimed a host.
    func cluster(of host: EdgeHost) async throws -> EdgeCluster? {
        try await find(EdgeCluster.self, in: host.namespace, name: host.consumerCluster ?? "")
    }
}
