public import ControlLoop
public import CorbelAPI

/// Deletes revisions and updates that are no longer needed (``RevisionRetention``), in the plane that it runs in.
///
/// The hub and the site apply the same rule, each to its own objects. What the site has deleted does not come back
/// over the link, which carries only open updates and the revisions that these and the cluster name.
public struct RevisionHistoryReconciler: Reconciler {
    /// The number of objects of each kind that one decision deletes, so that a long history shrinks gradually.
    static let step = 5

    public let name = "revision-history"
    public var primary: GroupKind { EdgeCluster.groupKind }
    public var predicate: ChangePredicate {
        .intent { cluster in
            ["currentRevision", "latestRevision", "openUpdates", "pivot"].map { cluster.json["status", $0] }
        }
    }

    /// This reconciler writes nothing to the EdgeCluster that a user could corrupt.
    public var predicateForOthers: ChangePredicate { predicate }

    private let isAtSite: Bool

    public init(isAtSite: Bool) { self.isAtSite = isAtSite }

    public var watches: [WatchedKind] {
        let cluster = EdgeCluster.groupKind
        let cordons = ChangePredicate.matching { change in
            change.old?.annotation(Annotation.cordonedBy) != change.new?.annotation(Annotation.cordonedBy)
        }
        return [
            Watching.cluster(of: ClusterRevision.groupKind, Watching.presence, wakes: cluster),
            Watching.cluster(
                of: ClusterUpdate.groupKind, .intent { [$0.json["status", "phase"]] }, wakes: cluster),
            Watching.cluster(of: Cluster.groupKind, .intent, wakes: cluster),
            Watching.cluster(of: Machine.groupKind, .intent, wakes: cluster),
            Watching.cluster(of: HostMachine.groupKind, .intent { [$0.json["status", "running"]] }, wakes: cluster),
            Watching.everything(of: Node.groupKind, cordons, wakes: cluster),
        ]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        let scope = ClusterScope(snapshot, namespace: key.namespace, name: key.name)
        guard let cluster = scope.edgeCluster, !rests(cluster, scope) else { return .done }
        let retention = RevisionRetention(scope)
        var decision = Decision()
        for update in retention.leftOverUpdates.prefix(Self.step) { decision.delete(update) }
        for revision in retention.leftOverRevisions.prefix(Self.step) { decision.delete(revision) }
        return decision.outcome
    }

    /// Whether the cluster is paused, moving to another plane, being deleted, or being restored from a backup.
    private func rests(_ edgeCluster: EdgeCluster, _ scope: ClusterScope) -> Bool {
        if edgeCluster.isPaused || edgeCluster.isRestored { return true }
        // A deleted copy at a site stays, and its cluster continues.
        if edgeCluster.isDeleting, !isAtSite { return true }
        // A site's copies arrive before their Cluster, and belong to the importer until that is unpaused. The hub
        // has no Cluster once the site runs it.
        return scope.cluster?.isPaused ?? isAtSite
    }
}
