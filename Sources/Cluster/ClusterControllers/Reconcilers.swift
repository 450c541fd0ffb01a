public import ControlLoop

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
                RevisionHistoryReconciler(pruning: .copies),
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
