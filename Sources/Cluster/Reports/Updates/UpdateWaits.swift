import ClusterControllers
public import CorbelAPI

/// The waits of an update: those that the cluster's owner reports, and those that the hub infers while the owner has
/// reported nothing or has not seen the approval yet.
public struct UpdateWaits: Sendable {
    private let update: ClusterUpdate
    private let site: SiteConnectivity

    /// - Parameter site: The connectivity to the site of the update's cluster.
    public init(update: ClusterUpdate, site: SiteConnectivity = .notPivoted) {
        self.update = update
        self.site = site
    }

    /// All waits of the update; empty if it waits for nothing.
    public var all: [RecordedWait] {
        let reported = update.waits.filter { !update.isApproved || $0.reason != .pendingApproval }
        if update.isFinal { return reported }
        if update.isRestored { return [restored] }
        if update.needsDecision {
            return reported.contains { $0.reason == .pendingApproval } ? reported : [missingApproval] + reported
        }
        if case .shutDown(let since, _) = site { return [siteUnreachable(since: since)] + reported }
        if case .unreachable(let since) = site { return [siteUnreachable(since: since)] + reported }
        // The reported halt is from the previous attempt.
        if update.awaitsRetry { return [notAcknowledged] }
        return reported.isEmpty && update.phase == .pendingApproval ? [notAcknowledged] : reported
    }

    private var missingApproval: RecordedWait {
        RecordedWait(
            reason: .pendingApproval, message: "the update to \(update.toRevision) requires approval",
            on: "\(update.key)", since: update.creationTimestamp,
            unblockedBy:
                "exactly this revision is approved with `corbel approve \(update.name) -n \(update.namespace)`")
    }

    /// The only wait of a restored update: its status is as old as the backup, and the hub would reject an approval.
    private var restored: RecordedWait {
        let time = update.annotation(Annotation.restored) ?? ""
        return RecordedWait(
            reason: .restored,
            message: "the hub was restored from a backup of \(time), and does not know the update's progress yet",
            on: "\(EdgeCluster.key(namespace: update.namespace, name: update.clusterName))", since: nil,
            unblockedBy:
                "the site reports it: `corbel explain edgecluster \(update.clusterName) -n \(update.namespace)` shows "
                + "what that is waiting for")
    }

    private func siteUnreachable(since: Timestamp?) -> RecordedWait {
        RecordedWait(
            reason: .siteUnreachable,
            message: "the site is unreachable, and may not have received the latest decision about the update",
            on: "\(EdgeCluster.key(namespace: update.namespace, name: update.clusterName))", since: since,
            unblockedBy: "the site is reachable again")
    }

    private var notAcknowledged: RecordedWait {
        RecordedWait(
            reason: .notAcknowledged, message: "the latest decision about the update has not taken effect yet",
            on: "\(update.key)", since: nil,
            unblockedBy:
                "the site receives it: `corbel cluster check \(update.clusterName) -n \(update.namespace)` "
                + "shows whether it "
                + "is reachable")
    }
}
