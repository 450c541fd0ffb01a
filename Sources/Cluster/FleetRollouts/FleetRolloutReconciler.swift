import APIMachinery
import ClusterControllers
public import ControlLoop
public import CorbelAPI
import Reports

/// Approves the updates of a FleetRollout, one wave after the other. Runs at the hub.
///
/// A reconcile reads each of the rollout's updates once, and changes are batched, so the work does not grow with the
/// number of changes.
public struct FleetRolloutReconciler: Reconciler {
    /// How long no selected cluster must have got an update before a selector is evaluated. A commit may contain both
    /// a change and its rollout.
    private static let settlingTime = Duration.seconds(60)
    /// The soak time that remains at least after a restart: the stored health is as old as the hub's outage.
    private static let soakAfterRestart = Duration.seconds(300)
    /// No event marks the opening of a window, or the end of a timeout.
    private static let interval = Duration.seconds(30)

    public let name = "fleet-rollout"
    public var primary: GroupKind { FleetRollout.groupKind }
    public var batchPeriod: Duration { .seconds(2) }

    private let gate: ApprovalGate

    public init(gate: ApprovalGate) { self.gate = gate }

    public var watches: [WatchedKind] {
        let progress = ChangePredicate.spec { [$0.status["phase"], $0.status["health"], $0.status["currentRevision"]] }
        let waking = [EdgeCluster.groupKind, ClusterUpdate.groupKind, ImageQuarantine.groupKind].map { kind in
            WatchedKind(kind, predicate: progress) { object, snapshot in
                snapshot.list(FleetRollout.self, namespace: object.namespace).filter { $0.phase != .completed }
                    .map { $0.key }
            }
        }
        return waking + [WatchedKind(reading: EdgeHost.groupKind), WatchedKind(reading: ClusterRevision.groupKind)]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let stored = snapshot.get(FleetRollout.self, namespace: key.namespace, name: key.name),
            stored.phase != .completed, !stored.isDeleting, let waves = RolloutWaves(stored.waveSizes)
        else { return .done }
        var (rollout, decision) = (stored, Decision())
        var wait: Wait?
        var due: [ClusterUpdate] = []
        var approved: [ClusterUpdate] = []
        if let names = stored.updates {
            let failed = stored.entries.filter { $0.state == .failed }
            let failures = [String: String](failed.map { ($0.update, $0.message) }) { first, _ in first }
            let members = names.map { RolloutMember($0, in: key.namespace, failure: failures[$0], snapshot, now: now) }
            var plan = WavePlan(members, waves: waves, current: stored.currentWave)
            plan.fill(maxConcurrent: stored.maxConcurrent) {
                gate.blocker(of: $0, in: $1, allowsDowntime: stored.allowsDowntime, snapshot, now: now)
            }
            wait = advance(&rollout, plan, watchedSince: snapshot.watchedSince, now: now)
            if wait == nil { due = plan.due }
            approved = members.compactMap(\.update).filter { $0.isApproved && !$0.isFinal && !$0.isRestored }
        } else {
            wait = select(for: &rollout, in: snapshot, now: now)
        }
        record(wait ?? snapshot.waits.refusals(to: name, at: key).first?.wait, in: &rollout, now: now)
        decision.updateStatus(rollout, from: stored)
        if rollout.phase != stored.phase {
            let level: EventDraft.Level = rollout.phase == .halted ? .warning : .normal
            let message = wait?.message ?? rollout.progressText
            decision.recordEvent(EventDraft(about: rollout, level, reason: rollout.phase.rawValue, message: message))
        }
        for update in approved { decision.update(held(update, by: rollout, in: snapshot), from: update) }
        let approver = "\(stored.approvedBy ?? "an unknown user") (FleetRollout \(stored.name))"
        for update in due {
            decision.update(
                update.approved(by: approver, allowsDowntime: stored.allowsDowntime, now: now), from: update)
        }
        return Outcome(decision.mutations, waits: wait.map { [$0] } ?? [], requeueAfter: Self.interval)
    }

    /// Returns an approved update, paused while the rollout is stopped. One that has started continues, since half an
    /// update is no state to stay in. Each stop pauses an update once, so that a user can resume it.
    private func held(_ stored: ClusterUpdate, by rollout: FleetRollout, in snapshot: Snapshot) -> ClusterUpdate {
        var update = stored
        let holder = update.annotation(RolloutAction.holdAnnotation)
        if rollout.phase == .halted || rollout.phase == .paused, update.startedAt == nil {
            guard holder == nil, !update.isAborted,
                !update.isPaused || update.annotation(QuarantineReconciler.pauseAnnotation) != nil
            else { return update }
            update.isPaused = true
            update.annotations[RolloutAction.holdAnnotation] = rollout.name
        } else if holder == rollout.name {
            // A quarantine takes the pause over.
            let quarantine = snapshot.quarantine(of: update)
            update.isPaused = quarantine != nil
            update.annotations[QuarantineReconciler.pauseAnnotation] = quarantine?.name
            update.annotations[RolloutAction.holdAnnotation] = nil
        }
        return update
    }

    /// Records the progress, and starts the next wave or completes the rollout if that is due.
    private func advance(
        _ rollout: inout FleetRollout, _ plan: WavePlan, watchedSince: Timestamp?, now: Timestamp
    ) -> Wait? {
        rollout.waves = plan.counts
        rollout.entries = plan.entries
        let (wave, before) = (rollout.currentWave, RolloutWaits(rollout: rollout, plan: plan, now: now))
        let isSoaking = wave > 0 && plan.room == 0 && before.health == nil && before.updates == nil
        var since = rollout.healthySince ?? now
        if let watchedSince {
            since = max(since, watchedSince + min(Self.soakAfterRestart - rollout.soak, Duration.zero))
        }
        since = min(since, now)
        rollout.healthySince = isSoaking && rollout.currentQueryResult?.verdict != .failed ? since : nil

        let waits = RolloutWaits(rollout: rollout, plan: plan, now: now)
        func first(_ candidates: Wait?...) -> Wait? { candidates.compactMap { $0 }.first }
        if let wait = first(waits.stop, waits.missingUpdates, waits.health) { return wait }
        if plan.room > 0 {
            return first(waits.approval(ofWave: wave), waits.window, waits.query, waits.concurrency, waits.blockers)
        }
        if let wait = waits.updates { return wait }
        if plan.isExhausted {
            rollout.phase = .completed
        } else {
            if let wait = first(waits.soak, waits.approval(ofWave: wave + 1), waits.window, waits.query) { return wait }
            rollout.currentWave = wave + 1
        }
        rollout.healthySince = nil
        return nil
    }

    /// Evaluates the selector, once: neither a later change nor a later label adds an update to the rollout.
    private func select(for rollout: inout FleetRollout, in snapshot: Snapshot, now: Timestamp) -> Wait? {
        let selector = try? LabelSelector(parsing: rollout.clusterSelector ?? "")
        let clusters = snapshot.list(EdgeCluster.self, namespace: rollout.namespace)
            .filter { selector?.matches($0.labels) == true }
        let updates = clusters.compactMap {
            snapshot.get(ClusterUpdate.self, namespace: $0.namespace, name: $0.latestRevision ?? "")
        }.filter { $0.needsDecision }
        let times: [Timestamp?] =
            [rollout.creationTimestamp, snapshot.watchedSince] + updates.map { $0.creationTimestamp }
        let isRecent = times.compactMap { $0 }.contains { $0 <= now && now < $0 + Self.settlingTime }
        if isRecent || clusters.contains(where: { cluster in cluster.waits.contains { $0.reason == .resolving } }) {
            return Wait(
                .resolving, "the hub may still be planning updates for the selected clusters",
                unblockedBy: "their profiles are resolved, and none of them has got a new update for a minute")
        }
        guard !clusters.isEmpty else {
            return Wait(
                .invalidSpec, "spec.clusterSelector \"\(rollout.clusterSelector ?? "")\" selects no cluster",
                unblockedBy: "the rollout is replaced by one with another selector")
        }
        guard updates.count <= FleetRollout.updateLimit else {
            return Wait(
                .invalidSpec, "spec.clusterSelector selects \(updates.count) updates",
                unblockedBy: "the rollout is replaced by several with at most \(FleetRollout.updateLimit) each")
        }
        rollout.selectedUpdates = updates.map { $0.name }
        return nil
    }

    /// Sets the phase, the wait, and the conditions that GitOps tools read (kstatus).
    private func record(_ wait: Wait?, in rollout: inout FleetRollout, now: Timestamp) {
        let phases: [WaitReason?: FleetRollout.Phase] = [
            .halted: .halted, .paused: .paused, .pendingApproval: .pendingApproval,
        ]
        if rollout.phase != .completed { rollout.phase = phases[wait?.reason] ?? .progressing }
        rollout.observedGeneration = rollout.generation
        rollout.setWaits(wait.map { [$0] } ?? [], by: name, now: now)
        let (phase, message) = (rollout.phase, wait?.message ?? rollout.progressText)
        let conditions: [(ConditionType, Bool)] = [
            (.ready, phase == .completed), (.stalled, phase == .halted),
            (.reconciling, phase != .completed && phase != .halted),
        ]
        for (type, isTrue) in conditions {
            let reason = ConditionReason(named: phase)
            rollout.set(Condition(type, Condition.Status(isTrue), reason: reason, message: message), now: now)
        }
    }
}
