public import ControlLoop
public import CorbelAPI

/// Takes the scheduled VolumeSnapshots of the running revision's layers, deletes old ones, and reports their state.
public struct VolumeSnapshotReconciler: Reconciler {
    /// The time between two passes. Claims and snapshots are polled, so no event reports a change.
    private static let interval = Duration.seconds(15)

    public let name = "volume-snapshots"
    public var primary: GroupKind { EdgeCluster.groupKind }
    public var predicate: ChangePredicate { .spec }
    public var predicateForOthers: ChangePredicate { .spec }

    public init() {}

    public var watches: [WatchedKind] {
        [Cluster.groupKind, ClusterRevision.groupKind].map { Watching.cluster(of: $0, .spec, wakes: primary) }
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        let scope = ClusterScope(snapshot, namespace: key.namespace, name: key.name)
        guard let cluster = scope.edgeCluster, let sources = scope.revision?.snapshotSources else { return .done }
        var decision = Decision()
        if !sources.isEmpty { decision.requeue(after: Self.interval) }
        guard !scope.isPaused(cluster), scope.cluster?.isDeleting == false else { return decision.outcome }
        var summaries: [VolumeSnapshotSummary] = []
        for source in sources {
            let reported = cluster.volumeSnapshots.filter { $0.layer == source.layer && $0.name == source.policy.name }
            switch SnapshotSeries.read(source, in: snapshot) {
            case .pending: summaries += reported
            case .failed(let wait):
                summaries += reported
                decision.wait(wait)
            case .read(let series):
                series.takeScheduled(now: now, &decision)
                series.prune(&decision)
                if let wait = series.failure { decision.wait(wait) }
                summaries.append(series.summary)
            }
        }
        if summaries != cluster.volumeSnapshots {
            var status = cluster
            status.volumeSnapshots = summaries
            decision.updateStatus(status, from: cluster)
            decision.bringForward(cluster)
        }
        return decision.outcome
    }
}
