import APIMachinery
public import ControlLoop
public import CorbelAPI

/// Keeps CoreDNS available when a host is drained or lost.
///
///     CoreDNS                                            step
///     has several nodes to run on                        keep a PodDisruptionBudget, unless a user has one
///     has all its pods on one node, and another is free  evict one, which the scheduler then places elsewhere
///
/// The Deployment prefers different nodes already, but its pods start while a new cluster has only one. It is left as
/// it is, because the distribution overwrites it at every upgrade.
public struct ClusterDNSReconciler: Reconciler {
    private static let namespace = "kube-system"
    private static let budgetName = "corbel-coredns"
    private static let label = "k8s-app"
    /// Canonical Kubernetes uses the second value.
    private static let labelValues = ["kube-dns", "coredns"]
    /// The least time between two evictions, in case the scheduler chooses the same node again.
    private static let retryInterval = Duration.seconds(300)

    public let name = "cluster-dns"
    public var primary: GroupKind { Cluster.groupKind }
    public var predicate: ChangePredicate { .spec }

    public init() {}

    public var watches: [WatchedKind] {
        [
            Watching.everything(of: Node.groupKind, wakes: primary),
            Watching.everything(of: Pod.groupKind, .matching { Self.isDNS(Pod($0.object)) }, wakes: primary),
            Watching.everything(of: PodDisruptionBudget.groupKind, wakes: primary),
        ]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        let scope = ClusterScope(snapshot, namespace: key.namespace, name: key.name)
        guard let cluster = scope.cluster, scope.hasWorkloadAPI, !scope.isPaused(cluster) else { return .done }
        let pods = snapshot.list(Pod.self, namespace: Self.namespace).filter { Self.isDNS($0) && !$0.isFinished }
        guard let pod = pods.first else { return .done }
        var decision = Decision()
        keepBudget(for: pod, in: snapshot, &decision)
        if decision.isEmpty, !cluster.isDeleting { spread(pods, in: snapshot, now: now, &decision) }
        return decision.outcome
    }

    private static func isDNS(_ pod: Pod) -> Bool {
        pod.namespace == namespace && labelValues.contains(pod.label(label) ?? "") && pod.controllerReference != nil
            && !pod.isFromDaemonSet
    }

    private func keepBudget(for pod: Pod, in snapshot: Snapshot, _ decision: inout Decision) {
        let budgets = snapshot.list(PodDisruptionBudget.self, namespace: Self.namespace)
        // Kubernetes refuses to evict a pod that two budgets cover.
        let isWanted = canMove(pod, in: snapshot) && !budgets.contains { $0.name != Self.budgetName && $0.covers(pod) }
        if let own = budgets.first(where: { $0.name == Self.budgetName }) {
            if !isWanted { decision.delete(own) }
        } else if isWanted {
            var budget = PodDisruptionBudget(namespace: Self.namespace, name: Self.budgetName)
            budget.spec = [
                "maxUnavailable": 1, "unhealthyPodEvictionPolicy": "AlwaysAllow",
                "selector": ["matchLabels": JSONValue([Self.label: pod.label(Self.label) ?? ""])],
            ]
            decision.create(budget)
        }
    }

    /// Whether the pod has another node to go to. Otherwise a budget would block the drain of its node for ever.
    private func canMove(_ pod: Pod, in snapshot: Snapshot) -> Bool {
        let placement = PodPlacement(of: pod)
        let nodes = snapshot.list(Node.self).filter { node in
            // A node that an update has cordoned comes back.
            placement.suits(node) && (!node.isUnschedulable || node.annotation(Annotation.cordonedBy) != nil)
        }
        return nodes.count > 1 && nodes.contains { $0.isReady && !$0.isUnschedulable }
    }

    private func spread(_ pods: [Pod], in snapshot: Snapshot, now: Timestamp, _ decision: inout Decision) {
        let nodes = snapshot.list(Node.self)
        guard pods.count > 1, Set(pods.map(\.nodeName)).count == 1, pods.allSatisfy({ $0.isReady && !$0.isDeleting }),
            !nodes.contains(where: { $0.name == pods[0].nodeName && $0.isUnschedulable }),
            let newest = pods.max(by: { ($0.creationTimestamp ?? now) < ($1.creationTimestamp ?? now) })
        else { return }
        let placed = Dictionary(grouping: snapshot.list(Pod.self).filter { !$0.isFinished }, by: \.nodeName)
        let placement = PodPlacement(of: newest)
        let free = nodes.filter {
            $0.name != newest.nodeName && placement.unschedulableReason(on: $0, beside: placed[$0.name] ?? []) == nil
        }
        var budgets = DisruptionBudgets(snapshot)
        guard !free.isEmpty, case .allowed = budgets.reserve(for: newest) else { return }
        let created = newest.creationTimestamp ?? now
        let hasNewNode = free.contains { ($0.creationTimestamp ?? created) > created }
        let due = created + Self.retryInterval
        if hasNewNode || now >= due { decision.evict(newest) } else { decision.requeue(after: due - now) }
    }
}
