import APIMachinery
import APIServer
import CorbelAPI

/// Lets only those who may read a Secret have it sent to the hosts of a cluster, or choose where it is used.
struct SecretReferenceAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind]
    let authorizer: any Authorizer

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        let (cluster, old) = (EdgeCluster(request.object), request.old.map { EdgeCluster($0) })
        let known = old?.referencedSecretNames ?? []
        var names = cluster.referencedSecretNames.filter { !known.contains($0) }
        if cluster.infrastructure?.json != old?.infrastructure?.json,
            let name = cluster.infrastructure?.credentialsFrom?.name
        {
            names.append(name)
        }
        if cluster.backup.bucket?.json != old?.backup.bucket?.json,
            let name = cluster.backup.bucket?.credentialsFrom?.name
        {
            names.append(name)
        }
        // Whoever has the private key can open `status.snapshots.origin`.
        if cluster.backup.recipient != old?.backup.recipient { names.append(ObjectName.origin(cluster.name)) }
        for name in names {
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
