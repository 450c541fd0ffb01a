import ClusterControllers
import ControlLoop
import CorbelAPI
import HubSync

/// Creates the top-level objects of Cluster API while the hub owns the cluster.
struct ClusterObjects {
    let scope: ClusterScope
    let latest: ClusterRevision
    let claims: HostClaims

    init(_ scope: ClusterScope, latest: ClusterRevision, claims: HostClaims) {
        self.scope = scope
        self.latest = latest
        self.claims = claims
    }

    func ensure(status: inout EdgeClusterStatus, decision: inout Decision) {
        guard let edgeCluster = scope.edgeCluster, edgeCluster.owner == .hub,
            PivotStatus(of: edgeCluster)?.isUnderWay != true
        else { return }
        // `PivotReconciler` is still deleting the objects from before the restore.
        if edgeCluster.pendingRestore != nil, edgeCluster.pivot?.since == nil { return }
        guard let pool = edgeCluster.controlPlanePool, pool.activeHosts.allSatisfy(claims.claimed.contains) else {
            status.wait(
                Wait(
                    .waitingForHosts, "not all control-plane hosts are claimed", on: edgeCluster.key,
                    unblockedBy: "every host of the control-plane pool is registered, approved and free"))
            return
        }
        guard let cluster = scope.cluster else {
            // While a host of a force-detached site still runs the old cluster, a new one would duplicate it.
            // Fenced hosts can no longer pass for the site.
            if edgeCluster.awaitingReset.allSatisfy(edgeCluster.isFenced) {
                decision.create(makeCluster(for: edgeCluster))
            }
            return
        }
        if scope.hostCluster == nil { decision.create(makeHostCluster(for: edgeCluster, owner: cluster)) }
        if cluster.annotation(Annotation.revision) != firstRevision, hasFailedToInitialize(cluster) {
            var changed = cluster
            changed.annotations[Annotation.revision] = firstRevision
            decision.update(changed, from: cluster)
        }
    }

    /// The revision that the cluster starts with. The data of a snapshot needs the revision that has written it.
    private var firstRevision: String { scope.edgeCluster?.pendingRestore?.firstRevision ?? latest.name }

    /// Whether no host has joined, and the bootstrap of one has failed. The Cluster then takes the latest revision,
    /// which may fix the failure. Once there is a member, only updates change what a cluster runs.
    ///
    /// `controlPlaneInitialized` cannot tell: it becomes true while a host validates its new slot, and stays true if
    /// the host rolls back.
    private func hasFailedToInitialize(_ cluster: Cluster) -> Bool {
        guard !cluster.isDeleting else { return false }
        let hosts = scope.hostMachines
        return hosts.allSatisfy { !$0.hasBootstrapped }
            && hosts.contains { $0.currentTaskStatus?.phase.isFailure == true }
    }

    private func makeCluster(for edgeCluster: EdgeCluster) -> Cluster {
        var cluster = Cluster(namespace: scope.namespace, name: scope.name)
        cluster.labels = [WellKnown.clusterName: scope.name]
        cluster.annotations = [Annotation.revision: firstRevision]
        cluster.finalizers = [Finalizer.cluster]
        let network = edgeCluster.network ?? NetworkSpec()
        cluster.podCIDRs = [network.podCIDR]
        cluster.serviceCIDRs = [network.serviceCIDR]
        cluster.controlPlaneEndpoint = network.controlPlaneEndpoint
        cluster.controlPlaneRef = ContractReference(
            EdgeControlPlane.groupKind, name: ObjectName.controlPlane(scope.name))
        cluster.infrastructureRef = ContractReference(HostCluster.groupKind, name: scope.name)
        return cluster
    }

    private func makeHostCluster(for edgeCluster: EdgeCluster, owner: Cluster) -> HostCluster {
        var hostCluster = HostCluster(namespace: scope.namespace, name: scope.name)
        hostCluster.labels = [WellKnown.clusterName: scope.name]
        hostCluster.setController(owner)
        hostCluster.spec = [:]
        hostCluster.controlPlaneEndpoint = edgeCluster.network?.controlPlaneEndpoint
        return hostCluster
    }
}
