import APIServer
import ClusterControllers
import CorbelAPI
import FleetRollouts
import Forecasts
import ResourceClient

/// Refuses to approve, resume or retry an update that installs a quarantined OS image.
struct QuarantineAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [ClusterUpdate.groupKind]
    let client: any ResourceClient

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        let update = ClusterUpdate(request.object)
        guard request.subresource.isEmpty, !request.isFromHub, let old = request.old,
            let field = Self.field(starting: update, old: ClusterUpdate(old)), !update.repavedHosts.isEmpty,
            let target = try await client.find(
                ClusterRevision.self, namespace: update.namespace, name: update.toRevision),
            let quarantine = try await client.quarantine(of: update.installedImages(of: target), in: update.namespace)
        else { return request.object }
        throw request.invalid([.forbidden(field, "\(quarantine.message); \(quarantine.remedy)")])
    }

    /// Returns the field with which a write lets the update proceed; `nil` if it does not.
    private static func field(starting update: ClusterUpdate, old: ClusterUpdate) -> String? {
        if update.isApproved, !old.isApproved { return "spec.approval" }
        if old.isPaused, !update.isPaused { return "spec.paused" }
        return update.annotation(Annotation.retry) == old.annotation(Annotation.retry) ? nil : "metadata.annotations"
    }
}
