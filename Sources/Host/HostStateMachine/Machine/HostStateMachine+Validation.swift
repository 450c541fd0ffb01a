import CorbelAPI

/// Health, deadlines and the commit.
extension HostStateMachine {
    /// The host's health since the current step began.
    struct HealthTracker: Sendable {
        var verdict: HealthVerdict?
        /// The uptime of the last check.
        var checked: Duration = .zero
        /// The uptime since which the health has met the requirement of the step.
        var healthySince: Duration?
        /// How much of the validation clock is in the journal.
        var checkpointed: Duration = .zero

        /// Whether the host was still healthy after `span`. Only a check proves that, not the time since the last one.
        func isHealthy(for span: Duration) -> Bool { healthySince.map { checked - $0 >= span } ?? false }
    }

    mutating func observe(_ report: HealthReport) {
        guard let progress = record.current else { return }
        // Only a joining host becomes an etcd member. At any other time, the check may be older than the host's reset.
        if report.etcdMember != nil, progress.task.type == .bootstrap, !progress.step.isRollingBack {
            world?.hasEtcdMember = true
        }
        let requiresLink = progress.task.requiresHubLink && !progress.step.isRollingBack
        // A joining host does not need the pod network yet: the layer that installs it comes once the first host is a
        // member, and then to each host that has joined. A trial that is missing from the journal may also be joining.
        let isJoining = progress.task.type == .bootstrap || spec?.task?.type == .bootstrap
        // A user may allow this after the task has begun, so it is not in the journal's copy.
        let ignoresSystemPods = spec?.task?.ignoresSystemPods == true
        let verdict = HealthVerdict.judge(
            report, requiringHubLink: requiresLink, requiringPodNetwork: !isJoining,
            requiringSystemPods: !isJoining && !ignoresSystemPods)
        let isHealthy = progress.step == .settling ? verdict.isHostHealthy : verdict == .healthy
        health.verdict = verdict
        health.checked = moment.uptime
        health.healthySince = isHealthy ? health.healthySince ?? moment.uptime : nil
    }

    mutating func advanceClock() {
        guard var progress = record.current, var clock = progress.clock, let world else { return }
        clock.advance(bootID: world.bootID, uptime: moment.uptime, isExcused: health.isClusterFailing)
        progress.clock = clock
        if moment.uptime >= configuration.steady, progress.boots > 0 {
            // The time that such a boot takes is limited by that of the validation.
            progress.boots = 0
            return set(progress)
        }
        if clock.elapsed - health.checkpointed >= configuration.checkpoint { return set(progress) }
        record.current = progress
    }

    /// Rolls back a task that has exceeded its deadline, or that waits for a cluster which the host is to leave. A host
    /// that is healthy at the moment gets the time to settle, unless the checks of its health have stalled.
    mutating func judgeDeadlines() {
        guard let progress = record.current, let clock = progress.clock else { return }
        let isOverLimit = clock.elapsed >= progress.task.validateLimit
        if isOverLimit, moment.uptime - health.checked >= configuration.trial { health.verdict = nil }
        guard health.verdict != .healthy else { return }
        if progress.step == .settling { return judgeSettling(progress, clock) }
        switch health.verdict {
        case .hostFailing(let findings):
            guard isOverLimit || clock.charged >= progress.task.validateTimeout else { return }
            rollBack(.host, "NotHealthy", "not healthy in time: \(findings.text)")
        case .clusterFailing(let findings):
            // The cluster that a host is to leave may be gone.
            if isOverLimit || isLeavingCluster {
                rollBack(.cluster, "ClusterNotHealthy", "the cluster did not become healthy in time: \(findings.text)")
            }
        case .unknown(let subjects):
            if isOverLimit {
                rollBack(.cluster, "HealthUnknown", "health still unknown: \(subjects.joined(separator: ", "))")
            }
        case .healthy: break
        case nil:
            if isOverLimit { rollBack(.cluster, "HealthUnknown", "the host's health was not checked in time") }
        }
    }

    private mutating func judgeSettling(_ progress: TaskProgress, _ clock: ValidationClock) {
        let isHealthy = health.verdict?.isHostHealthy ?? false
        guard clock.elapsed >= progress.task.validateLimit, !isHealthy else { return }
        let message = "\(progress.message); the host is unhealthy after the rollback too: \(health.text)"
        finish(.failed, progress, cause: progress.cause, reason: "UnhealthyAfterRevert", message: message)
    }

    mutating func effectsOfValidation(_ progress: TaskProgress) -> Effects? {
        guard health.isHealthy(for: probation) else { return nil }
        guard let world, world.isOnTrial || wantsFallback(progress, in: world) else {
            complete(progress)
            return nil
        }
        precondition(
            progress.newSlot == world.booted || world.hasFallenBack,
            "only the slot that is booted and validated is committed")
        let write = world.blocks.write(world.variables.committing(world.booted))
        return Effects(purpose: .commit, operations: [.commit(write)])
    }

    /// Whether the task wants the system that the host has fallen back to. Otherwise the next boot would end that.
    private func wantsFallback(_ progress: TaskProgress, in world: World) -> Bool {
        world.hasFallenBack && progress.task.target?.osDigest == world.slots[world.booted]?.digest
    }

    /// Returns the next uptime at which something is due even if no event arrives.
    func nextWake() -> Duration? {
        var due: [Duration] = []
        if let until = retry.until { due.append(until) }
        if let until = certificates.retry.until { due.append(until) }
        if let until = configurationPostponedUntil { due.append(until) }
        if let progress = record.current, let clock = progress.clock {
            let uptime = moment.uptime
            due.append(uptime + progress.task.validateTimeout - clock.charged)
            due.append(uptime + progress.task.validateLimit - clock.elapsed)
            due.append(uptime + configuration.checkpoint - (clock.elapsed - health.checkpointed))
        }
        return due.filter { $0 > moment.uptime }.min()
    }
}

extension HostStateMachine.HealthTracker {
    var isClusterFailing: Bool { if case .clusterFailing = verdict { true } else { false } }

    /// The verdict, phrased to end a sentence.
    var text: String { verdict?.description ?? "its health has not been checked" }
}
