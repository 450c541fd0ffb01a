import APIMachinery
import ControlLoop
import CorbelAPI

/// The nodes that the storage layer and the add-ons of a new cluster wait for.
///
/// Kubernetes never moves a running pod. If a layer were installed as soon as the first node is ready, all its replicas
/// would run on that node until its first drain, and fail with it.
struct AwaitedNodes {
    /// The number of nodes that is enough, however many more the cluster has.
    private static let enough = 3
    /// How long the layers wait for each further node, which may have to install its OS first, or never join.
    private static let timeout = Duration.seconds(600)

    private let wanted: Int
    let deadline: Timestamp

    /// Returns `nil` if there is nothing to wait for.
    init?(_ scope: ClusterScope, now: Timestamp) {
        let registrations = scope.snapshot.list(Node.self).compactMap(\.creationTimestamp)
        guard let first = registrations.min(), let last = registrations.max() else { return nil }
        // A host that keeps failing registers again and again.
        deadline = min(last + Self.timeout, first + Self.timeout * Self.enough)
        guard now < deadline else { return nil }
        let pools = scope.pools
        let hasWorkers = pools.contains { $0.role == .worker && !$0.activeHosts.isEmpty }
        // Unless its pool says otherwise, the control plane is tainted in a cluster with workers.
        let untainted = pools.filter { $0.taints?.isEmpty ?? ($0.role == .worker || !hasWorkers) }
        let hosts = untainted.flatMap(\.activeHosts)
        wanted = min(hosts.count, Self.enough)
        let ready = hosts.compactMap(scope.node(ofHost:)).count(where: Self.hasStarted)
        guard wanted > 1, ready < wanted else { return nil }
    }

    /// Whether the node is ready, and no longer has the taints that keep pods off a node while it starts.
    static func hasStarted(_ node: Node) -> Bool {
        let first = [Taint.notReady, Taint.networkUnavailable, WellKnown.uninitializedNode]
        return node.isReady && !node.taints.contains { first.contains($0.key) }
    }

    func wait(ofLayer name: String) -> Wait {
        Wait(
            .waitingForNodes, "the layer \(name) waits for \(wanted) ready nodes, so that its pods spread over them",
            unblockedBy: "the hosts join; at \(deadline.rfc3339), the layer is installed without them")
    }
}
