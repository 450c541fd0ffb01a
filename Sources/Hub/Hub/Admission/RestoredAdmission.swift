import APIServer
import ClusterControllers
import CorbelAPI

/// Rejects changes to the spec of a restored object until its site has reported. The hub would treat such a change as
/// older than the report, and overwrite it.
struct RestoredAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind, ClusterUpdate.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        let new = request.object
        guard request.subresource.isEmpty, let old = request.old, old.isRestored, new.isRestored, old.spec != new.spec,
            !request.isFromHub
        else { return new }
        let detail =
            "the hub was restored, and the site has not reported yet what it runs; wait for its report, or remove the "
            + "annotation \(Annotation.restored) in the same request to apply this spec"
        throw request.invalid([.forbidden("spec", detail)])
    }
}
