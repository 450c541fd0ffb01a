import APIServer
import CorbelAPI
import HostRegistration
import ClusterControllers

/// Accepts from a host that writes the status of its cluster what a site reports, and nothing that
/// the hub decides.
struct ReportAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        guard let old = request.old, request.user.groups.contains(HostIdentity.group) else { return request.object }
        var admitted = request.object
        let accepted = LinkExchange.accepted(EdgeCluster(request.object), over: EdgeCluster(old))
        admitted.json["status"] = accepted.json["status"]
        return admitted
    }
}
