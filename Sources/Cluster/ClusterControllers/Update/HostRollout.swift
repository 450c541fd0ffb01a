import ControlLoop
import CorbelAPI
import Disruption

/// The progress of one host in an update, derived from its HostMachine and its Node. `HostRolloutStatus` is the stored
/// form.
struct HostRollout {
    /// The state of a host. ``Rollout`` has the transitions.
    ///
    ///     stage            the host's task                                 the Node
    ///     joining          Bootstrap, unfinished
    ///     finishing        an earlier update's or attempt's, past its gate
    ///     pending          any other, or none
    ///     preparing        this update's, gate Prepare
    ///     prepared         the same, Prepared                              not cordoned
    ///     draining         the same                                        cordoned, with pods to evict
    ///     drained          the same                                        cordoned
    ///     awaitingQuorum   gate Proceed; the agent stays up for the quorum
    ///     applying         gate Proceed, or past a gate that was closed
    ///     settling         Done, or none needed                            cordoned, or not ready
    ///     done             Done, or none needed                            ready
    ///     failed           Reverted, Failed or Refused; or Done, but the boot loader has fallen back since
    enum Stage {
        case joining, finishing, pending, preparing, prepared, draining, drained
        case awaitingQuorum, applying, settling, done, failed

        /// Whether the host has yet to pass the gate of this update's task.
        var isBeforeGate: Bool { isWithdrawable || self == .joining || self == .finishing }

        /// Whether no task can take the host down, so that its cordon and its prepared task can be withdrawn.
        var isWithdrawable: Bool { [.pending, .preparing, .prepared, .draining, .drained].contains(self) }

        var isApplying: Bool { self == .awaitingQuorum || self == .applying }
    }

    /// Whether the update can work with the host, in any stage.
    enum Presence {
        case present
        /// Maintenance takes effect only once a task whose gate is open has ended.
        case maintenance(Wait)
        /// The host counts as dead after `gracePeriod`. If it may be rebooting, that lasts until it would roll back.
        case unreachable(Wait, gracePeriod: Duration)
    }

    let machine: HostMachine
    let host: String
    let node: Node?
    let impact: Impact
    /// This update's task, in its current attempt.
    let task: HostTask?
    let taskStatus: HostTaskStatus?
    /// This update's stored request.
    let request: DisruptionRequest?
    /// Whether this update has cordoned the Node. A user may have uncordoned it since.
    let isCordoned: Bool
    private(set) var stage = Stage.pending
    private(set) var presence = Presence.present

    init(_ machine: HostMachine, impact: Impact, rollout: RolloutContext) {
        self.machine = machine
        self.impact = impact
        host = machine.hostName
        node = rollout.scope.node(ofHost: host)
        task = machine.task.flatMap { $0.id == rollout.taskID ? $0 : nil }
        taskStatus = task.flatMap(machine.status(of:))
        request = machine.disruption(of: rollout.update.name)
        isCordoned = node?.annotation(Annotation.cordonedBy) == rollout.update.name
        stage = task.map { stage(of: $0, rollout) } ?? stageWithoutTask(rollout)
        presence = presence(in: rollout.scope, now: rollout.now)
    }

    private var settledStage: Stage { node?.isReady == true && !isCordoned ? .done : .settling }

    private func stageWithoutTask(_ rollout: RolloutContext) -> Stage {
        // The hub has started a repair, and the site has returned before its end.
        if let status = machine.taskStatus, status.isRepair, status.phase.isPastGate { return .applying }
        let running = machine.canTakeUpdateTask ? nil : machine.task
        // The host may reboot at any moment, and what it will run afterwards is unknown.
        if running?.isUpdate == true { return .finishing }
        guard impact.touchesHosts else { return .done }
        // The host may have joined with the target, or have finished before it got another task.
        if rollout.isAtTarget(machine), !rollout.lacksTargetSystem(machine) { return settledStage }
        return running?.target == nil ? .pending : .joining
    }

    private func stage(of task: HostTask, _ rollout: RolloutContext) -> Stage {
        switch taskStatus?.phase {
        case .done: return rollout.lacksTargetSystem(machine) ? .failed : settledStage
        case .reverted, .failed, .refused: return .failed
        case _ where machine.mayProceed:
            return task.gate == .proceed && machine.awaitsQuorum ? .awaitingQuorum : .applying
        case .prepared:
            guard isCordoned, let node else { return .prepared }
            let drain = NodeDrain(
                of: node, in: rollout.scope.snapshot, author: rollout.update.name, since: request?.drainStart)
            return drain.remainingPods.isEmpty ? .drained : .draining
        default: return .preparing
        }
    }

    private func presence(in scope: ClusterScope, now: Timestamp) -> Presence {
        if !stage.isApplying, let wait = scope.maintenance(of: machine) { return .maintenance(wait) }
        if node == nil, scope.isUnreachable(host) {
            let wait = Wait(.nodeMissing, "\(host) is revoked", on: machine.key, unblockedBy: returnOrRemoval)
            return .unreachable(wait, gracePeriod: .zero)
        }
        // A dead kubelet also makes the Node unreachable. Its agent then reports an unhealthy host and still works, and
        // the update may be the only way to repair it.
        guard let node, node.isUnreachable, machine.condition(.ready)?.status != .isFalse,
            let owner: Machine = scope.find(machine.name)
        else { return .present }
        let wait = Wait(
            .nodeNotReady, "\(host) is unreachable, and is updated once it is back", on: node.key,
            since: node.condition(.ready)?.lastTransitionTime, unblockedBy: returnOrRemoval)
        let limit = machine.canTakeUpdateTask ? HealthThresholds.unreachableAfter : scope.returnTimeout
        return .unreachable(wait, gracePeriod: MachineView(owner, in: scope).timeToReturn(within: limit, now: now))
    }

    /// The wait for a host that is not `present`.
    var absence: Wait? {
        switch presence {
        case .present: nil
        case .maintenance(let wait), .unreachable(let wait, _): wait
        }
    }

    /// How much longer the update expects an absent host back. At zero, it may stay away for weeks.
    var gracePeriod: Duration? {
        switch presence {
        case .present: nil
        case .maintenance: .zero
        case .unreachable(_, let gracePeriod): gracePeriod
        }
    }

    var returnOrRemoval: String { PoolHost.returnOrRemoval(of: host, isControlPlane: machine.role == .controlPlane) }

    /// The phase in `ClusterUpdate.status.hosts`.
    var phase: HostRolloutStatus.Phase {
        switch stage {
        case .joining, .finishing, .pending: .pending
        case .preparing: .preparing
        case .prepared: .prepared
        case .draining: .draining
        case .drained: .drained
        case .awaitingQuorum, .applying: .applying
        case .settling: .settling
        case .done: .done
        case .failed: taskStatus?.phase == .reverted ? .reverted : .failed
        }
    }

    /// Whether the update itself is making the host unavailable. That excludes a host that was uncordoned and became
    /// unready later, although it is `settling` again.
    var isDisrupted: Bool { stage.isApplying || isCordoned }

    /// Returns the hosts of the same pool that the plan puts before this one.
    func predecessors(among hosts: [HostRollout]) -> [HostRollout] {
        hosts.prefix { $0.host != host }.filter { $0.machine.pool == machine.pool && $0.impact.touchesHosts }
    }

    /// Whether the agent has started the disruptive steps of its task.
    var hasStartedDisruption: Bool {
        switch taskStatus?.phase {
        case .applying, .rebooting, .validating, .done, .reverted: true
        case .accepted, .downloading, .writing, .prepared, .failed, .refused, nil: false
        }
    }

    var taskType: HostTask.TaskType { impact.taskType }
}
