import APIServer
import CorbelAPI
import HostRegistration
import HubSync
import ResourceClient

/// Limits a host's write to an EdgeCluster's status to the fields that a site reports. The hub's fields are kept.
struct ReportAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind]

    let client: any ResourceClient

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        guard let old = request.old, request.user.groups.contains(HostIdentity.group) else { return request.object }
        let stored = EdgeCluster(old)
        var accepted = LinkExchange.accepted(EdgeCluster(request.object), over: stored)
        // Members of the control plane may read the cluster's Secrets, so only users can add a host to them.
        let members = accepted.controlPlaneMembers.filter(stored.isOfControlPlane)
        if members != accepted.controlPlaneMembers { accepted.controlPlaneMembers = members }
        if let name = accepted.currentRevision, name != stored.currentRevision, !name.isEmpty,
            let revision = try await client.find(ClusterRevision.self, namespace: stored.namespace, name: name),
            revision.clusterName != stored.name
        {
            throw request.invalid([
                .invalid("status.currentRevision", .string(name), "must be a revision of this cluster")
            ])
        }
        var admitted = request.object
        admitted.status = accepted.status
        return admitted
    }
}
