public import ClusterControllers
public import ControlLoop
import HubSync
public import Revisions

extension Reconcilers {
    /// Returns the reconcilers that a hub runs for every cluster, before and after its pivot.
    public static func hub(resolver: any RevisionResolver, readYAML: @escaping YAMLReader) -> [any Reconciler] {
        [
            EdgeClusterReconciler(resolver: resolver, readYAML: readYAML), PivotReconciler(),
            ClusterRestoreReconciler(), HostRestoreReconciler(),
            RevisionHistoryReconciler(pruning: .originals),
        ]
    }
}
