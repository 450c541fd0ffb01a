import ClusterControllers
import CorbelAPI
import FleetRollouts

/// The approval in an EdgeCluster's `spec.update`. A user who has reviewed a plan writes its digest into the spec,
/// which approves the update to exactly that content. Downtime is approved by digest too, so that neither approval
/// applies to a later change.
///
/// A digest approves once. It stays in the spec, and the cluster may return to the same content: after a revert, or
/// through a user who may not approve. `status.usedApprovals` therefore keeps a used digest until another one replaces
/// it. Clearing the field temporarily does not renew the approval.
struct SpecApproval {
    /// The approver that the update records.
    static let author = "spec.update.approvedRevision of the EdgeCluster"

    private static let revisionKey = UpdatePolicy.fields.approvedRevision.key
    private static let downtimeKey = UpdatePolicy.fields.approvedDowntime.key

    private let digest: String
    private let namesTarget: Bool
    private let allowsChange: Bool
    private let allowsDowntime: Bool

    init(of target: ClusterRevision, in cluster: EdgeCluster) {
        let named = cluster.namedApprovals.filter { $0.value == target.digest }
        let unused = named.filter { cluster.usedApprovals[$0.key] != $0.value }
        digest = target.digest
        namesTarget = named[Self.revisionKey] != nil
        allowsChange = unused[Self.revisionKey] != nil
        allowsDowntime = unused[Self.downtimeKey] != nil
    }

    /// Returns the update to the target, with the cluster's approval if the update lacks it.
    func applied(to update: ClusterUpdate, now: Timestamp) -> ClusterUpdate {
        guard !update.isFinal else { return update }
        if update.isApproved {
            guard namesTarget, allowsDowntime, !update.approval.allowsDowntime else { return update }
        } else if !allowsChange || update.plan.downtime != nil && !allowsDowntime {
            // Without the approval of its downtime, the update would start and then stall.
            return update
        }
        var approval = UpdateApproval()
        approval.isApproved = true
        approval.revision = update.toRevision
        approval.approver = Self.author
        approval.time = now
        approval.allowsDowntime = allowsDowntime
        // A user's earlier approval keeps its exemptions.
        approval.ignoresWindows = update.isApproved && update.approval.ignoresWindows
        approval.ignoresSystemPods = update.isApproved && update.approval.ignoresSystemPods
        var approved = update
        approved.approval = approval
        return approved
    }

    /// Returns the digests that the update to the target has used, by key in `spec.update`, whoever approved it.
    ///
    /// - Parameter update: The update, or `nil` if the cluster runs the target.
    func used(by update: ClusterUpdate?) -> [String: String] {
        var used: [String: String] = [:]
        if update.map({ $0.isApproved || $0.isFinal }) ?? true { used[Self.revisionKey] = digest }
        if update.map({ $0.isApproved && $0.approval.allowsDowntime || $0.isFinal }) ?? true {
            used[Self.downtimeKey] = digest
        }
        return used
    }
}

extension ClusterUpdate {
    /// Whether only the cluster's spec has approved the update.
    var isApprovedBySpec: Bool {
        guard isApproved, let approver = self.approval.approver?.replacing(AutomaticApproval.stepSuffix, with: "")
        else { return false }
        return approver == SpecApproval.author || approver.hasSuffix(AutomaticApproval.suffix)
    }
}

extension RevertApproval {
    /// Returns the update with this approval; `nil` if it needs none, or causes downtime that is not approved.
    func applied(to update: ClusterUpdate, now: Timestamp) -> ClusterUpdate? {
        guard update.awaitsApproval, !update.isAborted, update.plan.downtime == nil || self.allowsDowntime,
            let approver = self.approver
        else { return nil }
        var approved = update.approved(by: approver, allowsDowntime: self.allowsDowntime, now: now)
        approved.approval.ignoresWindows = self.ignoresWindows
        return approved
    }
}
