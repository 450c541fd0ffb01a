import ClusterControllers
public import ControlLoop
public import CorbelAPI

/// Restores a cluster from a snapshot, by force-detaching its site and provisioning it again.
///
///     phase          situation                                      next
///     not final      the hub was restored, the cluster is deleted,  Failed
///                    or a later restore has taken over
///     Preparing      a rule is violated, or the key is missing      wait
///     Preparing      the provider has to create the first host      Resetting; the host prepares once it exists
///     Preparing      -                                              `status.request`, which the first host receives
///     Preparing      the host has failed                            Failed
///     Preparing      the host has prepared                          Resetting: the restore can no longer be deleted
///     Resetting      the cluster does not name this restore         take it back, with `status.restoredFrom`
///     Resetting      every host is reset or lost                    Provisioning
///     Provisioning   the site owns the cluster                      withdraw the request, and delete a user's key
///     Provisioning   every host is ready or lost                    Completed
///
/// The reconcilers that reset, provision and pivot any cluster do the rest. Each step is one write and follows from
/// the current state alone, so the same table applies after a crash at any point.
public struct ClusterRestoreReconciler: Reconciler {
    public let name = "cluster-restore"
    public var primary: GroupKind { ClusterRestore.groupKind }

    public init() {}

    public var watches: [WatchedKind] {
        let kinds = [
            ClusterRestore.groupKind, EdgeCluster.groupKind, EdgeHost.groupKind, EtcdSnapshot.groupKind,
            ClusterRevision.groupKind, ClusterUpdate.groupKind, Secret.groupKind,
        ]
        // Restores are rare, so any change in a project wakes all its unfinished ones.
        return kinds.map { kind in
            WatchedKind(kind) { object, snapshot in
                snapshot.list(ClusterRestore.self, namespace: object.namespace)
                    .filter { !$0.isFinal || $0.keySecret == object.name }.map(\.key)
            }
        }
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let restore = snapshot.get(ClusterRestore.self, namespace: key.namespace, name: key.name) else {
            return .done
        }
        var decision = Decision()
        let scope = ClusterScope(snapshot, namespace: key.namespace, name: restore.clusterName)
        if let cluster = scope.edgeCluster, !restore.isFinal {
            RestoreProgress(restore, of: cluster, scope, now: now).advance(&decision)
        }
        if restore.phase != .preparing, restore.request == nil, let secret: Secret = scope.find(restore.keySecretName),
            secret.ownerReferences.contains(where: { $0.uid == restore.uid })
        {
            decision.delete(secret)
        }
        return decision.outcome
    }
}
