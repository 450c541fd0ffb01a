import ControlLoop
import CorbelAPI
import Distributions
import Revisions

/// Carries out an approved update, host by host. All of its state is in HostMachines and Nodes, so a new leader
/// continues where the last one stopped.
///
///     the steps of a host                  code               done when
///     it is told to prepare                `prepare`          its agent reports Prepared
///     it waits for its turn                ``RolloutGates``   nothing speaks against its downtime
///     it hands over etcd's leadership      `moveLeadership`   another member leads
///     it is cordoned and drained           ``NodeDrain``      no pod is left that has to go
///     its agent is told to proceed         `open`             the agent reports Done (module `HostStateMachine`)
///     it serves again                      `finish`           its node and system pods are ready; it is uncordoned
struct Rollout {
    private let context: RolloutContext
    let hosts: [HostRollout]

    init(_ context: RolloutContext) {
        self.context = context
        hosts = context.hosts
    }

    private var scope: ClusterScope { context.scope }
    /// Whether no other node could run this host's pods while it is down. Checks Nodes too, since a host that has
    /// just joined may not have reported yet.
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
        let left = hosts.filter { [.pending, .preparing, .prepared].contains($0.stage) }
        guard !context.update.mayIgnoreWindows, let impact = left.map(\.impact).max(), let cluster = scope.edgeCluster
        else { return nil }
        return AwaitedWindow(before: impact, in: cluster, after: scope.updates, now: context.now)
    }

    /// Why a host cannot be updated, or `nil` if all can. Kubernetes cannot return to an earlier minor version, and
    /// an earlier update may have taken the host further. It would be drained and rebooted for nothing.
    var refusal: String? {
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
        if refusal != nil { return "the EdgeCluster requests a Kubernetes version that every host can move to" }
        let name = "\(context.update.name) -n \(context.update.namespace)"
        let again = "it is retried with `corbel rollout resume \(name)`"
        let start: ClusterRevision? = scope.find(context.update.fromRevision)
        let newest = scope.hostMachines.compactMap { SemanticVersion($0.running?.kubernetesVersion ?? "") }.max()
        guard let newest, let former = start.flatMap({ SemanticVersion($0.kubernetesVersion) }),
            (former.major, former.minor) < (newest.major, newest.minor)
        else { return again + ", or reverted with `corbel rollout revert \(name)`" }
        return again
            + ", or the EdgeCluster requests another revision with Kubernetes \(newest.major).\(newest.minor): "
            + "no host can return to an earlier minor version"
    }

    /// Uncordons every host whose update has finished, successfully or not, and nodes that an earlier update left
    /// cordoned.
    ///
    /// A failed host is uncordoned before its node is ready, because nothing reconciles it once the update has ended.
    /// Until then, the node's own taint keeps pods away.
    func finish(_ decision: inout Decision) {
        for host in hosts {
            guard let node = host.node else { continue }
            if host.stage == .failed || host.stage == .settling && canServe(host) || host.wasUncordonedByUser {
                uncordon(node, author: host.author, &decision)
            } else if !host.finishesEarlierTask, let former = node.annotation(Annotation.cordonedBy),
                context.isOver(update: former)
            {
                uncordon(node, author: former, &decision)
            }
        }
        for host in hosts where host.stage == .failed { restoreDesired(host, &decision) }
    }

    /// Whether clients can use a host again: its node and the system pods of its DaemonSets are ready in this boot.
    private func canServe(_ host: HostRollout) -> Bool { isReadyInThisBoot(host) && unreadyDaemon(on: host) == nil }

    private func isReadyInThisBoot(_ host: HostRollout) -> Bool {
        guard let node = host.node else { return false }
        return node.isReady && !node.isStale(inBoot: host.machine.status["bootID"]?.stringValue)
    }

    private func unreadyDaemon(on host: HostRollout) -> UnreadySystemPod? {
        context.unreadySystemPods.first { $0.host == host.host && $0.pod.isFromDaemonSet }
    }

    /// Sets the desired state of a failed host to what it has rolled back to.
    private func restoreDesired(_ host: HostRollout, _ decision: inout Decision) {
        guard let running = host.machine.running, host.machine.desired != running, running != host.machine.task?.target
        else { return }
        var changed = host.machine
        changed.desired = running
        decision.update(changed, from: host.machine)
    }

    /// Tells every host to prepare, which disrupts nothing, except those that are in maintenance.
    func prepare(_ decision: inout Decision) {
        for host in hosts where host.stage == .pending && host.machine.canTakeUpdateTask {
            if removal(by: host) != nil || host.maintenance != nil { continue }
            var told = host.machine
            told.task = task(for: host)
            decision.update(told, from: host.machine)
        }
    }

    /// Returns the machine whose etcd member this host removes. The result is read from the task, which has to stay
    /// until then.
    private func removal(by host: HostRollout) -> Machine? {
        guard host.machine.task?.type == .removeEtcdMember else { return nil }
        return scope.machines.first { $0.isControlPlane && $0.isDeleting }
    }

    private func task(for host: HostRollout) -> HostTask {
        let retries = context.attempt > 1 && isRetried(on: host)
        return HostTask(
            id: context.taskID, type: host.taskType, target: context.targetState, gate: .prepare,
            epoch: scope.epoch,
            leaseTransitions: context.term.transitions,
            validateTimeout: scope.updateLimit("validateTimeout", default: .seconds(600)),
            validateLimit: scope.validateLimit,
            parameters: retries ? ["retryFailedImage": "true"] : [:])
    }

    /// Whether a user wants the image to be tried again that failed on a host: another attempt was requested after the
    /// host had failed in this update or refused to try it.
    private func isRetried(on host: HostRollout) -> Bool {
        host.machine.failedImages.contains(context.targetState.osDigest)
            && entry(of: host).map(UpdateStatus.hasFailed) == true
    }

    enum Progress {
        case going
        /// A drain has timed out.
        case halted(reason: String, message: String)
    }

    /// Continues with hosts in flight, and starts the next one if the gates allow it.
    func proceed(_ decision: inout Decision) -> Progress {
        let gates = RolloutGates(context: context, hosts: hosts)
        var begun: Set<String> = []
        for host in hosts where host.stage != .done {
            if host.canBeLeftAlone, let wait = host.maintenance ?? host.silence {
                // Either may last for weeks. A host in maintenance may serve for most of that time, and the drain of a
                // silent one would never end.
                if let node = host.node { uncordon(node, author: host.author, &decision) }
                decision.wait(wait)
                continue
            }
            if host.awaitsEtcd, let wait = gates.waitToMakeWay(host) {
                recall(host, &decision)
                decision.wait(wait)
                continue
            }
            if host.stage == .applying, context.update.mayIgnoreSystemPods { waiveSystemPods(on: host, &decision) }
            switch host.stage {
            case .preparing, .applying, .settling, .pending: decision.wait(wait(for: host))
            case .failed, .done: break
            case .prepared:
                let hasBegun = host.isCordoned
                // Start at most one host per decision; the next decision sees the result.
                if !hasBegun, !begun.isEmpty { continue }
                if hasBegun, let node = host.node, let wait = gates.waitToMakeWay(host) {
                    uncordon(node, author: host.author, &decision)
                    decision.wait(wait)
                    continue
                }
                if !hasBegun, let wait = gates.wait(before: host) {
                    decision.wait(wait)
                    // Changes of the probed object wake no reconciler, since only profiles name its kind.
                    if wait.reason == "ProbeDisagrees" { decision.requeue(after: .seconds(10)) }
                    continue
                }
                begun.insert(host.host)
                if case .halted(let reason, let message) = takeDown(host, gates, &decision) {
                    return .halted(reason: reason, message: message)
                }
            }
        }
        return .going
    }

    /// Tells the agent not to require system pods when it validates the host. A user may allow that at any time.
    private func waiveSystemPods(on host: HostRollout, _ decision: inout Decision) {
        var told = host.machine
        told.task?.parameters["ignoreSystemPods"] = "true"
        decision.update(told, from: host.machine)
    }

    /// Takes the next step towards the host's downtime.
    private func takeDown(_ host: HostRollout, _ gates: RolloutGates, _ decision: inout Decision) -> Progress {
        if let leadership = moveLeadership(from: host, &decision) {
            decision.wait(leadership)
            return .going
        }
        if host.disruptsNode, !isSingleHost, let node = host.node {
            let since = entry(of: host).flatMap(UpdateStatus.drainStart)
            // A dead kubelet never confirms that a pod has ended, and perhaps only this update can repair it.
            let awaitsEnd = node.isReady || !isOverdue(host)
            let drain = NodeDrain(
                of: node, in: scope.snapshot, author: host.author, since: since, awaitsEnd: awaitsEnd)
            switch drain.advance(&decision) {
            case .cordoning: return .going
            case .drained: break
            case .draining(let waits): return continueDrain(of: host, waits, &decision)
            }
            // The situation may have changed during the drain.
            if let wait = gates.wait(before: host) {
                decision.wait(wait)
                return .going
            }
        }
        open(host, &decision)
        return .going
    }

    private func continueDrain(of host: HostRollout, _ waits: [Wait], _ decision: inout Decision) -> Progress {
        decision.wait(waits)
        decision.requeue(after: .seconds(10))
        guard isOverdue(host) else { return .going }
        let held = waits.map(\.message).joined(separator: "; ")
        let seconds = drainTimeout.components.seconds
        return .halted(reason: "DrainTimeout", message: "\(host.host) was not drained within \(seconds) s: \(held)")
    }

    private var drainTimeout: Duration { scope.updateLimit("drainTimeout", default: .seconds(900)) }

    /// Whether a drain, together with those that were interrupted before, has taken longer than it may.
    private func isOverdue(_ host: HostRollout) -> Bool {
        guard drainTimeout > .zero, let entry = entry(of: host), UpdateStatus.drainStart(in: entry) != nil else {
            return false
        }
        let seconds = UpdateStatus.drainedSeconds(
            in: entry, watchedSince: scope.snapshot.watchedSince, now: context.now)
        return .seconds(seconds) >= drainTimeout
    }

    /// Returns the host's entry in the update's status.
    private func entry(of host: HostRollout) -> JSONValue? {
        context.update.json["status", "hosts"]?.arrayValue?.first { $0["name"]?.stringValue == host.host }
    }

    /// Moves etcd's leadership to another member before the host goes down. The host has one task at a time: it
    /// resumes the update, still prepared, when leadership has moved.
    private func moveLeadership(from host: HostRollout, _ decision: inout Decision) -> Wait? {
        guard host.impact.interruptsHosts, EtcdMember(of: host.machine)?.isLeader == true,
            EtcdQuorum(hosts.map(\.machine)).voters.count > 1
        else { return nil }
        var told = host.machine
        told.task = HostTask(
            id: "\(context.taskID)-move-leader", type: .moveEtcdLeader, epoch: scope.epoch,
            leaseTransitions: context.term.transitions)
        decision.update(told, from: host.machine)
        return Wait(
            "MovingLeader", "\(host.host) is handing over etcd's leadership", on: host.machine.key,
            unblockedBy: "the agent of \(host.host) finishes its task MoveEtcdLeader")
    }

    /// Opens the gate of the host's task.
    private func open(_ host: HostRollout, _ decision: inout Decision) {
        setGate(.proceed, of: host, desired: context.targetState, &decision)
        decision.announce(
            EventDraft(
                about: context.update, reason: "HostProceeds",
                message: "\(host.host) starts its \(host.impact.rawValue)"))
    }

    private func wait(for host: HostRollout) -> Wait {
        if host.stage == .pending, let leaving = removal(by: host) {
            return Wait(
                "MachineDeleting", "\(host.host) is updated once \(leaving.hostName) has left the control plane",
                on: leaving.key, since: leaving.deletionTimestamp,
                unblockedBy: "the deletion of \(leaving.name) ends")
        }
        if host.stage == .settling, isReadyInThisBoot(host), let unready = unreadyDaemon(on: host) {
            return context.wait(for: unready, so: "\(host.host) stays cordoned")
        }
        let status = host.taskStatus
        let doing = status?.message.isEmpty == false ? ": \(status?.message ?? "")" : ""
        let state =
            host.stage == .settling
            ? "has finished, but its node is not ready" : "is \(status?.phase.rawValue ?? host.stage.rawValue)\(doing)"
        return Wait(
            "Host\(host.stage.rawValue)", "\(host.host) \(state)", on: host.machine.key, since: status?.since,
            unblockedBy: unblocking(host))
    }

    private func unblocking(_ host: HostRollout) -> String {
        if host.node?.condition("Ready")?.status == .unknown {
            return host.returnOrRemoval
        }
        return switch host.stage {
        case .settling: "the node \(host.host) is ready and schedulable"
        case .pending: "the host \(host.host) finishes its task \(host.machine.task?.type.rawValue ?? "")"
        default: "the agent of \(host.host) reports progress"
        }
    }

    /// Closes the gate again of a host that waits for etcd to spare it. It ignores that if it has begun meanwhile.
    private func recall(_ host: HostRollout, _ decision: inout Decision) {
        setGate(.prepare, of: host, desired: host.machine.running, &decision)
    }

    private func setGate(
        _ gate: HostTask.Gate, of host: HostRollout, desired: HostState?, _ decision: inout Decision
    ) {
        var told = host.machine
        told.task?.gate = gate
        told.task?.epoch = scope.epoch
        told.task?.leaseTransitions = context.term.transitions
        told.desired = desired
        decision.update(told, from: host.machine)
    }

    /// Withdraws what has not begun: tasks that wait at the gate or for etcd, and cordons of hosts that are still up.
    func withdraw(tasks: Bool, _ decision: inout Decision) {
        for host in hosts where host.awaitsEtcd { recall(host, &decision) }
        for host in hosts where host.canBeLeftAlone {
            if let node = host.node { uncordon(node, author: host.author, &decision) }
            guard tasks, host.hasTask else { continue }
            var told = host.machine
            told.task = nil
            decision.update(told, from: host.machine)
        }
    }

    /// Whether no host can go on before an absent one is back, which may take weeks or never happen.
    var awaitsAbsentHosts: Bool {
        let left = hosts.filter { $0.stage != .done }
        return left.contains(where: \.isAbsent)
            && left.allSatisfy { $0.isAbsent || $0.stage == .prepared && !$0.isCordoned }
    }

    var keepsHostsAway: Bool { hosts.contains(where: \.isKeptAway) }
}
