import ControlLoop
import CorbelAPI

/// The reversal of a pivot: a site is lost permanently, and the hub creates its cluster again.
///
/// A user requests it by naming the site's epoch, which ends with that, so the same request has no effect later. To a
/// site that turns out to be alive, the pivot looks aborted, and it deletes its objects. Every host of the cluster is
/// handed back, and the next cluster begins when all of them have been reset or revoked.
struct Reclamation {
    private let cluster: EdgeCluster
    private let scope: ClusterScope

    /// Creates the reclamation of a cluster. `nil` if the site has not been given up at its current epoch.
    init?(of cluster: EdgeCluster, _ scope: ClusterScope) {
        guard cluster.plane == .site, cluster.annotation(Annotation.reclaim) == String(cluster.epoch) else {
            return nil
        }
        self.cluster = cluster
        self.scope = scope
    }

    func carryOut(_ decision: inout Decision, now: Timestamp) {
        for update in scope.snapshot.list(ClusterUpdate.self, namespace: cluster.namespace)
        where update.clusterName == cluster.name && !update.isFinal {
            decision.updateStatus(superseded(update, now), from: update)
        }
        decision.updateStatus(takenBack, from: cluster)
        decision.announce(
            EventDraft(
                about: cluster, .warning, reason: "Reclaimed",
                message: "the site of epoch \(cluster.epoch) was given up; the hub recreates the cluster"))
    }

    /// Returns an update as superseded, because nothing will finish it any more.
    private func superseded(_ update: ClusterUpdate, _ now: Timestamp) -> ClusterUpdate {
        var superseded = update
        superseded.phase = .superseded
        superseded.set(
            Condition(
                "Approved", .isFalse, reason: "Reclaimed", message: "the site that was to carry it out was given up"),
            now: now)
        return superseded
    }

    /// The cluster as if it had never had a site, except for its hosts. All of it is one write.
    private var takenBack: EdgeCluster {
        var taken = cluster.withoutSite(epoch: max(cluster.epoch, PivotStatus(of: cluster)?.epoch ?? 0) + 1)
        taken.handedBack = hosts
        taken.takenBack = cluster.takenBack.filter { !hosts.contains($0) }
        return taken
    }

    /// All hosts that the cluster has claimed: the site may have admitted any of them since its last report.
    private var hosts: [String] {
        let claimed = scope.snapshot.list(EdgeHost.self, namespace: cluster.namespace).filter {
            $0.consumerCluster == cluster.name
        }
        return Set(cluster.handedBack + cluster.members + claimed.map(\.name)).sorted()
    }
}

extension EdgeCluster {
    /// Returns the cluster as if it had never had a site, at the hub.
    func withoutSite(epoch: Int) -> EdgeCluster {
        var taken = self
        for field in LinkMirror.siteFields + ["waits"] { taken.json["status", field] = nil }
        taken.scaledPools = [:]
        taken.plane = .hub
        taken.epoch = epoch
        taken.json["status", "pivot"] = PivotStatus(step: .aborted, epoch: epoch, digest: "").json
        taken.phase = .pending
        return taken
    }
}
