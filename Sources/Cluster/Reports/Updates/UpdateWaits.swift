public import CorbelAPI
import ClusterControllers

/// The waits of an update: those reported by the plane that runs the cluster, and those that the hub infers while
/// that plane has reported nothing or has not seen the approval yet.
public struct UpdateWaits: Sendable {
    private let update: ClusterUpdate
    private let site: SiteContact

    /// - Parameter site: Whether the hub hears from the site of the update's cluster.
    public init(update: ClusterUpdate, site: SiteContact = .none) {
        self.update = update
        self.site = site
    }

    /// All waits of the update; empty if it waits for nothing.
    public var all: [WaitReason] {
        let reported = WaitReason.all(of: update).filter { !update.isApproved || $0.reason != Self.approval }
        if update.isFinal { return reported }
        if update.isRestored { return [restored] }
        if update.awaitsApproval && !update.isAborted {
            return reported.contains { $0.reason == Self.approval } ? reported : [missingApproval] + reported
        }
        if case .silent(let since) = site { return [silence(since)] + reported }
        // The reported halt is from the attempt before.
        if update.awaitsRetry { return [notTakenUp] }
        return reported.isEmpty && update.phase == .pendingApproval ? [notTakenUp] : reported
    }

    /// The reason of the wait for an approval.
    public static let approval = "PendingApproval"

    private var missingApproval: WaitReason {
        WaitReason(
            reason: Self.approval, message: "the update to \(update.toRevision) requires approval",
            on: "\(update.key)", since: update.creationTimestamp,
            unblockedBy:
                "exactly this revision is approved with `corbel approve \(update.name) -n \(update.namespace)`")
    }

    /// Everything else in the update is as old as the backup, and its approval would be refused.
    private var restored: WaitReason {
        let time = update.annotation(Annotation.restored) ?? ""
        return WaitReason(
            reason: "Restored",
            message: "the hub was restored from a backup of \(time), and does not know yet how far the update is",
            on: "\(EdgeCluster.key(namespace: update.namespace, name: update.clusterName))", since: nil,
            unblockedBy:
                "the site reports it: `corbel explain edgecluster \(update.clusterName) -n \(update.namespace)` shows "
                + "what that is waiting for")
    }

    private func silence(_ since: Timestamp?) -> WaitReason {
        WaitReason(
            reason: "SiteUnreachable",
            message: "the site has not been heard from, and may not have received the latest decision about the update",
            on: "\(EdgeCluster.key(namespace: update.namespace, name: update.clusterName))", since: since,
            unblockedBy: "the site is reachable again")
    }

    private var notTakenUp: WaitReason {
        WaitReason(
            reason: "NotTakenUp", message: "the latest decision about the update has not taken effect yet",
            on: "\(update.key)", since: nil,
            unblockedBy:
                "the site receives it: `corbel check \(update.clusterName) -n \(update.namespace)` shows whether it "
                + "is reachable")
    }
}
