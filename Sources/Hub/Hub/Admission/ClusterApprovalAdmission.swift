import APIServer
import CorbelAPI

/// Allows only users who may patch ClusterUpdates to set an approval in an EdgeCluster, and records who has
/// approved a revert.
struct ClusterApprovalAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind]
    let authorizer: any Authorizer

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        guard request.subresource.isEmpty else { return request.object }
        var cluster = EdgeCluster(request.object)
        let old = request.old.flatMap { EdgeCluster($0).revertApproval }
        if !request.isFromHub { cluster.revertApproval?.approver = old?.approver }
        let approvesRevert = cluster.revertApproval != nil && cluster.revertApproval != old && !request.isFromHub
        if approvesRevert { cluster.revertApproval?.approver = request.user.name }
        if approvesRevert || Self.addsApproval(request) {
            try await authorizer.require(request.user, mayApproveIn: cluster.namespace)
        }
        return Unstructured(cluster)
    }

    private static func addsApproval(_ request: AdmissionRequest) -> Bool {
        let new = EdgeCluster(request.object).updatePolicy
        let old = request.old.map { EdgeCluster($0).updatePolicy } ?? UpdatePolicy()
        if let digest = new.approvedRevision, digest != old.approvedRevision { return true }
        if let digest = new.approvedDowntime, digest != old.approvedDowntime { return true }
        return false
    }
}
