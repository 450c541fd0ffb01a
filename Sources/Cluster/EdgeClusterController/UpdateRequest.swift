import ClusterControllers
import ControlLoop
import CorbelAPI
import FleetRollouts
import Revisions

/// Creates the ClusterUpdate from a cluster's current revision to its latest one, if they differ.
///
/// Until the update is approved, it is planned again when the cluster gains or loses hosts. It is superseded when the
/// spec changes, or when the cluster has moved to a revision from which the target is not allowed.
struct UpdateRequest {
    /// How the latest revision relates to the cluster's spec.
    enum TargetStatus {
        /// The profiles resolve to the latest revision.
        case desired(ResolvedRevision)
        /// The profiles are invalid or being resolved. An existing update to the latest revision may still be approved.
        case lastValid
        /// The profiles resolve to the latest revision, but the running revision does not allow the change.
        case incompatible(problems: String)
    }

    let scope: ClusterScope
    let latest: ClusterRevision
    let target: TargetStatus
    let resolver: any RevisionResolver
    let gate: ApprovalGate?

    init(
        _ scope: ClusterScope, latest: ClusterRevision, _ target: TargetStatus, _ resolver: any RevisionResolver,
        _ gate: ApprovalGate?
    ) {
        self.gate = gate
        self.resolver = resolver
        self.scope = scope
        self.latest = latest
        self.target = target
    }

    func ensure(status: inout EdgeClusterStatus, decision: inout Decision, now: Timestamp) {
        guard let edgeCluster = scope.edgeCluster else { return }
        let updates = scope.updates
        guard let current = edgeCluster.currentRevision else {
            // An update may have been created just as the site was force-detached.
            for update in updates where !update.isFinal {
                supersede(update, "the cluster is being recreated with its latest spec", decision: &decision, now: now)
            }
            return
        }
        for update in updates where update.phase == .pendingApproval {
            guard let reason = blocker(of: update) else { continue }
            if update.awaitsApproval {
                supersede(update, reason, decision: &decision, now: now)
            } else if update.isApprovedBySpec {
                abort(update, decision: &decision)
            }
        }
        let revert = edgeCluster.revertApproval.flatMap { $0.revision == latest.name ? $0 : nil }
        for update in updates where revert != nil && update.mayBeUnderWay && update.toRevision != latest.name {
            abort(update, decision: &decision)
        }
        for wait in updates.compactMap({ quarantineWait($0) }) { status.wait(wait) }
        if case .incompatible = target { return }
        // A halted update does not block the next one.
        if let active = updates.first(where: { $0.mayBeUnderWay && $0.toRevision != latest.name }) {
            return status.wait(completionWait(active))
        }
        let revisions = scope.snapshot.list(
            ClusterRevision.self, namespace: scope.namespace, with: .cluster, scope.name)
        let origins = UpdateOrigins(current: current, revisions: revisions, updates: updates)
        let approval = SpecApproval(of: latest, in: edgeCluster)
        let running = revisions.first { $0.name == current }
        guard let start = origins.start, isNeeded(from: start, running: running) else {
            return status.use(approvals: approval.used(by: nil))
        }
        var isDesired: Bool { if case .desired = target { true } else { false } }
        func approved(_ update: ClusterUpdate) -> ClusterUpdate {
            guard isDesired, scope.snapshot.quarantine(of: update) == nil else { return update }
            if let approved = revert?.applied(to: update, now: now) { return approved }
            return AutomaticApproval(cluster: edgeCluster, gate: gate, snapshot: scope.snapshot)
                .applied(to: approval.applied(to: update, now: now), status: &status, now: now)
        }
        if let present = updates.first(where: { $0.toRevision == latest.name }) {
            let planned = present.awaitsApproval ? replanned(present, from: origins, for: edgeCluster) : present
            if planned == nil {
                status.recordReadingLayers(resolver.progress(of: edgeCluster.key), forNewUpdate: false)
            }
            let update = planned.map { approved($0) } ?? present
            decision.update(update, from: present)
            status.record(update)
            // Only the stored update counts: this status may be written even if the update is rejected.
            status.use(approvals: approval.used(by: present))
        } else if isDesired {
            guard let plan = plan(from: origins, for: edgeCluster) else {
                return status.recordReadingLayers(resolver.progress(of: edgeCluster.key), forNewUpdate: true)
            }
            let update = approved(makeUpdate(plan, from: start, for: edgeCluster))
            decision.create(update)
            status.record(update)
        }
    }

    /// Whether any host needs an update. `start` may be the target of an aborted update. If users request its content
    /// again, `latest` has the same digest under another name, and some hosts do not run it yet.
    private func isNeeded(from start: ClusterRevision, running: ClusterRevision?) -> Bool {
        if start.digest != latest.digest { return true }
        let isHalted = scope.updates.contains { $0.toRevision == start.name && !$0.isFinal }
        return start.name != latest.name && running?.digest != latest.digest && !isHalted
    }

    /// Returns why the update must no longer start, or `nil` if it may.
    private func blocker(of update: ClusterUpdate) -> String? {
        if update.toRevision != latest.name {
            return "the requested revision is now \(latest.name); an approval of \(update.toRevision) no longer applies"
        }
        guard case .incompatible(let problems) = target else { return nil }
        return "the cluster has changed and can no longer be updated to \(update.toRevision): \(problems)"
    }

    /// Returns the update with a new plan if its hosts or its later steps have changed: the approver has to see
    /// them. `nil` while the layers are being read.
    private func replanned(
        _ update: ClusterUpdate, from origins: UpdateOrigins, for edgeCluster: EdgeCluster
    ) -> ClusterUpdate? {
        let planned = Set(update.plan.hosts.map { [$0.name, $0.fromRevision] })
        let current = Set(hosts(of: edgeCluster).map { [$0.name, origins.revision(of: $0.name)?.name] })
        guard planned != current || update.plan.steps != requested.steps else { return update }
        guard let plan = plan(from: origins, for: edgeCluster) else { return nil }
        var changed = update
        changed.plan = plan
        changed.forecast = nil
        return changed
    }

    private func supersede(_ update: ClusterUpdate, _ reason: String, decision: inout Decision, now: Timestamp) {
        var superseded = update
        superseded.phase = .superseded
        superseded.set(Condition(.approved, .isFalse, reason: .superseded, message: reason), now: now)
        decision.updateStatus(superseded, from: update)
    }

    /// Aborts an update that is reverted, or that only the cluster's spec has approved and no longer does. An
    /// unreachable site may have started the update, so the hub cannot supersede it.
    private func abort(_ update: ClusterUpdate, decision: inout Decision) {
        var aborted = update
        aborted.isAborted = true
        decision.update(aborted, from: update)
    }

    private func quarantineWait(_ update: ClusterUpdate) -> Wait? {
        guard !update.isFinal, let quarantine = scope.snapshot.quarantine(of: update) else { return nil }
        let abort = update.mayBeUnderWay ? "abort the update and " : ""
        return Wait(
            .imageQuarantined, quarantine.message, on: update.key, unblockedBy: "you \(abort)\(quarantine.remedy)")
    }

    private func completionWait(_ update: ClusterUpdate) -> Wait {
        Wait(
            .updateInProgress,
            "the update to \(latest.name) is waiting for \(update.name), which is \(update.displayPhase)",
            on: update.key, unblockedBy: "the update \(update.name) completes, halts or is aborted")
    }

    private func makeUpdate(
        _ plan: PlanRecord, from start: ClusterRevision, for edgeCluster: EdgeCluster
    ) -> ClusterUpdate {
        var update = ClusterUpdate(namespace: scope.namespace, name: latest.name)
        update.labels = [WellKnown.clusterName: scope.name]
        update.ownerReferences = [OwnerReference(to: edgeCluster, isController: true)]
        update.clusterName = scope.name
        update.fromRevision = start.name
        update.toRevision = latest.name
        update.plan = plan
        return update
    }

    /// Returns `nil` while the layers are being read.
    private func plan(from origins: UpdateOrigins, for edgeCluster: EdgeCluster) -> PlanRecord? {
        let embedded = origins.revisions.compactMap { resolver.embedded($0) }
        guard let target = resolver.embedded(latest), embedded.count == origins.revisions.count else { return nil }
        let origins = origins.replacing(embedded)
        let pools = edgeCluster.acceptedPools.map(\.name)
        var planned = UpdatePlan(
            from: origins, to: target, hosts: hosts(of: edgeCluster), pools: pools, layers: edgeCluster.layers ?? [])
        planned.isRevert = edgeCluster.revertApproval?.revision == latest.name
        var plan = planned.record
        let shown: [Finding.Reason?] =
            [.encryptionKeyDropped, .revertEnded] + (planned.isRevert ? [] : [.reverted, .revertedEdit])
        plan.warnings += requested.warnings.filter { shown.contains($0.reason) }
        plan.steps = requested.steps
        plan.author = latest.lastChange?.author
        return plan
    }

    /// Those of the resolution or, without one, those that the update has already.
    private var requested: (warnings: [Finding], steps: [PlanRecord.Step]) {
        if case .desired(let resolved) = target { return (resolved.warnings, resolved.steps) }
        let plan = scope.updates.first { $0.toRevision == latest.name }?.plan
        return (plan?.warnings ?? [], plan?.steps ?? [])
    }

    private func hosts(of edgeCluster: EdgeCluster) -> [PlannedHost] {
        PlannedHost.active(of: edgeCluster, in: edgeCluster.acceptedPools)
    }
}
