import ControlLoop
import CorbelAPI
import FleetRollouts

/// The approvals that the hub gives on a user's behalf: for the next step of an upgrade that the user has approved, and
/// for `spec.update.approval: Automatic`, which never covers downtime.
struct AutomaticApproval {
    /// Follows the user's name in an approval.
    static let suffix = " (automatic approval)"
    static let stepSuffix = " (with an earlier step)"

    let cluster: EdgeCluster
    let gate: ApprovalGate?
    let snapshot: Snapshot

    /// Returns the update with an approval if it gets one, and otherwise records why not.
    func applied(to update: ClusterUpdate, status: inout EdgeClusterStatus, now: Timestamp) -> ClusterUpdate {
        guard let gate, update.awaitsApproval, !update.isAborted else { return update }
        let earlier = approval(ofStepBefore: update)
        guard earlier != nil || cluster.updatePolicy.approval == .automatic else { return update }
        let allowsDowntime = earlier?.allowsDowntime ?? false
        // The status that names the new revision is written only after this decision.
        var current = cluster
        current.latestRevision = update.toRevision
        let blocker =
            stoppedRollout(of: update).map { "the fleet rollout \($0.name) has stopped" }
            ?? gate.blocker(of: update, in: current, allowsDowntime: allowsDowntime, snapshot, now: now)
        if blocker == nil, let earlier {
            let user = (earlier.approver ?? "").replacing(Self.stepSuffix, with: "")
            var approved = update.approved(by: user + Self.stepSuffix, allowsDowntime: allowsDowntime, now: now)
            approved.approval.ignoresWindows = earlier.ignoresWindows
            return approved
        }
        if blocker == nil, let user = cluster.approvedBy {
            return update.approved(by: user + Self.suffix, allowsDowntime: false, now: now)
        }
        // A restored hub may have adopted the setting from the site.
        let reason = blocker ?? "no user has set spec.update.approval at this hub; set it to Manual and back"
        status.wait(
            Wait(
                .approvalBlocked, "\(update.name) is not approved automatically: \(reason)", on: update.key,
                unblockedBy: "the cause is gone, or a user runs `corbel approve \(update.name) -n \(update.namespace)`")
        )
        return update
    }

    private func approval(ofStepBefore update: ClusterUpdate) -> UpdateApproval? {
        guard let earlier = snapshot.get(ClusterUpdate.self, namespace: update.namespace, name: update.fromRevision),
            earlier.phase == .completed, earlier.isApproved, update.continues(earlier),
            // Any revision between them has ended the approval, even if its change was taken back.
            update.order == (earlier.order.epoch, earlier.order.sequence + 1)
        else { return nil }
        return earlier.approval
    }

    /// Returns the paused or halted rollout that has approved an earlier step.
    private func stoppedRollout(of update: ClusterUpdate) -> FleetRollout? {
        guard !update.plan.steps.isEmpty else { return nil }
        let earlier = snapshot.list(ClusterUpdate.self, namespace: update.namespace, with: .cluster, cluster.name)
            .filter { update.continues($0) }.map { $0.name }
        return snapshot.list(FleetRollout.self, namespace: update.namespace).first { rollout in
            [.halted, .paused].contains(rollout.phase) && rollout.updates?.contains(where: earlier.contains) == true
        }
    }
}
