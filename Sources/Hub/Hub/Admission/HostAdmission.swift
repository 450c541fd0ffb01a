import APIServer
import CorbelAPI
import Effects
import ResourceClient

/// Rejects the announcement of a host whose name is not valid in a pool or for registration.
struct HostNameAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeHost.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        guard request.old == nil, let problem = ObjectName.problem(ofOwner: request.object.name) else {
            return request.object
        }
        throw StatusError.invalid(request.object.groupKind, request.object.name, [problem])
    }
}

/// Protects the EdgeHost of a host that serves a cluster: without it, another machine could register under the same
/// name and be mistaken for the member. Also protects that of a revoked host until its certificate expires: nothing
/// else records the revocation, and the host could use the certificate to register again.
struct ClaimAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeHost.groupKind]
    /// Acts as the server itself.
    let client: any ResourceClient
    let time: any TimeSource

    func admit(_ request: AdmissionRequest) -> Unstructured { request.object }

    func admitDeletion(of object: Unstructured) async throws {
        let host = EdgeHost(object)
        // A cluster that was removed without its finalizer has left its claims behind.
        if let cluster = host.consumerCluster,
            try await client.find(EdgeCluster.self, namespace: object.namespace, name: cluster) != nil
        {
            throw refusal(
                of: object,
                "the host serves the EdgeCluster \(cluster). If another machine replaces it, give that machine a "
                    + "new name, put the name in place of \(object.name) in the cluster's pool, and then revoke "
                    + "\(object.name); it can be deleted once the cluster has released it and its certificate has "
                    + "expired")
        }
        guard host.isRevoked, let end = host.certificateExpiry, time.now < end,
            try await client.find(Namespace.self, name: object.namespace)?.isDeleting == false
        else { return }
        throw refusal(
            of: object,
            "the host is revoked, but its certificate is valid until \(end.rfc3339): without the EdgeHost it could "
                + "register again. It can be deleted after that time")
    }

    private func refusal(of object: Unstructured, _ why: String) -> StatusError {
        .conflict(EdgeHost.definition.groupResource, object.name, why)
    }
}
