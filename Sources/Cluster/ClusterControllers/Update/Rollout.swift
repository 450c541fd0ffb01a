import ControlLoop
import CorbelAPI
import Disruption
import Distributions
import Revisions

/// Runs an approved update, host by host. All of its state is in HostMachines and Nodes, so a new leader continues
/// where the last one stopped.
///
///     stage               condition                       step                              next stage
///     pending             the host can take a task        assign the task, gate Prepare     preparing
///     preparing           the agent reports Prepared                                        prepared
///     prepared            no gate has a wait              request the disruption            draining
///     prepared, drained   the request is granted          open the gate                     applying
///     draining, drained   the host is absent or blocked   withdraw the request              prepared
///     awaitingQuorum      the host is blocked             close the gate                    drained, prepared
///     applying            the agent reports Done          end the request                   settling
///     settling            the Node is ready, uncordoned                                     done
///
/// ``DisruptionReconciler`` cordons, drains and uncordons.
struct Rollout {
    private let context: RolloutContext
    let hosts: [HostRollout]

    init(_ context: RolloutContext) {
        self.context = context
        hosts = context.hosts
    }

    private var scope: ClusterScope { context.scope }
    var failures: [HostRollout] { hosts.filter { $0.stage == .failed } }
    var isComplete: Bool { hosts.allSatisfy { $0.stage == .done } }

    /// The maintenance window that the next host waits for; `nil` if it may go down now, or if there is none.
    var closedWindow: AwaitedWindow? {
        let remaining = hosts.filter { $0.stage.isBeforeGate }
        guard !context.update.approval.ignoresWindows, !remaining.isEmpty || changesOnlyClusterSettings,
            let cluster = scope.edgeCluster
        else { return nil }
        return AwaitedWindow(
            before: remaining.map(\.impact).max() ?? .noOp, changesSettings: changesSettings, in: cluster,
            after: scope.updates, now: context.now)
    }

    private var changesSettings: Bool { !context.update.plan.settings.isEmpty }

    /// Whether the update has yet to change settings that no host has a task for, such as the backup policy.
    private var changesOnlyClusterSettings: Bool {
        changesSettings && !context.update.plan.impact.touchesHosts && scope.revision?.name != context.target.name
    }

    /// The waits for the holds that keep the next host from going down. A repair ignores them, since the site is down.
    var holds: [Wait] {
        let remaining = hosts.filter { $0.stage.isBeforeGate || $0.stage == .awaitingQuorum }
        let isHeldBack = remaining.contains { changesSettings || $0.impact.interruptsHosts }
        guard !context.update.approval.isRepair, isHeldBack || changesOnlyClusterSettings else { return [] }
        return scope.holds(now: context.now)
    }

    /// Why a host cannot move to the target's Kubernetes version; `nil` if all can. An earlier update may have taken
    /// the host to a later minor version. Without this check, it would be drained and rebooted only to fail.
    var versionError: String? {
        let target = context.target.kubernetesVersion
        for host in hosts where host.stage != .done {
            let running = host.machine.running?.kubernetesVersion ?? ""
            guard let problem = VersionSkew.check(upgradeFrom: running, to: target).first else { continue }
            return "\(host.host) cannot move from Kubernetes \(running) to \(target): \(problem)"
        }
        return nil
    }

    /// What a user can do about a halted rollout.
    var remedy: String {
        if versionError != nil { return "the EdgeCluster requests a Kubernetes version that every host can move to" }
        let name = "\(context.update.name) -n \(context.update.hubNamespace)"
        let retry = "it is retried with `corbel rollout resume \(name)`"
        let start: ClusterRevision? = scope.find(context.update.fromRevision)
        let newest = scope.hostMachines.compactMap { SemanticVersion($0.running?.kubernetesVersion ?? "") }.max()
        guard let newest, let former = start.flatMap({ SemanticVersion($0.kubernetesVersion) }),
            (former.major, former.minor) < (newest.major, newest.minor)
        else { return retry + ", or reverted with `corbel rollout revert \(name)`" }
        return retry
            + ", or the EdgeCluster requests another revision with Kubernetes \(newest.major).\(newest.minor): "
            + "no host can return to an earlier minor version"
    }

    /// Ends the requests of the hosts that have finished or failed. A failed host is uncordoned before its Node is
    /// ready. Until then, the `not-ready` taint keeps pods away.
    func finish(_ decision: inout Decision) {
        let name = context.update.name
        for host in hosts where [.settling, .done, .failed].contains(host.stage) {
            var updated = host.machine
            if host.stage == .settling, updated.disruption(of: name)?.drainStart != nil {
                // A user may waive the system pods while the host is returning.
                updated.request(context.disruption(of: host).request)
                updated.endDisruption(of: name, now: context.now)
            } else {
                updated.withdrawDisruption(of: name)
            }
            if host.stage == .failed { restoreDesired(of: &updated) }
            decision.update(updated, from: host.machine)
        }
    }

    private func isReadyInThisBoot(_ host: HostRollout) -> Bool {
        guard let node = host.node else { return false }
        return node.isReady && !node.isStale(inBoot: host.machine.bootID)
    }

    private func unreadyDaemon(on host: HostRollout) -> UnreadySystemPod? {
        context.unreadySystemPods.first { $0.host == host.host && $0.pod.isFromDaemonSet }
    }

    /// Sets `spec.desired` of a failed host to the state that it has rolled back to.
    private func restoreDesired(of host: inout HostMachine) {
        guard let running = host.running, host.task?.target?.variants.contains(running) != true else { return }
        host.desired = running
    }

    /// Assigns the update's task with a closed gate, which disrupts nothing. Skips hosts in maintenance, and hosts
    /// whose current task is a member removal.
    func prepare(_ decision: inout Decision) {
        for host in hosts where host.stage == .pending && host.machine.canTakeUpdateTask {
            if removal(by: host) != nil || scope.maintenance(of: host.machine) != nil { continue }
            var updated = host.machine
            updated.task = task(for: host)
            decision.update(updated, from: host.machine)
        }
    }

    /// Returns the Machine whose etcd member `host` is removing. `DatastoreMemberRemoval` reads the result from the
    /// task's status, so the task must not be replaced until that Machine is gone.
    private func removal(by host: HostRollout) -> Machine? {
        guard host.machine.task?.type == .removeDatastoreMember else { return nil }
        return scope.machines.first { $0.isControlPlane && $0.isDeleting }
    }

    private func task(for host: HostRollout) -> HostTask {
        let retries = context.attempt > 1 && isRetried(on: host)
        return HostTask(
            id: context.taskID, type: host.taskType, target: context.targetState(of: host.machine), gate: .prepare,
            epoch: scope.epoch,
            leaseTransitions: context.term.transitions,
            validateTimeout: scope.updatePolicy.validateTimeout,
            validateLimit: scope.validateLimit,
            parameters: TaskParameters { $0.retriesFailedImage = retries })
    }

    /// Whether a retry lets `host` try an image from its `failedImages` again. Only if it failed or refused in this
    /// update: the user's request does not cover hosts whose failure the user has not seen.
    private func isRetried(on host: HostRollout) -> Bool {
        host.machine.failedImages.contains(where: context.targetState(of: host.machine).hasSystem)
            && entry(of: host)?.hasFailed == true
    }

    enum Progress {
        case continuing
        /// A drain has timed out.
        case halted(reason: ConditionReason, message: String)
    }

    private enum Step {
        case wait(Wait)
        /// Gives up the host's request or its open gate, and waits.
        case yield(Wait)
        case takeDown
    }

    /// Returns the next step of a host; `nil` if it has none.
    private func step(for host: HostRollout, _ gates: RolloutGates) -> Step? {
        // The drain of an unreachable host would only time out, and a host in maintenance may still run pods.
        if host.stage.isWithdrawable, let absence = host.absence { return .yield(absence) }
        switch host.stage {
        case .done, .failed: return nil
        case .joining, .finishing, .pending, .preparing, .applying, .settling: return .wait(wait(for: host))
        case .prepared: return gates.wait(before: host).map(Step.yield) ?? .takeDown
        case .draining, .drained, .awaitingQuorum:
            if case .blocked(let wait) = gates.verdict(on: host) { return .yield(wait) }
            return host.stage == .awaitingQuorum ? .wait(wait(for: host)) : .takeDown
        }
    }

    /// Whether nothing else keeps the update from taking a host down, or from applying its layers.
    var isAboutToChange: Bool {
        let gates = RolloutGates(context: context, hosts: hosts)
        if isComplete { return gates.content == nil && context.missingContent == nil }
        return hosts.contains { if case .takeDown = step(for: $0, gates) { true } else { false } }
    }

    /// Continues with hosts in flight, and starts the next one if the gates allow it.
    func proceed(_ decision: inout Decision) -> Progress {
        let gates = RolloutGates(context: context, hosts: hosts)
        // One request at a time is pending, so that hosts are admitted in the order of the plan.
        var next = hosts.first { $0.stage == .prepared && $0.request?.phase == .pending }?.host
        for host in hosts {
            let isQueued = host.stage == .prepared && host.absence == nil && host.request == nil
            if isQueued, next != nil { continue }
            switch step(for: host, gates) {
            case nil: break
            case .yield(let wait):
                yield(host, &decision)
                if [.probeFailed, .systemPodStarting].contains(wait.reason) {
                    decision.requeue(after: wait.retryInterval)
                }
                decision.wait(wait)
            case .wait(let wait):
                if host.stage.isApplying, context.update.approval.ignoresSystemPods {
                    waiveSystemPods(on: host, &decision)
                }
                decision.wait(wait)
            case .takeDown:
                next = host.host
                let progress = takeDown(host, gates, &decision)
                if case .halted = progress { return progress }
            }
        }
        return .continuing
    }

    /// Withdraws the request of a host that is still up, or closes the gate of one that waits for quorum. The agent
    /// ignores that if it has passed the gate meanwhile.
    private func yield(_ host: HostRollout, _ decision: inout Decision) {
        if host.stage == .awaitingQuorum {
            setGate(.prepare, of: host, desired: host.machine.running, &decision)
        } else if host.stage.isWithdrawable {
            var updated = host.machine
            updated.withdrawDisruption(of: context.update.name)
            decision.update(updated, from: host.machine)
        }
    }

    /// Lets the agent validate the host without its system pods. A user may approve that while the task is running.
    private func waiveSystemPods(on host: HostRollout, _ decision: inout Decision) {
        var updated = host.machine
        updated.task?.parameters.ignoresSystemPods = true
        decision.update(updated, from: host.machine)
    }

    /// Requests the host's disruption, and opens the gate once that is granted.
    private func takeDown(_ host: HostRollout, _ gates: RolloutGates, _ decision: inout Decision) -> Progress {
        let disruption = context.disruption(of: host)
        guard host.request == disruption.request else {
            var updated = host.machine
            updated.request(disruption.request)
            decision.update(updated, from: host.machine)
            return .continuing
        }
        let (isGranted, waits) = disruption.preview
        guard isGranted else { return awaitGrant(for: host, waits, &decision) }
        // Check all gates again: the drain may have taken minutes.
        if let wait = gates.wait(before: host) {
            // No event marks the moment from which another host's task counts as stalled.
            decision.requeue(after: .seconds(60))
            decision.wait(wait)
        } else {
            openGate(host, &decision)
        }
        return .continuing
    }

    private func awaitGrant(for host: HostRollout, _ waits: [Wait], _ decision: inout Decision) -> Progress {
        decision.wait(waits)
        decision.requeue(after: .seconds(10))
        // The drain gives up on the terminating pods of a dead kubelet by itself.
        let blockers = waits.filter { $0.reason != .podTerminating || host.node?.isReady == true }.map(\.message)
        guard host.request?.phase == .draining, host.stage == .draining, isOverdue(host), !blockers.isEmpty else {
            return .continuing
        }
        let message =
            "\(host.host) was not drained within \(drainTimeout.goNotation): \(blockers.joined(separator: "; "))"
        return .halted(reason: .drainTimeout, message: message)
    }

    private var drainTimeout: Duration { scope.updatePolicy.drainTimeout }

    /// Whether the current drain, together with interrupted earlier ones, has exceeded `drainTimeout`.
    private func isOverdue(_ host: HostRollout) -> Bool {
        guard drainTimeout > .zero, let entry = entry(of: host), entry.drainStart != nil else { return false }
        let seconds = entry.totalDrainSeconds(watchedSince: scope.snapshot.watchedSince, now: context.now)
        return .seconds(seconds) >= drainTimeout
    }

    private func entry(of host: HostRollout) -> HostRolloutStatus? { context.update.status(ofHost: host.host) }

    /// Opens the gate of the host's task.
    private func openGate(_ host: HostRollout, _ decision: inout Decision) {
        setGate(.proceed, of: host, desired: context.targetState(of: host.machine), &decision)
        decision.recordEvent(
            EventDraft(
                about: context.update, reason: "UpdatingHost",
                message: "\(host.host) starts its \(host.impact.rawValue)"))
    }

    private func wait(for host: HostRollout) -> Wait {
        if host.machine.task?.type == .moveDatastoreLeader, !host.machine.isIdle { return host.machine.taskWait }
        if host.phase == .pending, let leaving = removal(by: host) {
            return Wait(
                .machineDeleting, "\(host.host) is updated once \(leaving.hostName) has left the control plane",
                on: leaving.key, since: leaving.deletionTimestamp,
                unblockedBy: "the deletion of \(leaving.name) ends")
        }
        if host.stage == .settling, isReadyInThisBoot(host), let unready = unreadyDaemon(on: host) {
            return context.wait(for: unready, so: "\(host.host) stays cordoned")
        }
        let status = host.taskStatus
        let detail = status?.messageSuffix ?? ""
        let (reason, state): (WaitReason, String) =
            switch host.phase {
            case .pending: (.hostPending, "has not started its update")
            case .preparing: (.hostPreparing, "is preparing\(detail)")
            case .settling: (.hostSettling, "has finished, but its node is not ready")
            default: (.hostApplying, "is updating\(detail)")
            }
        return Wait(
            reason, "\(host.host) \(state)", on: host.machine.key, since: status?.since, unblockedBy: unblockedBy(host))
    }

    private func unblockedBy(_ host: HostRollout) -> String {
        if host.node?.isUnreachable == true { return host.returnOrRemoval }
        return switch host.phase {
        case .settling: "the node \(host.host) is ready and schedulable"
        case .pending: "\(host.host) finishes its task \(host.machine.task?.type.rawValue ?? "")"
        default: "the agent of \(host.host) reports progress"
        }
    }

    private func setGate(
        _ gate: HostTask.Gate, of host: HostRollout, desired: HostState?, _ decision: inout Decision
    ) {
        var updated = host.machine
        updated.task?.gate = gate
        updated.task?.epoch = scope.epoch
        updated.task?.leaseTransitions = context.term.transitions
        updated.desired = desired
        decision.update(updated, from: host.machine)
    }

    /// Makes every host yield and, if `tasks` is set, removes the tasks that have not started.
    func withdraw(tasks: Bool, _ decision: inout Decision) {
        for host in hosts {
            yield(host, &decision)
            guard tasks, host.stage.isWithdrawable, host.task != nil else { continue }
            var updated = host.machine
            updated.task = nil
            decision.update(updated, from: host.machine)
        }
    }

    /// Whether every remaining host is absent, or prepared and held back by the gates. That may last for weeks.
    var awaitsAbsentHosts: Bool {
        let remaining = hosts.filter { $0.stage != .done }
        return remaining.contains { $0.gracePeriod == .zero }
            && remaining.allSatisfy { $0.gracePeriod == .zero || $0.stage == .prepared }
    }

    /// Whether the update is making any host unavailable.
    var disruptsHosts: Bool { hosts.contains(where: \.isDisrupted) }
}
