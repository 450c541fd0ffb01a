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
///     prepared            no gate has a wait              cordon, or else open the gate     draining, applying
///     draining                                            evict pods                        drained
///     drained             no gate or volume waits         open the gate                     applying
///     draining, drained   the host is absent or blocked   uncordon                          prepared
///     awaitingQuorum      the host is blocked             close the gate                    drained, prepared
///     applying            the agent reports Done                                            settling
///     settling            Node and system pods are ready  uncordon                          done
///
/// A host keeps its cordon and its open gate only while it waits for something that ends by itself. See `Verdict`.
struct Rollout {
    private let context: RolloutContext
    let hosts: [HostRollout]

    init(_ context: RolloutContext) {
        self.context = context
        hosts = context.hosts
    }

    private var scope: ClusterScope { context.scope }
    /// Whether no other Node could run this host's pods, so that a drain would be pointless. Checks Nodes too, because
    /// a host that has just joined is not in `hosts` until its agent has reported.
    private var isSingleHost: Bool {
        hosts.count == 1
            && !scope.snapshot.list(Node.self).contains {
                $0.name != hosts.first?.host && $0.isReady && !$0.isUnschedulable
            }
    }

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
        return scope.hostMachines.compactMap { machine -> Wait? in
            guard let hold = machine.updateHold, hold.isActive(at: context.now) else { return nil }
            return Wait(
                .heldAtSite, hold.text(on: machine.hostName), on: machine.key, since: hold.since,
                unblockedBy: "the hold expires, or is lifted in the local UI of \(machine.hostName)")
        }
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

    /// Uncordons the hosts that have finished or failed, and the Nodes that an ended update left cordoned, unless that
    /// update's task is still running there.
    ///
    /// A failed host is uncordoned before its Node is ready, because nothing would do it once the update has ended.
    /// Until then, the `not-ready` taint keeps pods away.
    func finish(_ decision: inout Decision) {
        for host in hosts {
            guard let node = host.node else { continue }
            // If a user has uncordoned the Node, remove the annotation, or the user's next cordon would be taken for
            // the update's. During the drain, `NodeDrain` cordons the Node again.
            let isLifted = host.isCordoned && !node.isUnschedulable && host.stage != .draining && host.stage != .drained
            if host.stage == .failed || host.stage == .settling && isReadyForPods(host) || isLifted {
                uncordon(node, author: context.update.name, &decision)
            } else if host.stage != .finishing, let former = node.annotation(Annotation.cordonedBy),
                context.isOver(update: former)
            {
                uncordon(node, author: former, &decision)
            }
        }
        for host in hosts where host.stage == .failed { restoreDesired(host, &decision) }
    }

    /// Whether the Node and its DaemonSets' system pods are ready since the reboot. Other system pods cannot be
    /// scheduled there until it is uncordoned.
    private func isReadyForPods(_ host: HostRollout) -> Bool {
        isReadyInThisBoot(host) && unreadyDaemon(on: host) == nil
    }

    private func isReadyInThisBoot(_ host: HostRollout) -> Bool {
        guard let node = host.node else { return false }
        return node.isReady && !node.isStale(inBoot: host.machine.bootID)
    }

    private func unreadyDaemon(on host: HostRollout) -> UnreadySystemPod? {
        context.unreadySystemPods.first { $0.host == host.host && $0.pod.isFromDaemonSet }
    }

    /// Sets `spec.desired` of a failed host to the state that it has rolled back to.
    private func restoreDesired(_ host: HostRollout, _ decision: inout Decision) {
        guard let running = host.machine.running, host.machine.desired != running,
            host.machine.task?.target?.variants.contains(running) != true
        else { return }
        var changed = host.machine
        changed.desired = running
        decision.update(changed, from: host.machine)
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
            id: context.taskID, type: host.taskType, target: context.targetState, gate: .prepare,
            epoch: scope.epoch,
            leaseTransitions: context.term.transitions,
            validateTimeout: scope.updatePolicy.validateTimeout,
            validateLimit: scope.validateLimit,
            parameters: TaskParameters { $0.retriesFailedImage = retries })
    }

    /// Whether a retry lets `host` try an image from its `failedImages` again. Only if it failed or refused in this
    /// update: the user's request does not cover hosts whose failure the user has not seen.
    private func isRetried(on host: HostRollout) -> Bool {
        host.machine.failedImages.contains(where: context.targetState.hasSystem)
            && entry(of: host)?.hasFailed == true
    }

    enum Progress {
        case continuing
        /// A drain has timed out.
        case halted(reason: ConditionReason, message: String)
    }

    private enum Step {
        case wait(Wait)
        /// Gives up the host's cordon or its open gate, and waits.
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
        case .prepared: return gates.wait(before: host).map(Step.wait) ?? .takeDown
        case .draining, .drained, .awaitingQuorum:
            if case .blocked(let wait) = gates.verdict(on: host) { return .yield(wait) }
            return host.stage == .awaitingQuorum ? .wait(wait(for: host)) : .takeDown
        }
    }

    /// Continues with hosts in flight, and starts the next one if the gates allow it.
    func proceed(_ decision: inout Decision) -> Progress {
        let gates = RolloutGates(context: context, hosts: hosts)
        var hasStarted = false
        // Start at most one host per pass, because the gates see its cordon only in the next snapshot.
        for host in hosts where host.stage != .prepared || host.absence != nil || !hasStarted {
            switch step(for: host, gates) {
            case nil: break
            case .yield(let wait):
                yield(host, &decision)
                decision.wait(wait)
            case .wait(let wait):
                if host.stage.isApplying, context.update.approval.ignoresSystemPods {
                    waiveSystemPods(on: host, &decision)
                }
                if wait.reason == .probeFailed { decision.requeue(after: ProbeGate.interval) }
                if wait.reason == .systemPodStarting { decision.requeue(after: .seconds(2)) }
                decision.wait(wait)
            case .takeDown:
                hasStarted = true
                let progress = takeDown(host, gates, &decision)
                if case .halted = progress { return progress }
            }
        }
        return .continuing
    }

    /// Uncordons a host that is still up, or closes the gate of one that waits for quorum. The agent ignores that if it
    /// has passed the gate meanwhile.
    private func yield(_ host: HostRollout, _ decision: inout Decision) {
        if host.stage == .awaitingQuorum {
            setGate(.prepare, of: host, desired: host.machine.running, &decision)
        } else if host.stage.isWithdrawable, let node = host.node {
            uncordon(node, author: context.update.name, &decision)
        }
    }

    /// Lets the agent validate the host without its system pods. A user may approve that while the task is running.
    private func waiveSystemPods(on host: HostRollout, _ decision: inout Decision) {
        var updated = host.machine
        updated.task?.parameters.ignoresSystemPods = true
        decision.update(updated, from: host.machine)
    }

    /// Takes the next step towards the host's downtime.
    private func takeDown(_ host: HostRollout, _ gates: RolloutGates, _ decision: inout Decision) -> Progress {
        if let leadership = moveLeadership(from: host, &decision) {
            decision.wait(leadership)
            return .continuing
        }
        if host.impact >= .rollingUpgrade, !isSingleHost, !host.needsRepair(by: context.update), let node = host.node {
            let since = entry(of: host)?.drainStart
            // A dead kubelet never confirms a pod's termination, and the update may be the only way to repair it. So
            // after the drain timeout, terminating pods on an unready Node no longer block.
            let awaitsTermination = node.isReady || !isOverdue(host)
            let drain = NodeDrain(
                of: node, in: scope.snapshot, author: context.update.name, since: since,
                awaitsTermination: awaitsTermination)
            switch drain.advance(&decision) {
            case .cordoning: return .continuing
            case .drained: break
            case .draining(let waits): return continueDrain(of: host, waits, &decision)
            }
            if let wait = waitForVolumes(of: host, after: drain) {
                decision.requeue(after: .seconds(5))
                decision.wait(wait)
                return .continuing
            }
            // Check all gates again: the drain may have taken minutes.
            if let wait = gates.wait(before: host) {
                // No event marks the moment from which another host's task counts as stalled.
                decision.requeue(after: .seconds(60))
                decision.wait(wait)
                return .continuing
            }
        }
        openGate(host, &decision)
        return .continuing
    }

    private func continueDrain(of host: HostRollout, _ waits: [Wait], _ decision: inout Decision) -> Progress {
        decision.wait(waits)
        decision.requeue(after: .seconds(10))
        guard isOverdue(host) else { return .continuing }
        let blockers = waits.map(\.message).joined(separator: "; ")
        let message = "\(host.host) was not drained within \(drainTimeout.goNotation): \(blockers)"
        return .halted(reason: .drainTimeout, message: message)
    }

    /// A volume that is attached to a rebooting host cannot follow its pod to another. After `drainTimeout`, the host
    /// reboots anyway: no pod uses the volume there, and a reboot often frees it.
    private func waitForVolumes(of host: HostRollout, after drain: NodeDrain) -> Wait? {
        guard host.impact >= .reboot, host.node?.isReady == true else { return nil }
        if drainTimeout > .zero, let entry = entry(of: host), entry.phase == .drained,
            let since = entry.since?.notBefore(scope.snapshot.watchedSince, now: context.now),
            context.now - since >= drainTimeout
        {
            return nil
        }
        return drain.waitForVolumes(limitedBy: "spec.update.drainTimeout")
    }

    private var drainTimeout: Duration { scope.updatePolicy.drainTimeout }

    /// Whether the current drain, together with interrupted earlier ones, has exceeded `drainTimeout`.
    private func isOverdue(_ host: HostRollout) -> Bool {
        guard drainTimeout > .zero, let entry = entry(of: host), entry.drainStart != nil else { return false }
        let seconds = entry.totalDrainSeconds(watchedSince: scope.snapshot.watchedSince, now: context.now)
        return .seconds(seconds) >= drainTimeout
    }

    private func entry(of host: HostRollout) -> HostRolloutStatus? { context.update.status(ofHost: host.host) }

    /// Moves etcd's leadership away before the host goes down, which avoids an election. A host has one task at a time,
    /// so this replaces the update's task, and `prepare` assigns that again afterwards.
    private func moveLeadership(from host: HostRollout, _ decision: inout Decision) -> Wait? {
        guard host.impact >= .serviceRestart, host.machine.datastoreMember?.isLeader == true,
            scope.quorum.redundancy != .single
        else { return nil }
        var updated = host.machine
        updated.task = HostTask(
            id: "\(context.taskID)-move-leader", type: .moveDatastoreLeader, epoch: scope.epoch,
            leaseTransitions: context.term.transitions)
        decision.update(updated, from: host.machine)
        return Wait(
            .movingLeader, "\(host.host) is handing over etcd's leadership", on: host.machine.key,
            unblockedBy: "the agent of \(host.host) finishes its task MoveDatastoreLeader")
    }

    /// Opens the gate of the host's task.
    private func openGate(_ host: HostRollout, _ decision: inout Decision) {
        setGate(.proceed, of: host, desired: context.targetState, &decision)
        decision.recordEvent(
            EventDraft(
                about: context.update, reason: "UpdatingHost",
                message: "\(host.host) starts its \(host.impact.rawValue)"))
    }

    private func wait(for host: HostRollout) -> Wait {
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
