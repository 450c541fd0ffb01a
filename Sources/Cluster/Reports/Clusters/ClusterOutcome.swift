public import CorbelAPI

/// The state that a cluster has reached while a client waits for it.
public enum ClusterOutcome: Sendable, Hashable {
    /// Every host is ready, the cluster runs the desired revision, and its health is Green, or Yellow only because of
    /// resource pressure.
    case healthy
    /// A change to a running cluster awaits approval.
    case pendingApproval(update: String)
    /// A change to a running cluster is approved, and continues when the next maintenance window opens.
    case outsideWindow(update: String)
    /// A change to a running cluster was aborted and can no longer be approved.
    case aborted(update: String)
    /// The cluster makes no progress until a user corrects the problem that the message names.
    case failed(String)
    case deleted

    /// The machine-readable outcome, such as `Healthy`.
    public var name: String {
        switch self {
        case .healthy: "Healthy"
        case .pendingApproval: "PendingApproval"
        case .outsideWindow: "OutsideWindow"
        case .aborted: "Aborted"
        case .failed: "Failed"
        case .deleted: "Deleted"
        }
    }

    /// Returns advice for a cluster whose update was aborted. The hub creates a new update for the same change only if
    /// the spec has changed in between.
    public static func remedy(afterAbortIn cluster: EdgeCluster) -> String {
        "run `corbel rollout revert \(cluster.name) -n \(cluster.namespace)` to undo the change, then apply it "
            + "again if you still want it"
    }
}
