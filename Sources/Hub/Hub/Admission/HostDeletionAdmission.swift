import APIServer
import ClusterControllers
import CorbelAPI
import Effects
import ResourceClient

/// Rejects the deletion of an EdgeHost in two cases:
///
/// - A cluster has claimed the host. Another machine could register under its name and be mistaken for the member.
/// - The host is revoked, and its certificate has not expired. Only the EdgeHost records the revocation, so the host
///   could use the certificate to register again.
struct HostDeletionAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeHost.groupKind]
    let client: any ResourceClient
    let time: any TimeSource

    func admit(_ request: AdmissionRequest) -> Unstructured { request.object }

    func admitDeletion(of object: Unstructured, by user: UserInfo) async throws {
        let host = EdgeHost(object)
        // Its machine is gone, and `ProviderAdmission` keeps others from taking its name.
        if host.annotation(Annotation.instance) != nil, user.name == HubServer.systemUser.name { return }
        // The claim is stale if the cluster was deleted by removing its finalizer, or has left for another hub.
        if let cluster = host.consumerCluster,
            let claimant = try await client.find(EdgeCluster.self, namespace: host.namespace, name: cluster),
            claimant.move?.phase != .left
        {
            throw StatusError.conflict(
                EdgeHost.definition.groupResource, host.name,
                "it is in use by EdgeCluster \(cluster). To replace the machine, register the replacement under a new "
                    + "name, swap the names in the pool, and revoke \(host.name); delete it once the cluster has "
                    + "released it and its certificate has expired")
        }
        guard host.isRevoked, let expiry = host.certificateExpiry, time.now < expiry,
            try await client.find(Namespace.self, name: host.namespace)?.isDeleting == false
        else { return }
        throw StatusError.conflict(
            EdgeHost.definition.groupResource, host.name,
            "it is revoked, but could register again with its certificate, which is valid until \(expiry.rfc3339); "
                + "delete it after that time")
    }
}
