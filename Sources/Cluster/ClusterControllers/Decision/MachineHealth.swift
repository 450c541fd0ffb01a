import ControlLoop
import CorbelAPI
import Revisions

/// A machine with its host and its node, and the state of the three together.
struct MachineView {
    let machine: Machine
    let hostMachine: HostMachine?
    let node: Node?
    private let scope: ClusterScope

    init(_ machine: Machine, in scope: ClusterScope) {
        self.machine = machine
        self.scope = scope
        hostMachine = scope.hostMachine(of: machine)
        node = scope.node(ofHost: machine.hostName)
    }

    var host: String { machine.hostName }

    /// Whether the host has ever become a member of the cluster.
    var hasBootstrapped: Bool { hostMachine?.hasBootstrapped ?? false }

    /// Whether the host has finished joining the cluster.
    var hasJoined: Bool { hostMachine?.hasJoined ?? false }

    /// Whether the host runs pods and will continue to: its node is ready, and no task is in progress.
    var serves: Bool { hasJoined && node?.isReady == true && hostMachine?.canTakeUpdateTask == true }

    /// Whether the host may be joining the cluster, or is a member.
    var hasBegun: Bool { hostMachine?.hasBegun ?? false }

    /// Whether the host's last attempt to become a member has failed.
    var hasFailedToJoin: Bool {
        !hasBootstrapped && !machine.isDeleting && hostMachine?.currentTaskStatus?.phase.isFailure == true
    }

    var isInMaintenance: Bool { scope.edgeCluster?.hostsInMaintenance[host] != nil }

    /// Whether a spare is to replace the host. The mark may be older than the host's return, or than a user's wish that
    /// its pool replaces no hosts.
    var awaitsReplacement: Bool {
        machine.annotation(Annotation.remediate) != nil && node?.isReady != true
            && scope.pool(of: machine)?.replacesFailedHosts == true
    }

    /// Whether the host is present and could start to join if it were admitted.
    var canBegin: Bool {
        guard let hostMachine, !machine.isDeleting, !hostMachine.isDeleting, !isInMaintenance else { return false }
        return hostMachine.isProvisioned && !hasBegun
    }

    /// Returns how much longer a host that is to leave, and does not serve, may take to come back before it counts as
    /// gone, or `nil` while it serves. Without this delay, a brief network failure would remove all hosts of a pool.
    func patience(of limit: Duration, now: Timestamp) -> Duration? {
        if serves { return nil }
        return hasJoined && node?.isReady == false ? timeToReturn(within: limit, now: now) : .zero
    }

    /// Returns how much longer a host whose node is not ready may take to come back.
    func timeToReturn(within limit: Duration, now: Timestamp) -> Duration {
        // An update may have let a host proceed that was unhealthy before, or have just ended there.
        let update = machine.condition("Updating")?.lastTransitionTime
        return readinessSince(now: now)?.orNoticed(at: update, now: now).nextCheck(of: limit, now: now) ?? .zero
    }

    /// The node's readiness as the Machine shows it.
    var nodeCondition: Condition {
        let ready = node?.condition("Ready")
        return Condition(
            "NodeReady", ready?.status ?? .unknown, reason: ready?.reason ?? "NodeMissing",
            message: ready?.message ?? "")
    }

    /// Returns since when the node has been as ready as it is now, as far as the plane's process can tell.
    func readinessSince(now: Timestamp) -> Timestamp? {
        guard let ready = node?.condition("Ready"),
            let since = ready.lastTransitionTime?.orNoticed(at: scope.snapshot.watchedSince, now: now)
        else { return nil }
        guard let shown = machine.condition("NodeReady") else { return since }
        // This plane may not have noted it yet.
        return since.orNoticed(at: shown.status == ready.status ? shown.lastTransitionTime : now, now: now)
    }

    /// The reason why the machine does not serve, or `nil` if it does.
    var obstacle: Wait? {
        if machine.isDeleting {
            return Wait(
                "MachineDeleting", "the machine \(machine.name) is being deleted", on: machine.key,
                since: machine.deletionTimestamp, unblockedBy: "the deletion of \(machine.name) ends")
        }
        guard hasBootstrapped else { return bootstrapWait }
        guard let node else { return hasJoined ? absence : bootstrapWait }
        guard node.isReady else {
            if node.awaitsNetwork { return networkWait(node) }
            return Wait(
                "NodeNotReady",
                "the node \(host) is not ready: \(node.condition("Ready")?.message ?? "it has not reported")",
                on: node.key, since: node.condition("Ready")?.lastTransitionTime,
                unblockedBy: "the node \(host) becomes ready"
                    + (canBeReplaced ? ", or the pool \(machine.pool) names another host in its place" : ""))
        }
        return etcdObstacle
    }

    /// Whether the host may leave while it is unhealthy: not if etcd would lose its quorum or its only member.
    private var canBeReplaced: Bool { !machine.isControlPlane || scope.quorum.survivesRemoval(of: host) }

    private func networkWait(_ node: Node) -> Wait {
        let layer = scope.revision?.layers.first { $0.type == .cni }?.name ?? "cni"
        return Wait(
            "NodeNotReady", "the node \(host) has no network for its pods until the layer \(layer) runs there",
            on: node.key,
            since: node.condition("Ready")?.lastTransitionTime,
            unblockedBy: "the pods of the layer \(layer) run on \(host)")
    }

    /// The wait for the node of a host that has joined.
    private var absence: Wait {
        guard scope.plane == .site else {
            // Only the site's API server has Nodes.
            return Wait(
                "WaitingForPivot", "the node \(host) is visible once the site runs the cluster's objects",
                on: scope.edgeCluster?.key, unblockedBy: "the pivot commits")
        }
        return Wait(
            "NodeMissing", "the node \(host) has not appeared", on: machine.key,
            unblockedBy: "the kubelet of the host \(host) registers its node")
    }

    private var bootstrapWait: Wait {
        hostMachine.map(scope.joinWait)
            ?? Wait(
                "HostBooting", "the host \(host) has not started to join the cluster", on: machine.key,
                unblockedBy: "its HostMachine is created")
    }

    /// Whether the host's etcd member is healthy and votes.
    var servesEtcd: Bool {
        guard let member = hostMachine.flatMap(EtcdMember.init(of:)) else { return false }
        return member.isHealthy && !member.isLearner
    }

    private var etcdObstacle: Wait? {
        guard machine.isControlPlane, let hostMachine, !servesEtcd else { return nil }
        let member = EtcdMember(of: hostMachine)
        let state =
            member == nil ? "has not been reported" : member?.isLearner == true ? "is still a learner" : "is unhealthy"
        return Wait(
            "EtcdMemberUnhealthy", "the etcd member of \(host) \(state)", on: hostMachine.key,
            unblockedBy: "the etcd member of \(host) becomes a healthy voter")
    }
}

extension ClusterScope {
    /// Returns the wait for a host to finish joining the cluster. Before the pivot, no other host can take over from
    /// the first one.
    func joinWait(of host: HostMachine) -> Wait {
        var wait = host.joinWait
        if plane == .hub, host.role == .controlPlane, host.currentTaskStatus != nil {
            wait.unblockedBy +=
                "; or, if \(host.hostName) is permanently lost, the cluster is deleted and created again"
        }
        return wait
    }
}

extension Machine {
    var hostName: String { annotation(Annotation.host) ?? "" }
    var pool: String { label(WellKnown.poolName) ?? "" }
    var bootstrapMode: HostConfig.Mode { annotation(Annotation.bootstrapMode).flatMap(HostConfig.Mode.init) ?? .join }
    /// Whether the host has been given up, so that nothing waits for its agent.
    var hostIsDead: Bool { annotation(Annotation.hostIsDead) != nil }
}

extension HostTaskStatus.Phase {
    /// Whether the task has ended without success.
    var isFailure: Bool { self == .failed || self == .refused || self == .reverted }
}

extension HostMachine {
    /// The status of the task in the spec, never that of an older task.
    var currentTaskStatus: HostTaskStatus? { task.flatMap(status(of:)) }

    /// Returns the status of `task`, or `nil` if the agent reports on another task.
    func status(of task: HostTask) -> HostTaskStatus? {
        json["status", "task", "id"]?.stringValue == task.id ? taskStatus : nil
    }

    /// The wait for the host to finish joining the cluster, whichever plane runs it.
    fileprivate var joinWait: Wait {
        guard let status = currentTaskStatus else {
            return Wait(
                "HostBooting", "the host \(hostName) has not started to join the cluster", on: key,
                unblockedBy: "the agent of \(hostName) accepts its task")
        }
        let doing = status.message.isEmpty ? "" : ": \(status.message)"
        return Wait(
            "HostBooting", "the host \(hostName) is joining the cluster: \(status.phase.rawValue)\(doing)", on: key,
            since: status.since, unblockedBy: "the agent of \(hostName) finishes its task")
    }

    /// Whether the host has nothing to do: no task, or one that has ended.
    var isIdle: Bool {
        guard let task else { return true }
        return status(of: task)?.phase.isFinal == true
    }

    /// Whether the host may be past the gate of its task: the gate is open, or the host began before it was closed
    /// again.
    var mayProceed: Bool { task?.gate == .proceed || currentTaskStatus?.phase.isPastGate == true }

    /// Whether an update may give the host a task: it is idle, or its task waits at the gate.
    var canTakeUpdateTask: Bool {
        guard let task else { return true }
        let phase = status(of: task)?.phase
        return phase?.isFinal == true || task.gate == .prepare && phase?.isPastGate != true
    }

    /// Whether the host has become a member of the cluster: it runs a Kubernetes version.
    var hasBootstrapped: Bool { json["status", "running", "kubernetesVersion"]?.stringValue?.isEmpty == false }

    /// Whether the host has finished joining. A host that reboots into its new slot while it joins reports from then
    /// on that it runs its target.
    var hasJoined: Bool {
        guard hasBootstrapped else { return false }
        guard let task else { return !isJoiningUnasked }
        return task.type != .bootstrap || status(of: task)?.phase.isFinal == true
    }

    /// Whether a host without a task carries out one to join all the same, because the hub was restored.
    private var isJoiningUnasked: Bool {
        guard let status = taskStatus else { return false }
        return status.id.hasPrefix("bootstrap-") && !status.phase.isFinal
    }

    /// Whether the host has finished its reset.
    var isReset: Bool { task?.type == .reset && currentTaskStatus?.phase == .done }

    /// Whether a control-plane host may become a member.
    var isAdmitted: Bool { annotation(Annotation.admitted) != nil }
    var admittedAt: Timestamp? { annotation(Annotation.admitted).flatMap(Timestamp.init(rfc3339:)) }

    /// Whether the host may have been told to become a member, as far as its HostMachine shows.
    var hasBegun: Bool { isAdmitted || task != nil || hasBootstrapped }

    var pool: String { label(WellKnown.poolName) ?? "" }
}
