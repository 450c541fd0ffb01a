import APIServer
import CorbelAPI
import ClusterControllers

/// Keeps the intent of a restored cluster unchanged until its site has reported its own. A change made in the
/// meantime would count as older than the report.
struct RestoredAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind, ClusterUpdate.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        let new = request.object
        guard request.subresource.isEmpty, let old = request.old, old.isRestored, new.isRestored, old.spec != new.spec,
            request.user.name != HubServer.systemUser.name
        else { return new }
        throw StatusError.invalid(
            new.groupKind, new.name,
            [
                .forbidden(
                    "spec",
                    "the hub was restored, and the site has not reported yet what it runs; wait for its report, "
                        + "or remove the annotation \(Annotation.restored) in the same request to apply this spec")
            ])
    }
}
