import ControlLoop
import CorbelAPI

/// The progress of one host in an update, derived from its HostMachine and its Node. `HostRolloutStatus` is the stored
/// form.
///
///     stage       the host's task                            the Node
///     pending     another, or none
///     preparing   this update's, gate Prepare
///     prepared    this update's, gate Prepare, Prepared      may be cordoned: draining, or drained
///     applying    this update's, with gate Proceed or past   cordoned if the impact requires a drain
///                 a gate that has been closed again
///     settling    Done                                       not ready, or still cordoned until its system pods are
///     done        Done, or none needed                       ready
///     failed      Reverted, Failed or Refused; or Done, but the boot loader has fallen back since
struct HostRollout {
    /// The phases that the rollout decides on. `phase` adds the details that are only displayed and timed.
    enum Stage {
        case pending, preparing, prepared, applying, settling, done, failed

        /// The reason of a wait for a host that is working on its task.
        var waitReason: WaitReason {
            switch self {
            case .pending: .hostPending
            case .preparing, .prepared: .hostPreparing
            case .applying, .failed: .hostApplying
            case .settling, .done: .hostSettling
            }
        }
    }

    let machine: HostMachine
    let host: String
    let node: Node?
    let impact: Impact
    /// The update's name, which marks its cordons.
    let author: String
    /// Whether the host has the task of the update's current attempt.
    let hasTask: Bool
    let taskStatus: HostTaskStatus?
    /// Whether the host is past the gate of an earlier update or attempt. It may reboot at any moment, and what it will
    /// run afterwards is unknown, so it counts as pending whatever it runs now.
    let runsEarlierTask: Bool
    /// Whether this update has cordoned the Node. A user may have uncordoned it since.
    let isCordoned: Bool
    /// Whether the drain has ended. The host may still have to wait for others before it goes down.
    let isDrained: Bool
    /// The wait for the end of the host's maintenance, or `nil` if it is not in maintenance.
    let maintenance: Wait?
    let stage: Stage
    /// Whether no task can take the host down, so that its cordon and its prepared task can be withdrawn.
    let isWithdrawable: Bool
    /// How much longer an unreachable host may take to return before it counts as dead; `nil` if it is reachable. A
    /// host that may be rebooting gets `returnTimeout`, in which its agent would roll back.
    let gracePeriod: Duration?

    init(_ machine: HostMachine, impact: Impact, rollout: RolloutContext) {
        self.machine = machine
        self.impact = impact
        host = machine.hostName
        node = rollout.scope.node(ofHost: host)
        author = rollout.update.name
        isCordoned = node?.annotation(Annotation.cordonedBy) == author
        let drain = (isCordoned ? node : nil).map {
            NodeDrain(of: $0, in: rollout.scope.snapshot, author: rollout.update.name)
        }
        isDrained = drain?.remainingPods.isEmpty == true
        maintenance = rollout.scope.maintenance(of: machine)
        let (anyTask, canTakeTask) = (machine.task, machine.canTakeUpdateTask)
        let task = anyTask.flatMap { $0.id == rollout.taskID ? $0 : nil }
        hasTask = task != nil
        taskStatus = task.flatMap(machine.status(of:))
        runsEarlierTask = task == nil && !canTakeTask && anyTask?.isUpdate == true
        let settled = node?.isReady == true && !isCordoned ? Stage.done : .settling
        let hasTargetSystem = !rollout.lacksTargetSystem(machine)
        stage =
            switch (task, taskStatus?.phase) {
            case _ where runsEarlierTask: .pending
            case _ where !impact.touchesHosts: .done
            // Without a task, the host may have joined with the target, or have finished before its next task.
            case (nil, _): rollout.isAtTarget(machine) && hasTargetSystem ? settled : .pending
            // A boot loader fallback after the commit is a failure too; a retry installs the image again.
            case (_, .done): hasTargetSystem ? settled : .failed
            case (_, .reverted), (_, .failed), (_, .refused): .failed
            // The agent may have passed the gate just before `Rollout.closeGate` closed it.
            case (_, let phase?) where phase.isPastGate: .applying
            case (let task?, .prepared) where task.gate == .prepare: .prepared
            case (let task?, _): task.gate == .proceed ? .applying : .preparing
            }
        let mayRestart = stage == .applying || !canTakeTask
        isWithdrawable =
            (stage == .pending || stage == .preparing || stage == .prepared) && (canTakeTask || anyTask?.target == nil)
        let unreachable: Machine? = Self.isUnreachable(machine, node) ? rollout.scope.find(machine.name) : nil
        gracePeriod = unreachable.map { owner in
            let limit = mayRestart ? rollout.scope.returnTimeout : HealthThresholds.unreachableAfter
            return MachineView(owner, in: rollout.scope).timeToReturn(within: limit, now: rollout.now)
        }
    }

    /// The phase in `ClusterUpdate.status.hosts`.
    var phase: HostRolloutStatus.Phase {
        switch stage {
        case .pending: .pending
        case .preparing: .preparing
        case .prepared: isCordoned ? (isDrained ? .drained : .draining) : .prepared
        case .applying: .applying
        case .settling: .settling
        case .done: .done
        case .failed: taskStatus?.phase == .reverted ? .reverted : .failed
        }
    }

    /// Whether a user has uncordoned the Node outside its drain. The update then removes its annotation, so that it
    /// does not take the user's next cordon for its own. During the drain, `NodeDrain` cordons the Node again.
    var wasUncordonedByUser: Bool { isCordoned && node?.isUnschedulable == false && stage != .prepared }

    /// The wait for an unreachable host; `nil` if the host is reachable.
    var unreachableWait: Wait? {
        guard Self.isUnreachable(machine, node) else { return nil }
        return Wait(
            .nodeNotReady, "\(host) is unreachable, and is updated once it is back", on: node?.key,
            since: node?.condition(.ready)?.lastTransitionTime, unblockedBy: returnOrRemoval)
    }

    /// Whether the Node is unreachable, and the agent does not report an unhealthy host. A dead kubelet also makes the
    /// Node unreachable, but its agent still works, and the update may be the only way to repair it.
    private static func isUnreachable(_ machine: HostMachine, _ node: Node?) -> Bool {
        node?.isUnreachable == true && machine.condition(.ready)?.status != .isFalse
    }

    /// What ends the wait for an unreachable host. A control-plane host has to be replaced, not just removed.
    var returnOrRemoval: String {
        "\(host) comes back, or its pool "
            + (machine.role == .controlPlane ? "names another host in its place" : "no longer names it")
    }

    /// Whether the host may be unavailable for weeks: it is in maintenance and not past its gate, or counts as dead.
    var isAbsent: Bool { maintenance != nil && stage != .applying || gracePeriod == .zero }

    /// Whether the host counts against `maxUnavailable` because of this update, from the cordon until it has settled.
    var isInFlight: Bool { isCordoned || stage == .applying || stage == .settling }

    /// Whether the update itself is making the host unavailable. Unlike `isInFlight`, this excludes a host that has
    /// finished, was uncordoned and became unready later: it is `settling` again, but an abort must not wait for it.
    var isDisrupted: Bool { stage == .applying || isCordoned }

    /// Whether the host's kubelet runs and reports. A node that lacks only its pod network is not Ready, but has pods.
    var runsPods: Bool { node.map { $0.isReady || $0.awaitsNetwork } ?? false }

    /// Whether the gate is open, but the agent stays up because etcd would lose its quorum without it.
    var awaitsQuorum: Bool {
        machine.task?.gate == .proceed && stage == .applying && taskStatus?.reason == HostTaskStatus.waitingForDatastore
    }

    /// Whether the agent has started the disruptive steps of its task.
    var hasStartedDisruption: Bool {
        switch taskStatus?.phase {
        case .applying, .rebooting, .validating, .done, .reverted: true
        case .accepted, .downloading, .writing, .prepared, .failed, .refused, nil: false
        }
    }

    /// Whether the Node has to be drained first.
    var needsDrain: Bool { impact >= .rollingUpgrade }

    var taskType: HostTask.TaskType {
        switch impact {
        case .noOp, .workloadRollout, .configReload: .reloadConfiguration
        case .serviceRestart: .restartServices
        case .rollingUpgrade: .upgradeKubernetes
        case .reboot: .reboot
        case .repave: .repave
        }
    }
}
