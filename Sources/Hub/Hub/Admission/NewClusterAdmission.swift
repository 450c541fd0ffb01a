import APIServer
import CorbelAPI

/// Sets the condition Reconciling on a new cluster. Tools that use kstatus, such as Flux, check an object right after
/// creating it, and consider it ready if it has no conditions.
struct NewClusterAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind]

    func admit(_ request: AdmissionRequest) -> Unstructured {
        guard request.old == nil else { return request.object }
        var cluster = EdgeCluster(request.object)
        let pending = ConditionReason(named: EdgeCluster.Phase.pending)
        cluster.set(
            Condition(
                .reconciling, .isTrue, reason: pending, message: "the hub has not reconciled the cluster yet"),
            now: request.now)
        return Unstructured(cluster)
    }
}
