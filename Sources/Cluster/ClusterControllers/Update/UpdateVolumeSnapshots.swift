import ControlLoop
import CorbelAPI
import Revisions

/// Takes the VolumeSnapshots that layers request before an update changes a host or a layer.
struct UpdateVolumeSnapshots {
    private let snapshot: Snapshot
    private let update: ClusterUpdate
    /// The policies that have snapshots to take.
    let sources: [SnapshotSeries.Source]

    init(before update: ClusterUpdate, in scope: ClusterScope) {
        snapshot = scope.snapshot
        self.update = update
        // While the layers change, the cluster's revision is the target already, whose new policies do not apply yet.
        guard update.volumeSnapshotCount == nil, update.plan.impact != .noOp, let running = scope.revision,
            running.name != update.toRevision, let target: ClusterRevision = scope.find(update.toRevision)
        else {
            sources = []
            return
        }
        sources = target.snapshotPolicies(beforeUpdateFrom: running).map {
            SnapshotSeries.Source(layer: $0.layer, policy: $0.policy)
        }
    }

    /// Returns whether the update may continue. Once all snapshots are ready, its status says so, and it never waits
    /// for them again: the update itself may take the storage driver down.
    func ensure(_ status: inout UpdateStatus, _ decision: inout Decision) -> Bool {
        var waits: [Wait] = []
        var count = 0
        for source in sources {
            switch SnapshotSeries.read(source, in: snapshot) {
            case .pending(let wait), .failed(let wait): waits.append(wait)
            case .read(let series):
                count += series.claims.count
                if let wait = series.take(before: update, &decision) { waits.append(wait) }
            }
        }
        if waits.isEmpty {
            status.recordVolumeSnapshots(count)
        } else {
            decision.wait(waits)
            decision.requeue(after: .seconds(10))
        }
        return waits.isEmpty
    }
}
