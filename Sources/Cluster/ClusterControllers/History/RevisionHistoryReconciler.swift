public import ControlLoop
public import CorbelAPI

/// Deletes revisions and updates that are no longer needed (``RevisionRetention``).
///
/// The hub and the site apply the same rule, each to its own objects. The link does not recreate what the site has
/// deleted, because it copies only open updates and the revisions that they and the cluster name.
public struct RevisionHistoryReconciler: Reconciler {
    /// The number of objects of each kind that one reconcile pass deletes, so that a long history shrinks gradually.
    static let batchSize = 5

    public let name = "revision-history"
    public var primary: GroupKind { EdgeCluster.groupKind }
    public var predicate: ChangePredicate {
        .spec { cluster in
            let fields = EdgeCluster.fields
            return [
                fields.currentRevision.path, fields.latestRevision.path, fields.openUpdates.path, fields.pivot.path,
            ]
            .map { cluster.json[path: $0] }
        }
    }

    /// This reconciler writes nothing to the EdgeCluster that a user could corrupt.
    public var predicateForOthers: ChangePredicate { predicate }

    /// Whether an API server stores the original EdgeClusters, ClusterRevisions and ClusterUpdates, or copies of them.
    public enum Store: Sendable {
        /// The hub's objects. Their Cluster is removed by the pivot.
        case originals
        /// A site's copies, which are imported before their Cluster.
        case copies
    }

    private let store: Store

    public init(pruning store: Store) { self.store = store }

    public var watches: [WatchedKind] {
        let cluster = EdgeCluster.groupKind
        return [
            Watching.cluster(of: ClusterRevision.groupKind, Watching.presence, wakes: cluster),
            Watching.cluster(
                of: ClusterUpdate.groupKind, .spec { [ClusterUpdate($0).phase.encodedField] }, wakes: cluster),
            WatchedKind(EtcdSnapshot.groupKind, predicate: Watching.presence) { object, _ in
                [EdgeCluster.key(namespace: object.namespace, name: EtcdSnapshot(object).clusterName)]
            },
            Watching.cluster(of: Cluster.groupKind, .spec, wakes: cluster),
            Watching.cluster(of: Machine.groupKind, .spec, wakes: cluster),
            Watching.cluster(of: HostMachine.groupKind, .spec { [HostMachine($0).running?.json] }, wakes: cluster),
        ]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        let scope = ClusterScope(snapshot, namespace: key.namespace, name: key.name)
        guard let cluster = scope.edgeCluster, !isSuspended(cluster, scope) else { return .done }
        let retention = RevisionRetention(scope)
        var decision = Decision()
        for update in retention.leftOverUpdates.prefix(Self.batchSize) { decision.delete(update) }
        let deleted = Array(retention.leftOverRevisions.prefix(Self.batchSize))
        for revision in deleted { decision.delete(revision) }
        if !deleted.isEmpty { pruneLayerSecrets(of: cluster, after: deleted, in: snapshot, &decision) }
        return decision.outcome
    }

    /// Removes the entries of the layers' Secrets that no remaining revision lists.
    private func pruneLayerSecrets(
        of cluster: EdgeCluster, after deleted: [ClusterRevision], in snapshot: Snapshot, _ decision: inout Decision
    ) {
        let names = Set(deleted.map(\.name))
        let remaining = snapshot.list(ClusterRevision.self, namespace: cluster.namespace, with: .cluster, cluster.name)
            .filter { !names.contains($0.name) }.map(\.secretKeys)
        for layer in Set(deleted.flatMap(\.layers).map(\.name) + deleted.flatMap(\.secretKeys.keys)).sorted() {
            let name = ObjectName.layerSecret(layer, of: cluster.name)
            guard let stored = snapshot.get(Secret.self, namespace: cluster.namespace, name: name) else { continue }
            let listed = Set(remaining.flatMap { $0[layer] ?? [] })
            var pruned = stored
            pruned.encodedData = stored.encodedData.filter { listed.contains($0.key) }
            if listed.isEmpty { decision.delete(stored) } else { decision.update(pruned, from: stored) }
        }
    }

    /// Whether the cluster is paused, pivoting, moving, being deleted, or being restored from a backup.
    private func isSuspended(_ edgeCluster: EdgeCluster, _ scope: ClusterScope) -> Bool {
        if edgeCluster.isPaused || !edgeCluster.hubMayAct { return true }
        switch store {
        case .originals: return edgeCluster.isDeleting || scope.cluster?.isPaused == true
        // Copies belong to the importer until their Cluster is unpaused. Deleting a copy does not end its cluster.
        case .copies: return scope.cluster?.isPaused ?? true
        }
    }
}
