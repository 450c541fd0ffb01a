import APIServer
import ClusterControllers
import ControlLoop
import CorbelAPI
import HubSync
import Planning
import ResourceClient

/// Rejects changes to the spec of a restored object until its site has reported. The hub would treat such a change as
/// older than the report, and overwrite it.
struct RestoredAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind, ClusterUpdate.groupKind]

    let client: any ResourceClient

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        let new = request.object
        guard request.subresource.isEmpty, let old = request.old, old.isRestored, new.isRestored, !request.isFromHub
        else { return new }
        if let epoch = new.annotation(Annotation.forceDetach), epoch != old.annotation(Annotation.forceDetach) {
            try await requireDecisionOnReport(of: EdgeCluster(json: new.json), request)
        }
        guard old.spec != new.spec else { return new }
        let detail =
            "the hub was restored, and the site has not reported yet what it runs; wait for its report, or remove the "
            + "annotation \(Annotation.restored) in the same request to apply this spec"
        throw request.invalid([.forbidden("spec", detail)])
    }

    /// A force-detach recreates the cluster without what its site has reported but no user has confirmed.
    private func requireDecisionOnReport(of cluster: EdgeCluster, _ request: AdmissionRequest) async throws {
        guard cluster.annotation(Annotation.restoredWith) == nil else { return }
        let reported = Array(cluster.restoreReport?.cluster.awaitingReset ?? [])
        let hosts = try await client.hosts(of: cluster, and: reported).map { Unstructured($0) }
        let unconfirmed = RestoredCluster(cluster, in: Snapshot(hosts), now: Timestamp(seconds: 0)).unconfirmed
        guard !unconfirmed.isEmpty else { return }
        let list = unconfirmed.joined(separator: ",")
        let detail =
            "the site has reported objects that the backup lacks, and the new cluster would not have them. To keep "
            + "them, run `kubectl annotate edgecluster \(cluster.name) -n \(cluster.namespace) "
            + "\(Annotation.restoredWith)=\(list)`; to leave them out, run it with nothing after the ="
        throw request.invalid([.forbidden("metadata.annotations[\(Annotation.forceDetach)]", detail)])
    }
}
