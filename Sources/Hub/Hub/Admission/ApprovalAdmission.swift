import APIServer
import CorbelAPI

/// Validates what users write to a ClusterUpdate, and records who approved it and when.
///
/// Only the hub creates and plans updates. An approval must name the update's `toRevision`, and cannot be withdrawn.
struct ApprovalAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [ClusterUpdate.groupKind]
    /// Whether the hub rehearses updates.
    var rehearses = false

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        // The hub only copies approvals that were given at a site or in an EdgeCluster.
        guard request.subresource.isEmpty, !request.isFromHub else { return request.object }
        guard let old = request.old.map({ ClusterUpdate($0) }) else { throw Self.creationError(request) }
        var update = ClusterUpdate(request.object)
        if let error = Self.planError(update, old: old) ?? Self.withdrawalError(update, old: old) {
            throw request.invalid([error])
        }
        guard update.has(\.approval), update.approval != old.approval else { return request.object }
        // Users cannot set the approver or the time.
        var approval = update.approval
        approval.approver = old.approval.approver
        approval.time = old.approval.time
        if approval != old.approval {
            if let error = Self.approvalError(update) { throw request.invalid([error]) }
            if rehearses, old.awaitsRehearsal, approval.isApproved, !approval.skipsRehearsal {
                throw request.invalid([.forbidden(UpdateApproval.rehearsalField, Self.rehearsalAdvice)])
            }
            approval.approver = request.user.name
            approval.time = request.now
        }
        update.approval = approval
        return Unstructured(update)
    }

    private static let rehearsalAdvice =
        "the hub has not rehearsed the update yet: approve it once it has spec.forecast, or set this to true"

    /// An update that the hub has not planned would list no hosts, and bypass the approval of downtime.
    private static func creationError(_ request: AdmissionRequest) -> StatusError {
        .forbidden(
            request.definition.groupResource, request.object.name,
            "only the hub creates updates; change the EdgeCluster, then approve the resulting update or set "
                + "spec.update.approvedRevision")
    }

    private static func planError(_ update: ClusterUpdate, old: ClusterUpdate) -> FieldError? {
        guard update.plan != old.plan else { return nil }
        return .forbidden("spec.plan", "only the hub plans updates; approve this one, or change the EdgeCluster")
    }

    /// An unreachable site may have started an approved update without the hub knowing.
    private static func withdrawalError(_ update: ClusterUpdate, old: ClusterUpdate) -> FieldError? {
        guard old.isApproved, !old.isFinal, !update.approval.isApproved else { return nil }
        let name = "\(update.name) -n \(update.namespace)"
        return .forbidden(
            "spec.approval.approved",
            "an approval cannot be withdrawn, because the site may have started; run `corbel rollout pause \(name)` "
                + "or `corbel rollout abort \(name)`")
    }

    private static func approvalError(_ update: ClusterUpdate) -> FieldError? {
        let approval = update.approval
        guard approval.isApproved else { return nil }
        guard approval.revision == update.toRevision else {
            return .invalid(
                "spec.approval.revision", approval.revision.encodedField ?? .null,
                "must be \(update.toRevision), the update's target revision")
        }
        if approval.isRepair, !approval.allowsDowntime {
            return .invalid("spec.approval.downtime", .bool(false), "must be true, because a repair drains no host")
        }
        // Otherwise the rollout would start, and then wait halfway through for the approval of the downtime.
        guard !approval.allowsDowntime, let downtime = update.plan.downtime else { return nil }
        return .invalid(
            "spec.approval.downtime", .bool(false), "must be true, because the update causes downtime: \(downtime)")
    }
}
