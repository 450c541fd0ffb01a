public import ControlLoop
public import CorbelAPI

/// Whether Kubernetes is down at a site, according to what its control-plane hosts report to the hub.
public struct SiteOutage {
    private let cluster: EdgeCluster
    /// The members of the control plane, sorted by name; none while the hub owns the cluster.
    let hosts: [EdgeHost]

    public init(of cluster: EdgeCluster, in snapshot: Snapshot) {
        self.cluster = cluster
        hosts = (cluster.isAtSite ? cluster.controlPlaneMembers.sorted() : [])
            .compactMap { snapshot.get(EdgeHost.self, namespace: cluster.namespace, name: $0) }
            .filter { $0.consumerCluster == cluster.name }
    }

    private var reachable: [EdgeHost] { hosts.filter { $0.isTrue(.reachable) } }

    /// Whether all reachable hosts agree. One that is merely cut off from its neighbours reports an outage too.
    public var isDown: Bool { !reachable.isEmpty && reachable.allSatisfy { $0.outage != nil } }

    public var message: String {
        "Kubernetes is down: no API server responds to \(reachable.map(\.name).joined(separator: ", "))"
    }

    /// Returns the wait for Kubernetes to work again.
    ///
    /// - Parameter update: The update that might repair it.
    public func wait(repairedBy update: String = "UPDATE") -> Wait {
        Wait(
            .kubernetesDown, message, on: cluster.key, since: reachable.compactMap { $0.outage?.since }.min(),
            unblockedBy: "an API server is ready again, or a change that corrects the cause is approved with "
                + "`corbel approve \(update) -n \(cluster.namespace) --repair`")
    }
}
