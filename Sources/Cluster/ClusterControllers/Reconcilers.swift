public import ControlLoop
import CorbelAPI

/// The sets of reconcilers for a `ControllerStateMachine`. Their order is the order in which waits are shown.
public enum Reconcilers {
    /// Returns the reconcilers of a bootstrap API server, which run a cluster's first host until the pivot.
    public static func bootstrap(term: LeadershipTerm = LeadershipTerm(transitions: 0)) -> [any Reconciler] {
        let working = provisioning(term)
        return working + [ClusterStatusReconciler(gathering: working, reportsLayers: false)]
    }

    /// Returns the reconcilers that the leader of a site runs after the pivot. Their tasks carry the leader's term.
    public static func site(term: LeadershipTerm) -> [any Reconciler] {
        let working: [any Reconciler] =
            provisioning(term) + [
                ClusterUpdateReconciler(term: term), LayerReconciler(), MachineHealthCheckReconciler(),
                RevisionHistoryReconciler(pruning: .copies), VolumeSnapshotReconciler(), ClusterDNSReconciler(),
                ImageFallbackReconciler(term: term), DisruptionReconciler(term: term), FencingReconciler(),
                SiteShutdownReconciler(), HostRemovalReconciler(),
            ]
        return working + [ClusterStatusReconciler(gathering: working, reportsLayers: true)]
    }

    /// Returns what a site's reconcilers currently need of kinds that they do not watch. Their caller has to poll it.
    @Sendable
    public static func siteQueries(in snapshot: Snapshot) -> Set<ObjectQuery> {
        var queries: [ObjectQuery] = []
        for cluster in snapshot.list(Cluster.self) {
            let scope = ClusterScope(snapshot, namespace: cluster.namespace, name: cluster.name)
            let updates = scope.updates.filter(\.mayBeUnderWay)
            // Outside an update, polling starts when something waits for a probe.
            let hasRequests = scope.hostMachines.contains { $0.disruptions.contains { $0.phase == .pending } }
            if !updates.isEmpty || hasRequests || snapshot.waits.contains(.probeFailed) {
                queries += ProbeGate(scope).queries
            }
            for update in updates where update.layerRollout != nil {
                guard let target: ClusterRevision = scope.find(update.toRevision) else { continue }
                queries += LayerRollout(of: update, to: target, scope, now: Timestamp(seconds: 0)).queries
            }
            queries += HostRemoval.queries(in: scope)
            let upcoming = updates.flatMap { UpdateVolumeSnapshots(before: $0, in: scope).sources }
            for source in (scope.revision?.snapshotSources ?? []) + upcoming {
                queries += [source.claimsQuery, source.snapshotsQuery]
            }
        }
        return Set(queries)
    }

    private static func provisioning(_ term: LeadershipTerm) -> [any Reconciler] {
        [
            TopologyReconciler(), EdgeControlPlaneReconciler(term: term), MachineDeploymentReconciler(),
            MachineSetReconciler(),
            MachineReconciler(term: term), HostMachineReconciler(term: term), HostConfigReconciler(),
            HostClusterReconciler(), ClusterReconciler(),
        ]
    }
}
