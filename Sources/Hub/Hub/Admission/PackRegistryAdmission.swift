import APIMachinery
import APIServer
import CorbelAPI

/// Lets only those who may read a Secret choose where the hub sends it.
struct PackRegistryAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [PackRegistry.groupKind]
    let authorizer: any Authorizer

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        if request.old?.spec != request.object.spec { try await authorize(PackRegistry(request.object), request.user) }
        return request.object
    }

    func authorize(_ registry: PackRegistry, _ user: UserInfo) async throws {
        guard let name = registry.secretName else { return }
        try await authorizer.require(user, mayReadSecret: name, in: registry.namespace)
    }
}
