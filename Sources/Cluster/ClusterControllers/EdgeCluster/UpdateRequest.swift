import ControlLoop
import CorbelAPI
import Revisions

/// The ClusterUpdate from the revision that a cluster runs to the one that it should run, created when the two
/// differ. Until it is approved, it is planned again when the cluster gains or loses hosts, and superseded when the
/// intent changes, or when the cluster has moved to a revision that cannot be updated to its target.
struct UpdateRequest {
    /// How the current profiles relate to the latest revision.
    enum Standing {
        /// The profiles resolve to it.
        case wanted
        /// The profiles are refused, and last resolved to it: an update that has been offered may still be approved.
        case former
        /// The profiles would resolve to it, but are refused because the cluster now runs something that cannot
        /// become it.
        case lost(String)
    }

    let scope: ClusterScope
    let latest: ClusterRevision
    let standing: Standing

    init(_ scope: ClusterScope, latest: ClusterRevision, _ standing: Standing) {
        self.scope = scope
        self.latest = latest
        self.standing = standing
    }

    func ensure(status: inout EdgeClusterStatus, decision: inout Decision, now: Timestamp) {
        guard let edgeCluster = scope.edgeCluster else { return }
        let updates = scope.updates
        guard let current = edgeCluster.currentRevision else {
            // It may have been created just as the site was given up.
            for update in updates where !update.isFinal {
                supersede(update, "the cluster is created anew, as it is requested", decision: &decision, now: now)
            }
            return
        }
        for update in updates where update.phase == .pendingApproval {
            guard let reason = objection(to: update) else { continue }
            if update.awaitsApproval {
                supersede(update, reason, decision: &decision, now: now)
            } else if update.isApprovedByIntent {
                abort(update, decision: &decision)
            }
        }
        if case .lost = standing { return }
        // A halted update makes way for the next one.
        if let running = updates.first(where: { $0.mayBeUnderWay && $0.toRevision != latest.name }) {
            return status.wait(completionWait(running))
        }
        let revisions = scope.snapshot.list(ClusterRevision.self, namespace: scope.namespace)
            .filter { $0.clusterName == scope.name }
        let origins = UpdateOrigins(current: current, revisions: revisions, updates: updates)
        let approval = IntentApproval(of: latest, in: edgeCluster)
        let whole = revisions.first { $0.name == current }
        guard let start = origins.start, isNeeded(from: start, clusterRuns: whole) else {
            return status.use(approvals: approval.used(by: nil))
        }
        var isWanted: Bool { if case .wanted = standing { true } else { false } }
        func approved(_ update: ClusterUpdate) -> ClusterUpdate {
            isWanted ? approval.given(to: update, now: now) : update
        }
        if let present = updates.first(where: { $0.toRevision == latest.name }) {
            let planned = present.awaitsApproval ? replanned(present, from: origins, for: edgeCluster) : present
            let update = approved(planned)
            decision.update(update, from: present)
            status.note(update)
            // Only the stored update counts: this status may be written even if the update is rejected.
            status.use(approvals: approval.used(by: present))
        } else if isWanted {
            let update = approved(makeUpdate(from: origins, start, for: edgeCluster))
            decision.create(update)
            status.note(update)
        }
    }

    /// Whether there is anything to update. If users request again what an aborted update has led to, that has another
    /// name, and some hosts still lack it.
    private func isNeeded(from start: ClusterRevision, clusterRuns whole: ClusterRevision?) -> Bool {
        if start.digest != latest.digest { return true }
        let isHalted = scope.updates.contains { $0.toRevision == start.name && !$0.isFinal }
        return start.name != latest.name && whole?.digest != latest.digest && !isHalted
    }

    /// Returns why the update must no longer begin, or `nil` if it may.
    private func objection(to update: ClusterUpdate) -> String? {
        if update.toRevision != latest.name {
            return "the requested revision is now \(latest.name); an approval of \(update.toRevision) is void"
        }
        guard case .lost(let refusal) = standing else { return nil }
        return "the cluster has changed and can no longer be updated to \(update.toRevision): \(refusal)"
    }

    /// Returns the update with a new plan if its hosts have changed: the approver has to see every host, and what
    /// happens to it.
    private func replanned(
        _ update: ClusterUpdate, from origins: UpdateOrigins, for edgeCluster: EdgeCluster
    ) -> ClusterUpdate {
        let planned = Set(update.plannedHosts.map { [$0.host.name, $0.from] })
        guard planned != Set(hosts(of: edgeCluster).map { [$0.name, origins.revision(of: $0.name)?.name] }) else {
            return update
        }
        var changed = update
        changed.plan = plan(from: origins, for: edgeCluster)
        changed.forecast = nil
        return changed
    }

    private func supersede(_ update: ClusterUpdate, _ reason: String, decision: inout Decision, now: Timestamp) {
        var superseded = update
        superseded.phase = .superseded
        superseded.set(Condition("Approved", .isFalse, reason: "Superseded", message: reason), now: now)
        decision.updateStatus(superseded, from: update)
    }

    /// Aborts an update that only the intent has approved: withdrawing the intent withdraws its approval. The site
    /// may have begun without being heard from since, so the site ends the update.
    private func abort(_ update: ClusterUpdate, decision: inout Decision) {
        var aborted = update
        aborted.json["spec", "aborted"] = true
        decision.update(aborted, from: update)
    }

    private func completionWait(_ update: ClusterUpdate) -> Wait {
        Wait(
            "UpdateUnderWay",
            "the update to \(latest.name) is waiting for the update \(update.name), which is \(update.standing)",
            on: update.key, unblockedBy: "the update \(update.name) completes, halts or is aborted")
    }

    private func makeUpdate(
        from origins: UpdateOrigins, _ start: ClusterRevision, for edgeCluster: EdgeCluster
    ) -> ClusterUpdate {
        var update = ClusterUpdate(namespace: scope.namespace, name: latest.name)
        update.labels = [WellKnown.clusterName: scope.name]
        update.ownerReferences = [OwnerReference(to: edgeCluster, isController: true)]
        update.clusterName = scope.name
        update.fromRevision = start.name
        update.toRevision = latest.name
        update.plan = plan(from: origins, for: edgeCluster)
        return update
    }

    private func plan(from origins: UpdateOrigins, for edgeCluster: EdgeCluster) -> JSONValue {
        let pools = edgeCluster.acceptedPools.map(\.name)
        return UpdatePlan(from: origins, to: latest, hosts: hosts(of: edgeCluster), pools: pools).json
    }

    private func hosts(of edgeCluster: EdgeCluster) -> [RolloutHost] {
        RolloutHost.serving(edgeCluster, in: edgeCluster.acceptedPools)
    }
}
