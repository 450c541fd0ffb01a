public import ControlLoop
public import CorbelAPI

/// Builds the status of a ClusterUpdate.
public struct UpdateStatus {
    private var update: ClusterUpdate

    public init(_ update: ClusterUpdate) { self.update = update }

    mutating func start(now: Timestamp) {
        update.phase = .progressing
        if update.startedAt == nil { update.startedAt = now }
        if !update.has(\.attempt) { update.attempt = 1 }
        set(.approved, .isTrue, .approved, "", now)
        set(.halted, .isFalse, .notHalted, "", now)
        set(.completed, .isFalse, .notCompleted, "", now)
    }

    mutating func pause(now: Timestamp) {
        if update.startedAt != nil { update.phase = .paused }
    }

    /// Pauses until a maintenance window opens.
    mutating func awaitWindow(_ message: String, now: Timestamp) {
        pause(now: now)
        set(.approved, .isTrue, .outsideWindow, message, now)
    }

    /// Pauses for a hold. A window that the update has waited for may open meanwhile.
    mutating func hold(now: Timestamp) {
        pause(now: now)
        set(.approved, .isTrue, .approved, "", now)
    }

    mutating func halt(reason: ConditionReason, message: String, now: Timestamp) {
        start(now: now)
        update.phase = .halted
        set(.halted, .isTrue, reason, message, now)
    }

    /// - Parameter previous: The revision whose layers the site applies again, if any.
    mutating func haltForLayers(
        _ message: String, _ pod: LayerRolloutStatus.FailedPod?, revertingTo previous: String?, now: Timestamp
    ) {
        let revert = previous.map { "; the site has returned to the layers of \($0)" } ?? ""
        halt(reason: .layerFailed, message: Wait.truncated(message) + revert, now: now)
        update.layerRollout?.failedPod = pod
        update.layerRollout?.isReverted = previous != nil
    }

    mutating func record(_ layers: LayerRolloutStatus) { update.layerRollout = layers }

    mutating func retry(attempt: Int, now: Timestamp) {
        // Unless the layers were reverted, the pods of the last attempt are still the new ones.
        let since = update.layerRollout.flatMap { $0.isReverted ? nil : $0.startedAt }
        update.layerRollout = since.map { since in LayerRolloutStatus { $0.startedAt = since } }
        update.attempt = attempt
        start(now: now)
    }

    mutating func abort(now: Timestamp) {
        update.phase = .aborted
        set(.halted, .isFalse, .aborted, "", now)
        set(.completed, .isFalse, .aborted, "", now)
    }

    public mutating func supersede(because reason: String, now: Timestamp) {
        update.phase = .superseded
        set(.approved, .isFalse, .superseded, reason, now)
        set(.completed, .isFalse, .superseded, "", now)
    }

    mutating func recordVolumeSnapshots(_ count: Int) { update.volumeSnapshotCount = count }

    mutating func complete(now: Timestamp) {
        update.phase = .completed
        update.completedAt = now
        set(.completed, .isTrue, .completed, "", now)
    }

    /// Records the progress of each host in `status.hosts`.
    mutating func record(_ hosts: [HostRollout], watchedSince: Timestamp?, now: Timestamp) {
        let before = update.hostStatuses
        let entries = hosts.map { host in
            entry(of: host, after: before.first { $0.name == host.host }, watchedSince: watchedSince, now: now)
        }
        for (host, entry) in zip(hosts, entries) where entry.startedAt != nil && update.orderChanges.count < 20 {
            guard before.first(where: { $0.name == host.host })?.startedAt == nil,
                let passed = host.predecessors(among: hosts).first(where: { $0.stage.isBeforeGate && !$0.isCordoned })
            else { continue }
            let cause =
                passed.absence?.message
                ?? (passed.stage == .prepared
                    ? "\(passed.host) could not go down first, because \(host.host) was unavailable or not ready"
                    : "\(passed.host) was busy with another task")
            update.orderChanges.append("\(host.host) went before \(passed.host): \(cause)")
        }
        let affected = hosts.filter(\.impact.touchesHosts)
        update.hostStatuses = entries
        update.affectedHosts = affected.count
        update.updatedHosts = affected.count { $0.stage == .done }
    }

    /// Returns the status of a host. Its times are compared with the forecast, and later forecasts take their step
    /// durations from its `transitions`.
    private func entry(
        of host: HostRollout, after previous: HostRolloutStatus?, watchedSince: Timestamp?, now: Timestamp
    ) -> HostRolloutStatus {
        var entry = HostRolloutStatus()
        entry.name = host.host
        entry.phase = host.phase
        entry.since = (previous?.phase == host.phase ? previous?.since : nil) ?? now
        entry.drainedSeconds = interruptedDrains(of: host, previous, watchedSince, now: now)
        entry.lastDrainSeconds = previous?.lastDrainSeconds
        if previous?.phase == .draining, host.phase == .drained || host.phase == .applying, let since = previous?.since
        {
            entry.lastDrainSeconds = max(0, Int((now - since).components.seconds))
        }
        entry.startedAt = previous?.startedAt ?? (host.hasStartedDisruption ? now : nil)
        if host.taskStatus?.phase == .done || host.stage == .done {
            entry.completedAt = previous?.completedAt ?? (host.task != nil ? now : nil)
        }
        entry.hasFailed = host.stage == .failed || previous?.hasFailed == true && host.stage != .done
        if let task = host.taskStatus {
            entry.taskPhase = task.phase
            entry.transitions = Self.transitions(previous?.transitions ?? [], adding: task, now: now)
            entry.message = task.message
            entry.cause = task.cause
        }
        return entry
    }

    /// Resets the hosts that have left the cluster to Pending, in an update that ended without completing. If they join
    /// again, they get the cluster's revision, and the next plan must not count them as updated.
    static func resettingRemovedHosts(_ update: ClusterUpdate, members: [String], now: Timestamp) -> ClusterUpdate {
        guard update.phase != .completed, update.has(\.hostStatuses) else { return update }
        var status = update
        status.hostStatuses = update.hostStatuses.map { entry in
            guard entry.phase == .done, !members.contains(entry.name) else { return entry }
            var reset = entry
            reset.phase = .pending
            reset.since = now
            return reset
        }
        return status
    }

    /// Returns the seconds of the host's interrupted drains, which count towards the timeout of its next drain.
    /// Otherwise a flapping neighbour would restart the timeout forever. A pause or a finished drain resets them.
    private func interruptedDrains(
        of host: HostRollout, _ previous: HostRolloutStatus?, _ watchedSince: Timestamp?, now: Timestamp
    ) -> Int? {
        guard let previous, update.phase == .progressing, host.stage.isWithdrawable, host.stage != .drained else {
            return nil
        }
        if host.phase == .draining { return previous.drainedSeconds }
        let seconds = previous.totalDrainSeconds(watchedSince: watchedSince, now: now)
        return seconds > 0 ? seconds : nil
    }

    /// Returns `before` with the task's current phase, timed by the host's clock. A new attempt starts the list again,
    /// which keeps it bounded.
    private static func transitions(
        _ before: [HostRolloutStatus.Transition], adding task: HostTaskStatus, now: Timestamp
    ) -> [HostRolloutStatus.Transition] {
        let last = before.last?.phase
        if last == task.phase { return before }
        let isNewAttempt =
            task.phase == .accepted || last?.isFinal == true || before.count >= HostTaskStatus.Phase.allCases.count
        var transition = HostRolloutStatus.Transition()
        transition.phase = task.phase
        transition.since = task.since ?? now
        return (isNewAttempt ? [] : before) + [transition]
    }

    /// Returns the update with its new status and `waits`.
    public func written(waits: [Wait], author: String, now: Timestamp) -> ClusterUpdate {
        var written = update
        written.phase = update.phase
        written.observedGeneration = update.generation
        written.setWaits(written.isFinal ? [] : waits, by: author, now: now)
        return written
    }

    private mutating func set(
        _ type: ConditionType, _ status: Condition.Status, _ reason: ConditionReason, _ message: String,
        _ now: Timestamp
    ) {
        update.set(Condition(type, status, reason: reason, message: message), now: now)
    }
}
