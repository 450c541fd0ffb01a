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

    private var alarm: DatastoreStatus.Alarm? { reachable.compactMap { $0.outage?.alarm }.first }

    public var message: String {
        if let alarm { return "Kubernetes is down: etcd refuses writes (\(alarm.rawValue))" }
        return "Kubernetes is down: no API server responds to \(reachable.map(\.name).joined(separator: ", "))"
    }

    /// The health of the cluster during the outage, which the site itself cannot report.
    public var health: HealthStatus {
        let down = HealthStatus.Finding(level: .red, reason: .kubernetesDown, message: message)
        guard let alarm else { return HealthStatus(level: .red, findings: [down]) }
        let advice =
            switch alarm {
            case .noSpace:
                "etcd is full, and the site has not been able to free enough space: raise etcd's quota-backend-bytes "
                    + "in the Kubernetes layer, and approve the update with --repair"
            case .corrupt:
                "the data of etcd's members differ: restore a snapshot with `corbel cluster restore`"
                    + ", which loses all changes since"
            }
        return HealthStatus(
            level: .red, findings: [down, .init(level: .red, reason: .datastoreAlarm, message: advice)])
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
