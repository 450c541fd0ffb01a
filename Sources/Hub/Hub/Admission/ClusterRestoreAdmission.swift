import APIMachinery
import APIServer
import CorbelAPI
import HubSync
import ResourceClient

/// Validates a ClusterRestore, makes its cluster its owner, and rejects its deletion once it has reset hosts.
struct ClusterRestoreAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [ClusterRestore.groupKind]
    let client: any ResourceClient
    let authorizer: any Authorizer

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        guard request.subresource.isEmpty else { return request.object }
        try request.definition.requireValid(request.object, old: request.old)
        var restore = ClusterRestore(request.object)
        var problems = try await problems(ofLostHostsOf: restore, old: request.old.map { ClusterRestore($0) })
        if request.old == nil {
            // The first host may read this Secret.
            try await authorizer.require(request.user, mayReadSecret: restore.keySecretName, in: restore.namespace)
            guard let cluster = try await cluster(of: restore) else {
                throw request.invalid([.invalid("spec.clusterName", .string(restore.clusterName), "no such cluster")])
            }
            problems += try await self.problems(of: restore, in: cluster)
            restore.ownerReferences = [OwnerReference(to: cluster, isController: true)]
        }
        guard problems.isEmpty else { throw request.invalid(problems) }
        return Unstructured(restore)
    }

    func admitDeletion(of object: Unstructured, by user: UserInfo) async throws {
        let restore = ClusterRestore(object)
        guard restore.isUnderWay, try await cluster(of: restore)?.isDeleting == false else { return }
        throw StatusError.conflict(
            ClusterRestore.definition.groupResource, restore.name,
            "it has begun to reset the hosts of \(restore.clusterName), and can no longer be cancelled; another "
                + "restore can take its place")
    }

    private func cluster(of restore: ClusterRestore) async throws -> EdgeCluster? {
        try await client.find(EdgeCluster.self, namespace: restore.namespace, name: restore.clusterName)
    }

    private func problems(of restore: ClusterRestore, in cluster: EdgeCluster) async throws -> [FieldError] {
        let snapshot = try await client.find(
            EtcdSnapshot.self, namespace: restore.namespace, name: restore.snapshotName)
        var revision: ClusterRevision?
        if let name = snapshot?.clusterRevision {
            revision = try await client.find(ClusterRevision.self, namespace: restore.namespace, name: name)
        }
        return RestoreValidation.problems(of: restore, cluster: cluster, snapshot: snapshot, revision: revision)
    }

    private func problems(ofLostHostsOf restore: ClusterRestore, old: ClusterRestore?) async throws -> [FieldError] {
        func problem(_ host: String, _ detail: String) -> FieldError {
            .invalid("spec.lostHosts", .string(host), detail)
        }
        let (before, after) = (Set(old?.lostHosts ?? []), Set(restore.lostHosts))
        var problems = before.subtracting(after).sorted().map {
            problem($0, "cannot be removed; the host is reset and joins when it returns")
        }
        for host in after.subtracting(before).sorted() {
            if old?.hostName == host {
                problems.append(problem(host, "the cluster starts on this host; create a restore with another one"))
            } else if try await !client.exists(EdgeHost.key(namespace: restore.namespace, name: host)) {
                problems.append(problem(host, "must be the name of an EdgeHost"))
            }
        }
        return problems
    }
}
