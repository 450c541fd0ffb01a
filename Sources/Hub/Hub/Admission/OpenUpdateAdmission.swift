import APIServer
import CorbelAPI
import ResourceClient

/// Rejects the deletion of an approved update until it has finished. The site runs its own copy, possibly in a later
/// maintenance window, and users need the hub's object to pause or abort it.
struct OpenUpdateAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [ClusterUpdate.groupKind]
    let client: any ResourceClient

    func admit(_ request: AdmissionRequest) -> Unstructured { request.object }

    func admitDeletion(of object: Unstructured, by user: UserInfo) async throws {
        let update = ClusterUpdate(object)
        guard update.mayBeUnderWay || update.phase == .halted,
            let cluster = try await client.find(
                EdgeCluster.self, namespace: update.namespace, name: update.clusterName),
            // A cluster of the same name may have been created since.
            !cluster.isDeleting, update.controllerReference?.uid == cluster.uid
        else { return }
        throw StatusError.conflict(
            ClusterUpdate.definition.groupResource, update.name,
            "the site may be running it; run `corbel rollout abort \(update.name) -n \(update.namespace)`, and "
                + "delete it once it has finished")
    }
}
