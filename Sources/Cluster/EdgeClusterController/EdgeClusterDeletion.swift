import ClusterControllers
import ControlLoop
import CorbelAPI
import HubSync

/// Deletes a cluster: its owner releases every host, then the hub releases its claims and removes the finalizer.
///
///     owner   what happens
///     Hub     the Cluster is deleted; its reconciler deletes all objects in Cluster API's order
///     Site    the link annotates the site's copy; the site resets its workers, and reports its control-plane hosts in
///             `pendingReset`, because their reset takes down its API server
///     any     the hub resets the hosts in `pendingReset`
///
/// `PivotReconciler` first aborts a pivot that has not committed, and completes one that has.
struct EdgeClusterDeletion {
    private let cluster: EdgeCluster
    private let scope: ClusterScope
    private let now: Timestamp

    init(_ cluster: EdgeCluster, in snapshot: Snapshot, now: Timestamp) {
        self.cluster = cluster
        self.now = now
        scope = ClusterScope(snapshot, namespace: cluster.namespace, name: cluster.name)
    }

    var outcome: Outcome {
        guard cluster.finalizers.contains(Finalizer.edgeCluster) else { return .done }
        var decision = Decision()
        // After a pivot has committed, the objects here are copies, which `PivotReconciler` deletes.
        if let remaining = scope.cluster, cluster.owner == .hub { decision.delete(remaining) }
        // The reset of the first control-plane host may cost the site its quorum, so the site has to release all hosts
        // first.
        if let wait = waitForSite { return waiting([wait], cluster, decision: &decision) }
        var status = cluster
        let resets = PendingResets(of: cluster, in: scope.snapshot).advance(status: &status, &decision)
        let waits = [waitForMachines ?? waitForInstances].compactMap(\.self) + resets
        guard waits.isEmpty, status.resetCompleted == cluster.resetCompleted else {
            return waiting(waits, status, decision: &decision)
        }
        let claimed = scope.snapshot.list(EdgeHost.self, namespace: cluster.namespace, with: .cluster, cluster.name)
        // `ProvisionedHosts` deletes the others.
        for host in claimed where host.annotation(Annotation.instance) == nil {
            var released = host
            released.consumerCluster = nil
            decision.update(released, from: host)
        }
        if claimed.isEmpty { decision.removeFinalizer(Finalizer.edgeCluster, from: cluster) }
        return decision.outcome
    }

    private var waitForMachines: Wait? {
        scope.cluster.map { remaining in
            Wait(
                .deletingCluster, "the cluster's machines are being deleted", on: remaining.key,
                since: cluster.deletionTimestamp, unblockedBy: "every Machine of the cluster is gone")
        }
    }

    private var waitForInstances: Wait? {
        guard cluster.finalizers.contains(Finalizer.instances) else { return nil }
        guard let error = cluster.providerError else {
            return Wait(
                .deletingInstance, "the provider is deleting the cluster's machines", on: cluster.key,
                unblockedBy: "it has listed none for \(InstanceController.settlingTime.goNotation)")
        }
        return Wait(
            .providerFailed, "cannot delete the cluster's machines: \(error)", on: cluster.key,
            unblockedBy: "the hub reaches the provider with valid credentials; or the machines are deleted by hand, "
                + "and the finalizer \(Finalizer.instances) is removed")
    }

    private var waitForSite: Wait? {
        guard cluster.owner == .site, !cluster.members.isEmpty else { return nil }
        return Wait(
            .siteLeaving,
            "the site has not reported yet that it has released its hosts: "
                + cluster.members.joined(separator: ", "),
            on: cluster.key, since: cluster.deletionTimestamp,
            unblockedBy:
                "the site is connected and its hosts report their reset; or, if the site is permanently lost, "
                + "`corbel cluster force-detach \(cluster.name) -n \(cluster.namespace)`"
        )
    }

    private func waiting(_ waits: [Wait], _ updated: EdgeCluster, decision: inout Decision) -> Outcome {
        var status = updated
        status.phase = .deleting
        SiteReachability(of: cluster, in: scope.snapshot).adjustHealth(of: &status)
        status.setWaits(waits, by: EdgeCluster.hubWaitAuthor, now: now)
        decision.wait(waits)
        decision.updateStatus(ClusterConditions(of: status, updates: scope.updates).written(now: now), from: cluster)
        return decision.outcome
    }
}
