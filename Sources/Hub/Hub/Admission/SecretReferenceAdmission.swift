import APIMachinery
import APIServer
import CorbelAPI
import ResourceClient

/// Lets only those who may read a Secret have it sent to the hosts of a cluster, or choose where it is used.
struct SecretReferenceAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind, EdgeHost.groupKind]
    let client: any ResourceClient
    let authorizer: any Authorizer

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        var names: [String]
        if request.object.hasKind(EdgeHost.groupKind) {
            names = Self.newSecrets(of: EdgeHost(request.object), since: request.old.map { EdgeHost($0) })
        } else {
            let (cluster, old) = (EdgeCluster(request.object), request.old.map { EdgeCluster($0) })
            names = Self.newSecrets(of: cluster, since: old)
            // The control plane gets the credentials of its hosts' BMCs.
            let known = Set((old?.pools ?? []).flatMap { $0.hosts + $0.spares })
            for name in cluster.pools.flatMap({ $0.hosts + $0.spares }) where !known.contains(name) {
                let host = try await client.find(EdgeHost.self, namespace: cluster.namespace, name: name)
                names += host.map { Self.newSecrets(of: $0, since: nil) } ?? []
            }
        }
        for name in names {
            try await authorizer.require(request.user, mayReadSecret: name, in: request.object.namespace)
        }
        return request.object
    }

    private static func newSecrets(of host: EdgeHost, since old: EdgeHost?) -> [String] {
        host.bmc?.json == old?.bmc?.json ? [] : [host.bmc?.credentialsFrom?.name].compactMap(\.self)
    }

    private static func newSecrets(of cluster: EdgeCluster, since old: EdgeCluster?) -> [String] {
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
            names += [name, ObjectName.volumeKey(cluster.name)]
        }
        // Whoever has the private key can open `status.snapshots.origin`.
        if cluster.backup.recipient != old?.backup.recipient { names.append(ObjectName.origin(cluster.name)) }
        return names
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
