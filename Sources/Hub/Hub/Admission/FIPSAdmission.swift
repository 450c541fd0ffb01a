import APIServer
import CorbelAPI

/// Makes `spec.fips` immutable once a cluster has keys, since those made outside FIPS mode would stay in use.
struct FIPSAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        let isFIPS = EdgeCluster(request.object).isFIPS
        guard request.subresource.isEmpty, !request.adoptsSiteSpec, let old = request.old.map({ EdgeCluster($0) }),
            old.phase != .pending, old.isFIPS != isFIPS
        else { return request.object }
        let detail = "must remain \(old.isFIPS) once provisioning has started; to change it, create another cluster"
        throw request.invalid([.invalid("spec.fips", .bool(isFIPS), detail)])
    }
}
