import APIServer
import CorbelAPI
import HubRegistry
import ResourceClient

/// Rejects the deletion of a namespace that contains clusters. Deleting a cluster creates objects, such as those that
/// reset its hosts, and nothing can be created in a terminating namespace.
struct ProjectAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [Namespace.groupKind]
    let client: any ResourceClient

    func admit(_ request: AdmissionRequest) -> Unstructured { request.object }

    func admitDeletion(of object: Unstructured, by user: UserInfo) async throws {
        guard !object.isDeleting else { return }
        let clusters = try await client.list(EdgeCluster.self, namespace: object.name).map(\.name)
        guard !clusters.isEmpty else { return }
        throw StatusError.conflict(
            Namespace.definition.groupResource, object.name,
            "delete the clusters first, and wait until they are gone: \(clusters.abridged); their data is lost")
    }
}
