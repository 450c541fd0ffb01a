import APIServer
import CorbelAPI
import HostRegistration

/// Rejects a request to reset or erase a host of a cluster. It would bypass the drain, the budget and the quorum.
struct HostResetAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeHost.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        let host = EdgeHost(request.object)
        guard let old = request.old.map({ EdgeHost($0) }),
            HostRequest.Kind.allCases.filter(\.isDestructive).compactMap(host.request)
                .contains(where: { $0.id != old.request($0.kind)?.id }),
            let cluster = host.consumerCluster ?? old.consumerCluster
        else { return request.object }
        throw StatusError.conflict(
            EdgeHost.definition.groupResource, host.name,
            "it is in use by EdgeCluster \(cluster); remove it from its pool, and the cluster drains and resets it"
                + ", which loses the host's local volumes")
    }
}
