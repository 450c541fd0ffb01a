import APIServer
import CorbelAPI
import HostRegistration

/// Rejects a request to reset a host of a cluster. It would bypass the drain, the pool's budget and the quorum.
struct HostResetAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeHost.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        let host = EdgeHost(request.object)
        guard let old = request.old.map({ EdgeHost($0) }), let reset = host.request(.reset),
            reset.id != old.request(.reset)?.id, let cluster = host.consumerCluster ?? old.consumerCluster
        else { return request.object }
        throw StatusError.conflict(
            EdgeHost.definition.groupResource, host.name,
            "it is in use by EdgeCluster \(cluster); remove it from its pool, and the cluster drains and resets it")
    }
}
