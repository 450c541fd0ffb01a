import APIServer
import CorbelAPI

/// Marks a cluster as reconciling from the moment it is created. Tools that rely on kstatus, such as Flux, check at
/// once, and consider an object without conditions ready.
struct NewClusterAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind]

    func admit(_ request: AdmissionRequest) -> Unstructured {
        guard request.old == nil else { return request.object }
        var cluster = EdgeCluster(request.object)
        let pending = EdgeCluster.Phase.pending.rawValue
        cluster.set(
            Condition(
                "Reconciling", .isTrue, reason: pending, message: "the hub has not reconciled the cluster yet"),
            now: request.now)
        return Unstructured(cluster)
    }
}
