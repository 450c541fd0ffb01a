import CorbelAPI

// As in Cluster API, a cluster's objects start in a bootstrap API server, and the pivot moves them into the cluster
// itself. The reconcilers are the same in both and depend on this difference alone, not on where the bootstrap API
// server runs.
//
// The difference is read from the EdgeCluster instead of being set at construction: the same write changes `epoch`, so
// a reconciler whose cache lags behind the pivot cannot issue a self-hosted cluster's tasks with an earlier epoch.
extension ClusterScope {
    /// Whether the cluster's objects are stored in the cluster's own API server, which goes down with its hosts.
    var isSelfHosted: Bool { edgeCluster?.owner == .site }

    /// Whether the snapshot has the workload cluster's own objects, such as Nodes, Pods and Roles.
    var hasWorkloadAPI: Bool { isSelfHosted }

    /// Whether the cluster is limited to the host that initialises it. Other hosts join after the pivot.
    public var awaitsPivot: Bool { !isSelfHosted }

    /// Whether there is a control plane that workers can join and leave.
    var acceptsWorkers: Bool { !awaitsPivot && cluster?.controlPlaneInitialized == true }
}
