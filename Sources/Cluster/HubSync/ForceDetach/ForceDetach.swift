import ClusterControllers
import ControlLoop
import CorbelAPI

/// Reverses a pivot whose site is permanently lost: the hub becomes the owner again, and recreates the cluster.
///
/// A user sets `Annotation.forceDetach` to the site's epoch. Detaching raises the epoch, so the annotation cannot
/// affect a later site. If the site is alive after all, it sees an aborted pivot and deletes its objects. All hosts of
/// the cluster are added to `pendingReset`, and the new cluster starts once each is reset or revoked.
///
/// A restore from a snapshot takes the cluster back in the same way, whoever owns it.
struct ForceDetach {
    private let cluster: EdgeCluster
    private let scope: ClusterScope
    private let point: RestorePoint?

    /// Returns `nil` unless the site owns the cluster and a user has requested the detach.
    init?(of cluster: EdgeCluster, _ scope: ClusterScope) {
        guard cluster.owner == .site, cluster.requestsForceDetach else { return nil }
        self.init(cluster, scope, restoring: nil)
    }

    /// - Parameter point: The snapshot that the new cluster starts from; `nil` if it starts empty.
    init(_ cluster: EdgeCluster, _ scope: ClusterScope, restoring point: RestorePoint?) {
        self.cluster = cluster
        self.scope = scope
        self.point = point
    }

    func run(_ decision: inout Decision, now: Timestamp) {
        for update in scope.updates where !update.isFinal {
            decision.updateStatus(superseded(update, now), from: update)
        }
        decision.updateStatus(detached(now), from: cluster)
        let next = point.map { "restores the cluster from \($0.snapshotName)" } ?? "recreates the cluster"
        decision.recordEvent(
            EventDraft(
                about: cluster, .warning, reason: "ForceDetached",
                message: "the site of epoch \(cluster.epoch) was force-detached; the hub \(next)"))
    }

    /// Returns an update as superseded, because nothing will finish it any more.
    private func superseded(_ update: ClusterUpdate, _ now: Timestamp) -> ClusterUpdate {
        var superseded = update
        superseded.phase = .superseded
        superseded.set(
            Condition(
                .approved, .isFalse, reason: .forceDetached, message: "the site that was to run it was force-detached"),
            now: now)
        return superseded
    }

    /// The cluster without its site, and with all hosts pending a reset. Both change in one write.
    private func detached(_ now: Timestamp) -> EdgeCluster {
        var changed = cluster.withoutSite(epoch: max(cluster.epoch, cluster.pivot?.epoch ?? 0, importedEpoch) + 1)
        changed.pendingReset = hosts
        changed.resetCompleted = cluster.resetCompleted.filter { !hosts.contains($0) }
        if var point {
            point.epoch = changed.epoch
            // A machine that has never registered has no data.
            point.instances = cluster.instances.filter { $0.publicKeyDigest != nil }
            if !point.instances.isEmpty { changed.instances = point.instances }
            changed.restoredFrom = point
        }
        // The former site may have used any name, and may not have reported that.
        changed.retireAllHosts(except: changed.instances.map { $0.host }, now: now)
        return changed
    }

    /// A revision that was imported with a snapshot has the epoch of a former cluster, which the restore has to pass.
    private var importedEpoch: Int {
        guard point != nil else { return 0 }
        return scope.snapshot.list(ClusterRevision.self, namespace: cluster.namespace, with: .cluster, cluster.name)
            .map { $0.epoch }.max() ?? 0
    }

    /// All hosts that the cluster has claimed: the site may have admitted any of them since its last report.
    private var hosts: [String] {
        let claimed = scope.snapshot.list(EdgeHost.self, namespace: cluster.namespace, with: .cluster, cluster.name)
        return Set(cluster.pendingReset + cluster.members + claimed.map(\.name)).sorted()
    }
}

extension EdgeCluster {
    /// Whether a user has force-detached the site of the current epoch.
    var requestsForceDetach: Bool { annotation(Annotation.forceDetach) == String(self.epoch) }

    /// Returns the cluster with the hub as its owner, and without anything that its site has reported.
    func withoutSite(epoch: Int) -> EdgeCluster {
        var changed = self
        changed.removeSiteFields()
        changed.renamedHosts = self.renamedHosts
        changed.waits = []
        changed.restoredFrom = nil
        changed.owner = .hub
        changed.epoch = epoch
        changed.pivot = .abortedByLoss(epoch: epoch)
        changed.phase = .pending
        return changed
    }
}
