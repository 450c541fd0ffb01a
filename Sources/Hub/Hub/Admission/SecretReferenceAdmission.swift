import APIMachinery
import APIServer
import CorbelAPI

/// Lets only those who may read a Secret have it sent to the hosts of a cluster.
struct SecretReferenceAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind]
    let authorizer: any Authorizer

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        let known = request.old.map { EdgeCluster($0).referencedSecretNames } ?? []
        for name in EdgeCluster(request.object).referencedSecretNames where !known.contains(name) {
            try await authorizer.require(request.user, mayReadSecret: name, in: request.object.namespace)
        }
        return request.object
    }
}

extension Authorizer {
    /// Throws `forbidden` unless the user may read the Secret.
    func require(_ user: UserInfo, mayReadSecret name: String, in namespace: String) async throws {
        let attributes = RequestAttributes(
            user: user, verb: "get", resource: Secret.definition.groupResource, namespace: namespace, name: name)
        guard await allows(attributes) else { throw attributes.forbiddenError }
    }
}
