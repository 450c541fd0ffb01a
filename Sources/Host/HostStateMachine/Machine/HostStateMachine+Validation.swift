import CorbelAPI

/// Health, deadlines and the commit.
extension HostStateMachine {
    /// The host's health since the current step started.
    struct HealthTracker: Sendable {
        var verdict: HealthVerdict?
        /// The uptime of the last check.
        var checked: Duration = .zero
        /// The uptime since which the health has met the requirement of the step.
        var healthySince: Duration?
        /// The last verdict that has ended a healthy time, so that the time had to start again.
        var relapse: HealthVerdict?
        /// How much of the validation clock is in the journal.
        var checkpointed: Duration = .zero

        /// Whether the checks have passed for at least `span`. The time since the last check does not count.
        func isHealthy(for span: Duration) -> Bool { healthySince.map { checked - $0 >= span } ?? false }
    }

    mutating func observe(_ report: HealthReport) {
        reachesHub = report.hub == .healthy
        observeAPIServers(report)
        if world?.isOnTrial == true {
            if reachesHub { record.current?.awaitsHub = false }
        } else if record.current?.hasRebooted == true, reachesHub || !report.hasNewStages {
            record.current?.awaitsHub = false
        }
        guard let progress = record.current else { return }
        var report = isRepairing ? report.duringRepair : report
        if !progress.isValidatingBoot { report.stages = .healthy }
        if case .failing(let message) = report.stages, batch == nil { return stageOfBootFailed(message) }
        // Only a joining host becomes a datastore member. At any other time, the report may predate a reset.
        if report.datastoreMember != nil, progress.task.type == .bootstrap, !progress.step.isRollingBack {
            world?.hasDatastoreMember = true
        }
        // A joining host does not need the pod network, whose layer is installed only after the host has joined. A
        // reconstructed trial may be a join too.
        let isJoining = progress.task.type == .bootstrap || spec?.task?.type == .bootstrap
        // A user may set this after the task has started, so it is read from the spec instead of the journal.
        let ignoresSystemPods = spec?.task?.parameters.ignoresSystemPods == true
        let verdict = HealthVerdict.evaluate(
            report, requiringPodNetwork: !isJoining,
            requiringSystemPods: !isJoining && !ignoresSystemPods, requiringKubernetes: progress.runsKubernetes,
            requiringHub: progress.awaitsHub && !progress.step.isRollingBack)
        let isHealthy = progress.step == .settling ? verdict.isHostHealthy : verdict == .healthy
        health.verdict = verdict
        health.checked = moment.uptime
        if !isHealthy, health.healthySince != nil { health.relapse = verdict }
        health.healthySince = isHealthy ? health.healthySince ?? moment.uptime : nil
    }

    mutating func advanceClock() {
        guard var progress = record.current, var clock = progress.clock, let world else { return }
        clock.advance(bootID: world.bootID, uptime: moment.uptime, isExcused: health.isClusterFailing)
        progress.clock = clock
        if moment.uptime >= configuration.stableUptime, progress.boots > 0 {
            // This boot is stable, so it ends any crash loop. `validateLimit` still bounds the total time.
            progress.boots = 0
            return set(progress)
        }
        if clock.elapsed - health.checkpointed >= configuration.checkpointInterval { return set(progress) }
        record.current = progress
    }

    /// Rolls back a task that has exceeded its deadline, or that waits for a cluster that the host is leaving. A
    /// currently healthy host may finish its settle period, unless the health checks have stalled.
    mutating func enforceDeadlines() {
        guard let progress = record.current else { return }
        guard let clock = progress.clock else { return enforceBootstrapDeadline(progress) }
        let isOverLimit = clock.elapsed >= progress.task.validateLimit
        if isOverLimit, moment.uptime - health.checked >= configuration.trialPeriod { health.verdict = nil }
        guard health.verdict != .healthy else { return }
        if progress.step == .settling { return enforceSettlingDeadline(progress, clock) }
        switch health.verdict {
        case .hostFailing where isLeavingCluster, .unknown where isLeavingCluster:
            // What is left of a deleted cluster may look healthy, so that the host seems to be at fault.
            rollBack(.cluster, .clusterNotHealthy, "the host is leaving its cluster: \(health.text)")
        case .hostFailing(let findings):
            guard isOverLimit || clock.charged >= progress.task.validateTimeout else { return }
            rollBack(.host, .notHealthy, "not healthy in time: \(findings.text)")
        case .clusterFailing(let findings) where findings.map(\.subject) == [HealthVerdict.hubSubject]:
            guard isOverLimit || isLeavingCluster else { return }
            rollBackWithoutHub(progress, findings[0])
        case .clusterFailing(let findings):
            // The cluster that a host is leaving may no longer exist.
            if isOverLimit || isLeavingCluster {
                rollBack(
                    .cluster, .clusterNotHealthy,
                    "the cluster did not become healthy in time: \(findings.text)")
            }
        case .unknown(let subjects):
            if isOverLimit {
                rollBack(
                    .cluster, .healthUnknown, "health still unknown: \(subjects.joined(separator: ", "))")
            }
        case .healthy: break
        case nil:
            if isOverLimit { rollBack(.cluster, .healthUnknown, "no health check completed in time") }
        }
    }

    /// Rolls back a new OS image or new stages that fail even without Kubernetes. A host without a network would
    /// otherwise try to join forever, since its cluster seems to be unavailable.
    private mutating func enforceBootstrapDeadline(_ progress: TaskProgress) {
        guard progress.task.type == .bootstrap, progress.step == .applying, let world,
            world.isOnTrial || progress.awaitsHub, !world.hasDatastoreMember,
            moment.uptime >= progress.task.validateTimeout
        else { return }
        switch health.verdict {
        case .hostFailing(let findings): rollBack(.host, .notHealthy, "not healthy in time: \(findings.text)")
        // Without Kubernetes, only the hub can be the cluster's failure.
        case .clusterFailing(let findings): rollBackWithoutHub(progress, findings[0])
        default: break
        }
    }

    private mutating func rollBackWithoutHub(_ progress: TaskProgress, _ finding: HealthVerdict.Finding) {
        let subject = progress.newSlot == nil ? "after its reboot, the host" : "the new OS image"
        rollBack(.cluster, .hubUnreachable, "\(subject) did not reach the hub: \(finding.detail)")
    }

    private mutating func enforceSettlingDeadline(_ progress: TaskProgress, _ clock: ValidationClock) {
        let isHealthy = health.verdict?.isHostHealthy ?? false
        let givesUp = isLeavingCluster && health.verdict != nil
        guard clock.elapsed >= progress.task.validateLimit || givesUp, !isHealthy else { return }
        let message = "\(progress.message); still unhealthy after the rollback: \(health.text)"
        finish(.failed, progress, cause: progress.cause, reason: .unhealthyAfterRevert, message: message)
    }

    mutating func effectsOfValidation(_ progress: TaskProgress) -> Effects? {
        guard health.isHealthy(for: requiredHealthyTime) else { return nil }
        if world?.agent.trial != nil { return Effects(.commit) }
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

    /// Whether the task's target is the slot that the boot loader fell back to. That slot must be committed, or the
    /// next boot would leave it.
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
            due.append(uptime + configuration.checkpointInterval - (clock.elapsed - health.checkpointed))
        }
        return due.filter { $0 > moment.uptime }.min()
    }
}

extension HostStateMachine.HealthTracker {
    var isClusterFailing: Bool { if case .clusterFailing = verdict { true } else { false } }

    /// The verdict, phrased to end a sentence.
    var text: String { verdict?.description ?? "no health check has completed" }
}
