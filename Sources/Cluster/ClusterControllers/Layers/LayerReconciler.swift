public import ControlLoop
public import CorbelAPI

/// Installs the layers of the running revision in order, corrects drift, and deletes what a revision no longer
/// contains.
///
///     a layer, first match                       step
///     its content or a secret value is missing   wait
///     objects or progress that are not recorded  record them in its inventory
///     hooks that run before its objects          run them, in the phases of `LayerOperation`
///     objects missing, changed or drifted        apply them, then record what was applied; retry refused ones later
///     objects that are in no layer               delete or restore them by their origin, then drop their records
///     hooks that run after its objects           run them
///     objects that are not ready                 wait
///
/// While a layer is being installed or changed, the layers above it wait. Once it has been ready, its problems are
/// reported, but no longer block other layers.
public struct LayerReconciler: Reconciler {
    public static let fieldManager = "corbel-layers"

    public let name = "layers"
    public var primary: GroupKind { Cluster.groupKind }
    public var predicate: ChangePredicate { .spec }

    public init() {}

    public var watches: [WatchedKind] {
        [
            Watching.cluster(of: EdgeCluster.groupKind, wakes: Cluster.groupKind),
            Watching.everything(of: Node.groupKind, Watching.nodeReadiness, wakes: Cluster.groupKind),
            Watching.everything(of: Pod.groupKind, Self.readiness, wakes: Cluster.groupKind),
        ]
    }

    public var watchedIndex: WatchedIndex? { LayerIndex.watched(wakes: primary) }

    /// Changes that matter here: whether a DaemonSet's pod is ready, or being deleted.
    private static let readiness = ChangePredicate.matching { change in
        guard Pod(change.object).isFromDaemonSet else { return false }
        return change.old.map { [$0.isTrue(.ready), $0.isDeleting] }
            != change.new.map { [$0.isTrue(.ready), $0.isDeleting] }
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let cluster: Cluster = snapshot.get(Cluster.self, namespace: key.namespace, name: key.name),
            !cluster.isDeleting
        else { return .done }
        let scope = ClusterScope(snapshot, namespace: key.namespace, name: key.name)
        guard scope.hasWorkloadAPI, !scope.isPaused(cluster), let revision = scope.revision else { return .done }
        return LayerInstallation(cluster, scope, now: now).outcome(of: LayerPlan(scope, revision, now: now))
    }
}
