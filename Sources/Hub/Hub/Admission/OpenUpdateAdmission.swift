import APIServer
import CorbelAPI
import ResourceClient

/// Protects approved updates until they have ended. The site carries out its own copy, perhaps only when the next
/// maintenance window opens, and without the original nobody could pause or abort that.
struct OpenUpdateAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [ClusterUpdate.groupKind]
    /// Acts as the server itself.
    let client: any ResourceClient

    func admit(_ request: AdmissionRequest) -> Unstructured { request.object }

    func admitDeletion(of object: Unstructured) async throws {
        let update = ClusterUpdate(object)
        guard update.mayBeUnderWay || update.phase == .halted,
            let cluster = try await client.find(
                EdgeCluster.self, namespace: update.namespace, name: update.clusterName),
            // A cluster of the same name may have been created since.
            !cluster.isDeleting, update.controllerReference?.uid == cluster.uid
        else { return }
        throw StatusError.conflict(
            ClusterUpdate.definition.groupResource, update.name,
            "the site may be carrying it out; run `corbel rollout abort \(update.name) -n \(update.namespace)`, and "
                + "delete it once it has ended")
    }
}
