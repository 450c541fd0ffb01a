public import ControlLoop
public import Revisions

/// The reconcilers of each plane, ready for a `ControllerStateMachine`.
public enum Reconcilers {
    /// Returns the reconcilers that run at the hub, whichever plane runs a cluster.
    public static func hub(
        resolver: any RevisionResolver, readYAML: @escaping YAMLReader
    ) -> [any Reconciler] {
        [
            EdgeClusterReconciler(resolver: resolver, readYAML: readYAML), PivotReconciler(),
            RevisionHistoryReconciler(isAtSite: false),
        ]
    }

    /// Returns the reconcilers of a plane that starts a cluster's first host: the hub, or the host itself in local
    /// mode.
    public static func bootstrapPlane(term: LeadershipTerm = LeadershipTerm(transitions: 0)) -> [any Reconciler] {
        let working = provisioning(term)
        return working + [ClusterStatusReconciler(gathering: working, reportsLayers: false)]
    }

    /// Returns the reconcilers that the leader of a site runs after the pivot. Their tasks carry the leader's term.
    public static func site(term: LeadershipTerm) -> [any Reconciler] {
        let working: [any Reconciler] =
            provisioning(term) + [
                ClusterUpdateReconciler(term: term), LayerReconciler(), MachineHealthCheckReconciler(),
                RevisionHistoryReconciler(isAtSite: true),
            ]
        return working + [ClusterStatusReconciler(gathering: working, reportsLayers: true)]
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
