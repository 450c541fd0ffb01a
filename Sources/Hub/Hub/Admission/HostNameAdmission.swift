import APIServer
import CorbelAPI

/// Rejects a new EdgeHost whose name could not be used in a pool or for registration.
struct HostNameAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeHost.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        guard request.old == nil, let problem = ObjectName.problem(ofOwner: request.object.name) else {
            return request.object
        }
        throw request.invalid([problem])
    }
}
