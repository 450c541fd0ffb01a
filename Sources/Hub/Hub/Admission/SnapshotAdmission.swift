import APIMachinery
import APIServer
import CorbelAPI
import ResourceClient

/// Admits an EtcdSnapshot only if its cluster can take it, and rejects its deletion while a restore uses it.
struct SnapshotAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EtcdSnapshot.groupKind]
    let client: any ResourceClient

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        var snapshot = EtcdSnapshot(request.object)
        guard snapshot.hostName.isEmpty else {
            throw request.invalid([.forbidden("spec.hostName", "the site chooses the host")])
        }
        guard request.old == nil else { return request.object }
        if let problem = snapshot.nameProblem { throw request.invalid([problem]) }
        guard snapshot.trigger == .request || request.isFromHub else {
            throw request.invalid([.forbidden("spec.trigger", "must be Request: the site sets the other values")])
        }
        let name = snapshot.clusterName
        guard let cluster = try await client.find(EdgeCluster.self, namespace: snapshot.namespace, name: name) else {
            throw request.invalid([.invalid("spec.clusterName", .string(name), "the project has no such cluster")])
        }
        guard !cluster.snapshotRequests.isFull else {
            throw StatusError.forbidden(
                request.definition.groupResource, snapshot.name,
                "the hub has \(EtcdSnapshot.countLimit) snapshots of \(name): run `corbel snapshot delete`")
        }
        if !snapshot.finalizers.contains(EtcdSnapshot.finalizer) { snapshot.finalizers.append(EtcdSnapshot.finalizer) }
        return Unstructured(snapshot)
    }

    func admitDeletion(of object: Unstructured, by user: UserInfo) async throws {
        let cluster = EtcdSnapshot(object).clusterName
        let restores = try await client.list(ClusterRestore.self, namespace: object.namespace, ofCluster: cluster)
        guard let restore = restores.first(where: { $0.snapshotName == object.name && !$0.isFinal }) else { return }
        throw StatusError.conflict(
            EtcdSnapshot.definition.groupResource, object.name,
            "the restore \(restore.name) uses it; wait until that has ended, or cancel it")
    }
}
