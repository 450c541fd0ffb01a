import ControlLoop
import CorbelAPI
import Disruption
import Revisions

/// A Machine together with its HostMachine and its Node.
struct MachineView {
    /// How long after its admission a host may keep failing to join before it yields to the next host.
    private static let joinTimeout = Duration.seconds(900)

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

    /// Whether the host has joined, its Node is ready, and no task is disrupting it.
    var runsWorkloads: Bool { hasJoined && node?.isReady == true && hostMachine?.canTakeUpdateTask == true }

    /// Whether the host may be joining the cluster, or is a member.
    var hasStartedJoining: Bool { hostMachine?.hasStartedJoining ?? false }

    /// Whether the host's last attempt to become a member has failed, and `joinTimeout` is over.
    func keepsFailingToJoin(now: Timestamp) -> Bool {
        guard !hasBootstrapped, !machine.isDeleting, hostMachine?.currentTaskStatus?.phase.isFailure == true,
            let admitted = hostMachine?.admittedAt
        else { return false }
        return admitted.remaining(of: Self.joinTimeout, now: now) == nil
    }

    var isInMaintenance: Bool {
        scope.edgeCluster?.hostsInMaintenance[host] != nil || hostMachine?.isSwitchedOff == true
    }

    /// Whether the host is down and not expected back: its MachineHealthCheck has marked it, or a user has revoked it.
    /// The mark is stale if the pool has turned `replaceFailedHosts` off since.
    var hasFailed: Bool {
        guard node?.isReady != true else { return false }
        if machine.annotation(Annotation.remediate) != nil, isReplaceable { return true }
        // A provider's pool no longer names a revoked host.
        if let state = machine.instanceState { return state == .lost }
        return isRevoked
    }

    var isRevoked: Bool { scope.edgeCluster?.revokedHosts.contains(host) == true }

    /// Whether a spare or a new instance should replace the host.
    var awaitsReplacement: Bool { hasFailed && (isReplaceable || machine.instanceState == .lost) }

    private var isReplaceable: Bool { scope.pool(of: machine)?.replacesFailedHosts == true }

    /// Whether the agent has accepted its HostMachine, and the host could start to join if it were admitted.
    var canStartJoining: Bool {
        guard let hostMachine, !machine.isDeleting, !hostMachine.isDeleting, !isInMaintenance else { return false }
        return hostMachine.isProvisioned && !hasStartedJoining
    }

    /// Returns the gates for the removal of the host; `nil` if it has not joined, and so needs no request.
    func removalGates(now: Timestamp) -> DisruptionGates? {
        guard let hostMachine, hasJoined else { return nil }
        return HostDisruption(DisruptionRequest(removing: machine), on: hostMachine, in: scope, now: now).gates
    }

    /// Returns how much longer a host whose node is not ready may take to come back.
    func timeToReturn(within limit: Duration, now: Timestamp) -> Duration {
        // Count from the start or end of an update, if later: the Node may have been unready before the update began.
        let update = machine.condition(.updating)?.lastTransitionTime
        return readinessSince(now: now)?.notBefore(update, now: now).nextCheck(of: limit, now: now) ?? .zero
    }

    /// The same for a host that is not in maintenance, and may have been switched on only at the end of one.
    func timeToBoot(within limit: Duration, now: Timestamp) -> Duration {
        // The Machine's condition may lag behind the end of the maintenance.
        let maintenance = machine.condition(.inMaintenance)
        let end = maintenance?.status == .isTrue ? now : maintenance?.lastTransitionTime
        let remaining = end.map { limit - (now - min($0, now)) } ?? .zero
        return max(timeToReturn(within: limit, now: now), remaining)
    }

    /// The node's readiness as the Machine shows it.
    var nodeCondition: Condition {
        let ready = node?.condition(.ready)
        return Condition(
            .nodeReady, ready?.status ?? .unknown, reason: ready?.reason ?? .nodeMissing,
            message: ready?.message ?? "")
    }

    /// Returns when the Node's Ready condition last changed, but no earlier than this controller could have observed
    /// it.
    func readinessSince(now: Timestamp) -> Timestamp? {
        guard let ready = node?.condition(.ready),
            let since = ready.lastTransitionTime?.notBefore(scope.snapshot.watchedSince, now: now)
        else { return nil }
        guard let shown = machine.condition(.nodeReady) else { return since }
        // If the Machine still shows the previous status, the change is being observed right now.
        return since.notBefore(shown.status == ready.status ? shown.lastTransitionTime : now, now: now)
    }

    /// Why the Machine is not ready; `nil` if it is.
    var blocker: Wait? {
        if machine.isDeleting {
            return Wait(
                .machineDeleting, "the machine \(machine.name) is being deleted", on: machine.key,
                since: machine.deletionTimestamp, unblockedBy: "the deletion of \(machine.name) ends")
        }
        guard hasBootstrapped else { return bootstrapWait }
        guard let node else { return hasJoined ? missingNodeWait : bootstrapWait }
        guard node.isReady else {
            if node.awaitsNetwork { return networkWait(node) }
            return Wait(
                .nodeNotReady,
                "the node \(host) is not ready: \(node.condition(.ready)?.message ?? "it has not reported")",
                on: node.key, since: node.condition(.ready)?.lastTransitionTime,
                unblockedBy: "the node \(host) becomes ready"
                    + (canBeReplaced ? ", or the pool \(machine.pool) names another host in its place" : ""))
        }
        return datastoreWait
    }

    /// Whether the host may leave while it is unhealthy: not if etcd would lose its quorum or its only member.
    private var canBeReplaced: Bool { !machine.isControlPlane || scope.quorum.survivesRemoval(of: host) }

    private func networkWait(_ node: Node) -> Wait {
        let layer = scope.revision?.layers.first { $0.type == .cni }?.name ?? "cni"
        return Wait(
            .nodeNotReady, "the node \(host) has no pod network (CNI) until the layer \(layer) runs there",
            on: node.key,
            since: node.condition(.ready)?.lastTransitionTime,
            unblockedBy: "the pods of the layer \(layer) run on \(host)")
    }

    /// The wait for the node of a host that has joined.
    private var missingNodeWait: Wait {
        if isRevoked, scope.hasWorkloadAPI {
            return Wait(
                .nodeMissing, "\(host) is revoked, so its node was deleted", on: machine.key,
                unblockedBy: "the pool \(machine.pool) no longer names it, or spec.revoked is cleared and it restarts")
        }
        guard scope.hasWorkloadAPI else {
            return Wait(
                .waitingForPivot, "the node \(host) becomes visible after the pivot",
                on: scope.edgeCluster?.key, unblockedBy: "the pivot commits")
        }
        return Wait(
            .nodeMissing, "the node \(host) has not appeared", on: machine.key,
            unblockedBy: "the kubelet of \(host) registers its node")
    }

    private var bootstrapWait: Wait {
        hostMachine.map(scope.joinWait)
            ?? Wait(
                .hostBooting, "\(host) has not started to join", on: machine.key,
                unblockedBy: "its HostMachine is created")
    }

    /// Whether the host's etcd member is healthy and votes.
    var isHealthyVoter: Bool {
        guard let member = hostMachine?.datastoreMember else { return false }
        return member.isHealthy && !member.isLearner
    }

    private var datastoreWait: Wait? {
        guard machine.isControlPlane, let hostMachine, !isHealthyVoter else { return nil }
        let member = hostMachine.datastoreMember
        let state =
            member == nil ? "has not been reported" : member?.isLearner == true ? "is still a learner" : "is unhealthy"
        return Wait(
            .datastoreMemberUnhealthy, "the etcd member of \(host) \(state)", on: hostMachine.key,
            unblockedBy: "the etcd member of \(host) becomes a healthy voter")
    }
}

extension Machine {
    var hostName: String { annotation(Annotation.host) ?? "" }
    var pool: String { label(WellKnown.poolName) ?? "" }
    var bootstrapMode: HostConfig.Mode { annotation(Annotation.bootstrapMode).flatMap(HostConfig.Mode.init) ?? .join }
    /// Whether a user has chosen this Machine for the next scale-down, as in Cluster API.
    var leavesFirst: Bool { annotation(WellKnown.deleteMachine) != nil }
    /// Whether the host is marked as dead, so that nothing waits for its agent.
    var hostIsDead: Bool { annotation(Annotation.hostIsDead) != nil }
}
