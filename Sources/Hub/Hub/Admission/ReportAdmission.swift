import APIServer
import CorbelAPI
import HostRegistration
import HubSync

/// Limits a host's write to an EdgeCluster's status to the fields that a site reports. The hub's fields are kept.
struct ReportAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        guard let old = request.old, request.user.groups.contains(HostIdentity.group) else { return request.object }
        var admitted = request.object
        admitted.status = LinkExchange.accepted(EdgeCluster(request.object), over: EdgeCluster(old)).status
        return admitted
    }
}
