import APIServer
import CorbelAPI
import HostRegistration

/// Records who has last changed what revisions are made of, so that each update has an author. Users cannot set that.
struct AuthorAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [
        EdgeCluster.groupKind, ClusterProfile.groupKind, Pack.groupKind, EdgeHost.groupKind, Secret.groupKind,
    ]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        guard request.subresource.isEmpty else { return request.object }
        var object = request.object
        var change = request.old?.lastChange
        if Self.changesInput(request) {
            let isUser = !request.isFromHub && HostIdentity(request.user) == nil
            change = isUser ? LastChange(by: TenantName.shortName(ofUser: request.user.name), at: request.now) : nil
        }
        if object.lastChange != change { object.lastChange = change }
        return object
    }

    private static func changesInput(_ request: AdmissionRequest) -> Bool {
        // Only a new profile can change a cluster by itself, for one that follows the latest version.
        guard let old = request.old else { return request.object.hasKind(ClusterProfile.groupKind) }
        return input(of: old) != input(of: request.object)
    }

    private static func input(of object: Unstructured) -> JSONValue? {
        switch object.groupKind {
        case Secret.groupKind: return object.json["data"]
        case EdgeHost.groupKind: return object.spec["site"]
        case EdgeCluster.groupKind:
            var spec = object.spec
            for key in PlanAdmission.unplanned { spec[key] = nil }
            return spec
        default: return object.spec
        }
    }
}
