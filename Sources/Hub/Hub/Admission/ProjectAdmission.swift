import APIServer
import CorbelAPI
import ResourceClient

/// Protects a namespace while there are clusters in it. To delete a cluster, the hub creates objects in the
/// namespace, such as the order to reset a host, and nothing can be created in a namespace that is being deleted.
struct ProjectAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [Namespace.groupKind]
    /// Acts as the server itself.
    let client: any ResourceClient

    func admit(_ request: AdmissionRequest) -> Unstructured { request.object }

    func admitDeletion(of object: Unstructured) async throws {
        guard !object.isDeleting else { return }
        let clusters = try await client.list(EdgeCluster.self, namespace: object.name).map(\.name)
        guard !clusters.isEmpty else { return }
        throw StatusError.conflict(
            Namespace.definition.groupResource, object.name,
            "delete the clusters first, and wait until they are gone: \(clusters.abridged)")
    }
}

extension [String] {
    /// The first ten names, and the number of those left out.
    var abridged: String {
        let rest = count - 10
        return prefix(10).joined(separator: ", ") + (rest > 0 ? " and \(rest) more" : "")
    }
}
