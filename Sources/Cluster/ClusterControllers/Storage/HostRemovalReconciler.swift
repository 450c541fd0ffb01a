public import ControlLoop
public import CorbelAPI

/// Runs the layers' `post-host-removal` hooks for the hosts that have left.
///
/// They run after the Machine is gone, because a control-plane host cannot join in place of one that is still leaving,
/// and storage may need that host for its replicas.
public struct HostRemovalReconciler: Reconciler {
    public let name = "host-removal"
    public var primary: GroupKind { Cluster.groupKind }
    public var predicate: ChangePredicate { .spec }
    public var watches: [WatchedKind] { [] }

    public init() {}

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        let scope = ClusterScope(snapshot, namespace: key.namespace, name: key.name)
        guard let cluster = scope.cluster, !cluster.removedHosts.isEmpty, !cluster.isDeleting else { return .done }
        var decision = Decision()
        // Jobs are polled, so no event reports a change.
        decision.requeue(after: .seconds(5))
        guard !scope.isPaused(cluster) else { return decision.outcome }
        var updated = cluster
        for (host, machine) in cluster.removedHosts.sorted(by: <) {
            let removal = HostRemoval(host: host, machine: machine, scope: scope)
            if finish(removal, &decision) { updated.removedHosts[host] = nil }
        }
        decision.update(updated, from: cluster)
        return decision.outcome
    }

    /// Takes the next step for one host, and returns whether none is left.
    private func finish(_ removal: HostRemoval, _ decision: inout Decision) -> Bool {
        let (scope, host) = (removal.scope, removal.host)
        guard scope.removalHooks.contains(where: { $0.event == .after }) else {
            return removal.cancel(.before, &decision)
        }
        guard removal.cancel(.before, &decision) else { return false }
        // A host that has joined again has new data, which the hook must not take for the old.
        if scope.hostMachine(ofHost: host)?.hasBootstrapped == true { return removal.cancel(.after, &decision) }
        let desired = scope.pools.flatMap { scope.membership(of: $0)?.hosts ?? [] }
        if let next = desired.first(where: { $0 != host && scope.hostMachine(ofHost: $0)?.hasJoined != true }) {
            decision.wait(
                Wait(
                    .hookRunning, "the post-host-removal hooks of \(host) wait for \(next) to join",
                    on: scope.cluster?.key, unblockedBy: "\(next) has joined, or no pool names it"))
            return false
        }
        let skip = "the Job gets the annotation \(LayerHook.skipAnnotation)=true"
        guard let wait = removal.run(.after, skip: skip, &decision) else { return true }
        decision.wait(wait)
        return false
    }
}
