import APIServer
import CorbelAPI
import Registry
import ResourceClient

/// Keeps a new project from inheriting the content of a deleted one of the same name that has not been collected yet.
struct NewProjectAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [Namespace.groupKind]
    let registry: Registry
    let client: any ResourceClient

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        // The hub creates its own namespaces at its first start, perhaps with the wrong bucket or store.
        let isHubsOwn = request.user == HubServer.systemUser && TenantName(ofProject: request.object.name) == .default
        guard request.old == nil, !isHubsOwn, try await !client.exists(request.object.key) else {
            return request.object
        }
        try await registry.removeProject(request.object.name, isDryRun: request.isDryRun)
        return request.object
    }
}
