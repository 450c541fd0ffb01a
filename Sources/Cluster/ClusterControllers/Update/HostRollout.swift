import ControlLoop
import CorbelAPI
import Revisions

/// The progress of one host in an update, as its HostMachine and its Node show it.
///
///     stage       the host's task                         the node
///     pending     another, or none
///     preparing   this update's, gate Prepare
///     prepared    this update's, gate Prepare, Prepared   may be cordoned: draining, or drained
///     applying    this update's, gate Proceed, or still   cordoned if the step disrupts it
///                 past a gate that has been closed again
///     settling    Done                                    not yet ready, or still cordoned by the update, which
///                                                         waits for the node's system pods
///     done        Done, or none needed                    ready
///     failed      Reverted, Failed or Refused; Done, but it has fallen back to its previous system since
struct HostRollout {
    enum Stage: String {
        case pending = "Pending"
        case preparing = "Preparing"
        case prepared = "Prepared"
        case applying = "Applying"
        case settling = "Settling"
        case done = "Done"
        case failed = "Failed"
    }

    let machine: HostMachine
    let host: String
    let node: Node?
    let impact: Impact
    let author: String
    let hasTask: Bool
    let taskStatus: HostTaskStatus?
    /// Whether the host is still carrying out a task of another update, or of an earlier attempt. It may restart at any
    /// moment, and what it runs afterwards is open.
    let finishesEarlierTask: Bool
    let isCordoned: Bool
    /// Whether the drain has ended. The host may still have to wait for others before it goes down.
    let isDrained: Bool
    /// The wait for the end of the host's maintenance, or `nil` if it is not in maintenance.
    let maintenance: Wait?
    let stage: Stage
    /// Whether the host can be left as it is: it has been told nothing that may take it down.
    let canBeLeftAlone: Bool
    /// How much longer a silent host may take to come back before it counts as dead, or `nil` if the host answers.
    let patience: Duration?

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
        finishesEarlierTask = task == nil && !canTakeTask && anyTask?.target != nil && anyTask?.type != .bootstrap
        let settled = node?.isReady == true && !isCordoned ? Stage.done : .settling
        let hasTargetSystem = !rollout.lacksTargetSystem(machine)
        stage =
            switch (task, taskStatus?.phase) {
            case _ where finishesEarlierTask: .pending
            case _ where !impact.touchesHosts: .done
            case (nil, _): rollout.isAtTarget(machine) && hasTargetSystem ? settled : .pending
            case (_, .done): hasTargetSystem ? settled : .failed
            case (_, .reverted), (_, .failed), (_, .refused): .failed
            case (_, let phase?) where phase.isPastGate: .applying
            case (let task?, .prepared) where task.gate == .prepare: .prepared
            case (let task?, _): task.gate == .proceed ? .applying : .preparing
            }
        let mayRestart = stage == .applying || !canTakeTask
        canBeLeftAlone =
            (stage == .pending || stage == .preparing || stage == .prepared) && (canTakeTask || anyTask?.target == nil)
        let silent: Machine? = Self.isSilent(machine, node) ? rollout.scope.find(machine.name) : nil
        patience = silent.map { owner in
            let limit = mayRestart ? rollout.scope.returnLimit : HealthThresholds.unreachableAfter
            return MachineView(owner, in: rollout.scope).timeToReturn(within: limit, now: rollout.now)
        }
    }

    /// Whether a user has uncordoned a host that was already drained. The next cordon is not this update's.
    var wasUncordonedByUser: Bool { isCordoned && node?.isUnschedulable == false && stage != .prepared }

    /// The wait for a silent host, or `nil` if the host answers.
    var silence: Wait? {
        guard Self.isSilent(machine, node) else { return nil }
        return Wait(
            "NodeNotReady", "\(host) has not been heard from, and is updated once it is back", on: node?.key,
            since: node?.condition("Ready")?.lastTransitionTime, unblockedBy: returnOrRemoval)
    }

    /// Whether a host is silent. One whose kubelet is dead has a silent node, too, but its agent reports that it is not
    /// healthy, and perhaps only this update can repair it.
    private static func isSilent(_ machine: HostMachine, _ node: Node?) -> Bool {
        node?.condition("Ready")?.status == .unknown && machine.condition("Ready")?.status != .isFalse
    }

    /// What ends the wait for a silent host. A control plane cannot do without one.
    var returnOrRemoval: String {
        "\(host) comes back, or its pool "
            + (machine.role == .controlPlane ? "names another host in its place" : "no longer names it")
    }

    /// Whether the host may be away for weeks: it is in maintenance, or counts as dead.
    var isAbsent: Bool { maintenance != nil && stage != .applying || patience == .zero }

    /// Whether the host may be unavailable in its pool because of this update.
    var isInFlight: Bool { isCordoned || stage == .applying || stage == .settling }

    /// Whether the update keeps the host from serving. One that has served since, and is lost, does not count.
    var isKeptAway: Bool { stage == .applying || isCordoned }

    /// Whether the host's kubelet runs and reports. A node that lacks only its pod network is not Ready, but has pods.
    var runsPods: Bool { node.map { $0.isReady || $0.awaitsNetwork } ?? false }

    /// Whether the host has been told to proceed, and has done nothing since, because etcd cannot spare it.
    var awaitsEtcd: Bool {
        machine.task?.gate == .proceed && stage == .applying && taskStatus?.reason == HostTaskStatus.waitingForEtcd
    }

    /// Whether the host has begun the part of its task that affects its neighbours.
    var isDisrupted: Bool {
        switch taskStatus?.phase {
        case .applying, .rebooting, .validating, .done, .reverted: true
        case .accepted, .downloading, .writing, .prepared, .failed, .refused, nil: false
        }
    }

    /// Whether the step takes pods off the node.
    var disruptsNode: Bool { impact >= .rollingUpgrade }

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

extension Impact {
    /// Creates the impact that a task of an update has on its host.
    fileprivate init(of task: HostTask.TaskType) {
        self =
            switch task {
            case .reloadConfiguration: .configReload
            case .restartServices: .serviceRestart
            case .upgradeKubernetes: .rollingUpgrade
            case .reboot: .reboot
            case .repave: .repave
            default: .noOp
            }
    }
}

/// The context that all hosts of an update share.
struct RolloutContext {
    let update: ClusterUpdate
    let scope: ClusterScope
    let target: ClusterRevision
    let term: LeadershipTerm
    let now: Timestamp
    let taskID: String
    /// What hosts run after the update.
    let targetState: HostState
    /// The system pods that the update waits for. An aborted update waits for none: they may need the next one.
    let unreadySystemPods: [UnreadySystemPod]

    init(update: ClusterUpdate, scope: ClusterScope, target: ClusterRevision, term: LeadershipTerm, now: Timestamp) {
        self.update = update
        self.scope = scope
        self.target = target
        self.term = term
        self.now = now
        taskID = update.taskID
        targetState = target.hostState
        unreadySystemPods = update.mayIgnoreSystemPods || update.isAborted ? [] : scope.unreadySystemPods
    }

    var attempt: Int { update.attempt }

    /// Returns the wait for a system pod.
    ///
    /// - Parameter consequence: What cannot happen meanwhile.
    func wait(for unready: UnreadySystemPod, so consequence: String) -> Wait {
        Wait(
            "SystemPodNotReady", "\(consequence): \(unready.message)", on: unready.pod.key,
            unblockedBy: "the pod becomes ready or is replaced by one that is; or, if only this update can repair it, "
                + "the update is approved with `corbel approve \(update.name) -n \(update.namespace) "
                + "--ignore-system-pods`")
    }

    /// Whether the host runs the update's target, under this revision's name or that of another with the same content.
    func isAtTarget(_ machine: HostMachine) -> Bool {
        guard let running = machine.running else { return false }
        if running.revision == target.name { return true }
        let revision: ClusterRevision? = scope.find(running.revision)
        return revision?.digest == target.digest
    }

    /// The hosts in the order of the rollout. The current etcd leader comes last of the control plane, because
    /// leadership may have moved since the plan was made.
    var hosts: [HostRollout] {
        let planned = Dictionary(
            update.plannedHosts.map { ($0.host.name, $0) }, uniquingKeysWith: { first, _ in first })
        let leaving = Set(scope.machines.filter(\.isDeleting).map(\.name))
        let machines = scope.hostMachines.filter {
            !$0.isDeleting && $0.hasBootstrapped && !leaving.contains($0.name)
        }
        let known = machines.map {
            RolloutHost(
                name: $0.hostName, pool: $0.pool, role: $0.role, isEtcdLeader: EtcdMember(of: $0)?.isLeader ?? false)
        }
        let byName = Dictionary(machines.map { ($0.hostName, $0) }, uniquingKeysWith: { first, _ in first })
        return rolloutOrder(known, pools: scope.pools.map(\.name)).compactMap { host in
            byName[host.name].map { HostRollout($0, impact: impact(on: $0, planned[host.name]), rollout: self) }
        }
    }

    /// A host that is joining the cluster with another revision than the update's. Once it is a member, it is one of
    /// the hosts; an update that completed earlier would leave it behind.
    var joiningHost: HostMachine? {
        scope.hostMachines.first { host in
            guard !host.isDeleting, !host.hasBootstrapped else { return false }
            // A host that is off or in maintenance, or waits for its turn, starts with what the cluster runs by then.
            guard host.role == .controlPlane ? host.hasBegun : host.isProvisioned || host.hasBegun else {
                return false
            }
            if host.task == nil, scope.maintenance(of: host) != nil { return false }
            // A host that has failed retries with what the cluster runs by then.
            if host.currentTaskStatus?.phase.isFailure == true { return false }
            let machine: Machine? = scope.find(host.name)
            let revision = host.task?.target?.revision ?? machine?.annotation(Annotation.revision)
            return revision.map { $0 != target.name && impact(from: $0).touchesHosts } ?? false
        }
    }

    /// Returns how much longer a host that is joining may take before it counts as gone; `nil` once it does.
    func timeToJoin(_ host: HostMachine) -> Duration? {
        let since = host.currentTaskStatus?.since ?? host.admittedAt ?? host.creationTimestamp
        return since?.orNoticed(at: scope.snapshot.watchedSince, now: now).rest(of: scope.returnLimit, now: now)
    }

    /// Returns the planned impact on the host. The plan reflects what was reported when it was made: a host that it
    /// does not include, or that has changed since, gets the highest impact that the plan has on any host, or a higher
    /// one if it needs that: it may have joined with what the cluster ran before an update that was aborted.
    private func impact(on machine: HostMachine, _ planned: UpdatePlan.HostImpact?) -> Impact {
        // What the host runs by now no longer shows what it was told to do.
        if let task = machine.task, task.id == taskID { return Impact(of: task.type) }
        let isAsPlanned = planned.map { runs(machine, $0.from) } ?? false
        let impact = isAsPlanned ? planned?.impact ?? .noOp : impact(from: machine.running?.revision)
        return impact.touchesHosts && lacksTargetSystem(machine) ? .repave : impact
    }

    /// Whether a host runs another system than the update's target has. It may have fallen back from one that it had
    /// kept.
    func lacksTargetSystem(_ machine: HostMachine) -> Bool {
        machine.running.map { $0.osDigest != targetState.osDigest } ?? true
    }

    /// Returns the impact of the update on a host that is not in the plan and runs the given revision.
    private func impact(from name: String?) -> Impact {
        let planned = update.plannedImpact.touchesHosts ? update.plannedImpact : .noOp
        guard let name, name != target.name, let own: ClusterRevision = scope.find(name) else { return planned }
        return max(planned, RevisionDiff(from: own, to: target).hostImpact)
    }

    /// Whether the host runs the revision, or one that does not differ from it in anything that affects hosts.
    private func runs(_ machine: HostMachine, _ name: String?) -> Bool {
        guard let name, let running = machine.running?.revision, running != name, running != target.name else {
            return true
        }
        guard let own: ClusterRevision = scope.find(running), let planned: ClusterRevision = scope.find(name) else {
            return true
        }
        return own.digest == planned.digest || !RevisionDiff(from: own, to: planned).hostImpact.touchesHosts
    }

    /// Whether the name is that of an update of this cluster that has ended.
    func isOver(update name: String) -> Bool {
        guard let other: ClusterUpdate = scope.find(name) else { return false }
        return other.clusterName == scope.name && other.isFinal
    }
}
