import ControlLoop
import CorbelAPI

/// Deletes a cluster: the plane that runs it releases every host, then the hub releases its claims, and the object
/// disappears.
///
///     plane     what happens
///     Hub    the Cluster is deleted; its reconciler deletes everything in Cluster API's order
///     Site      the site is asked through its copy of the EdgeCluster; it resets its workers, hands back its control
///               plane, with which its API server disappears, and reports
///     any       the hub resets the hosts that were handed back
///
/// A pivot that has not committed is undone first, and one that has is completed (``PivotReconciler``).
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
        if let remaining = scope.cluster, cluster.plane == .hub { decision.delete(remaining) }
        // The reset of the first control-plane host may cost a site its quorum, so the site has to release all hosts
        // before.
        if let wait = waitForSite { return waiting([wait], cluster, decision: &decision) }
        var status = cluster
        let resets = HandedBackHosts(of: cluster, in: scope.snapshot).takeBack(into: &status, &decision)
        let waits = [waitForMachines].compactMap(\.self) + resets
        guard waits.isEmpty, status.takenBack == cluster.takenBack else {
            return waiting(waits, status, decision: &decision)
        }
        let claimed = scope.snapshot.list(EdgeHost.self, namespace: cluster.namespace)
            .filter { $0.consumerCluster == cluster.name }
        for host in claimed {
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
                "DeletingCluster", "the cluster's machines are being deleted", on: remaining.key,
                since: cluster.deletionTimestamp, unblockedBy: "every Machine of the cluster is gone")
        }
    }

    private var waitForSite: Wait? {
        guard cluster.plane == .site, !cluster.members.isEmpty else { return nil }
        return Wait(
            "SiteLeaving",
            "the site has not reported yet that it has released its hosts: "
                + cluster.members.joined(separator: ", "),
            on: cluster.key, since: cluster.deletionTimestamp,
            unblockedBy:
                "the link to the site is up and its hosts report that they have been reset; or, if the site is "
                + "permanently lost, it is given up with `corbel reclaim \(cluster.name) -n \(cluster.namespace)`"
        )
    }

    private func waiting(_ waits: [Wait], _ resets: EdgeCluster, decision: inout Decision) -> Outcome {
        var status = resets
        status.phase = .deleting
        SiteReachability(of: cluster, in: scope.snapshot).judge(&status)
        status.setWaits(waits, by: EdgeClusterStatus.author, now: now)
        decision.wait(waits)
        decision.updateStatus(ClusterConditions(of: status, updates: scope.updates).written(now: now), from: cluster)
        return decision.outcome
    }
}
