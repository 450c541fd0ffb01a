import APIMachinery
import ControlLoop
import CorbelAPI
import Disruption

/// The steps of one request to take a host down.
///
///     phase        condition                                step                       next phase
///     Pending      the `DisruptionGates` are open                                      Admitted
///     Admitted     the host leads etcd                      move the leadership
///     Admitted     the host is idle, or has prepared        cordon, if it is drained   Draining, Granted
///     Draining                                              evict pods                 Drained
///     Drained      no volume is attached, the budget holds                             Granted
///     any of them  the verdict is `blocked`                 uncordon                   Pending
///     Granted      the requester has finished                                          Returning
///     Returning    the Node and its system pods are ready   uncordon                   none
///
/// A host keeps its cordon only while it waits for something that ends by itself. See `Verdict`.
///
/// Only ``DisruptionReconciler`` takes these steps. A requester reads ``preview`` to explain its own progress.
struct HostDisruption {
    /// How long an agent may take to move etcd's leadership, or to use a grant.
    private static let agentTimeout = Duration.seconds(300)

    let gates: DisruptionGates
    private let node: Node?

    init(_ request: DisruptionRequest, on host: HostMachine, in scope: ClusterScope, now: Timestamp) {
        gates = DisruptionGates(request: host.merged(request), host: host, scope: scope, now: now)
        node = scope.node(ofHost: host.hostName)
    }

    var request: DisruptionRequest { gates.request }
    private var host: HostMachine { gates.host }
    private var scope: ClusterScope { gates.scope }
    private var now: Timestamp { gates.now }
    private var drainTimeout: Duration { scope.updatePolicy.drainTimeout }

    /// What the request waits for, and whether it has a grant that the reconciler is not about to revoke.
    var preview: (isGranted: Bool, waits: [Wait]) {
        var decision = Decision()
        let next = advance(&decision)
        return (request.phase == .granted && next?.phase == .granted, decision.waits)
    }

    /// Takes the next step, and returns the request after it; `nil` once the host is back.
    func advance(_ decision: inout Decision) -> DisruptionRequest? {
        switch request.phase {
        case .failed:
            return request
        case .returning:
            return returnWait.map { waiting(request, for: $0, &decision) }
        case .pending:
            if let wait = gates.wait { return waiting(request, for: wait, &decision) }
            return prepare(request.entering(.admitted, now: now), &decision)
        case .admitted, .draining, .drained, .granted:
            if hasStarted { return request }
            if case .blocked(let wait) = gates.verdict {
                return waiting(request.entering(.pending, now: now), for: wait, &decision)
            }
            return timedOut(prepare(request, &decision), after: decision.waits)
        }
    }

    /// Whether the host may be going down, so that its grant can no longer be revoked.
    private var hasStarted: Bool {
        if let id = request.taskID { return host.task?.id == id && host.mayProceed }
        guard request.phase == .granted else { return false }
        if request.endsBoot { return host.isRebooting }
        // A host that was off when its maintenance began may come back with its pods.
        return request.reason == .maintenance && drain(for: request)?.isComplete != false
    }

    private func prepare(_ admitted: DisruptionRequest, _ decision: inout Decision) -> DisruptionRequest {
        var next = admitted
        if next.reason == .removal {
            // Its pool deletes the Machine first, and the layers' hooks need the host's pods.
            guard gates.isLeaving, scope.machine(ofHost: host.hostName).map(scope.awaitsRemovalHooks) == false
            else { return next }
        } else if !isHostPrepared {
            if !host.canTakeUpdateTask { decision.wait(host.taskWait) }
            return next.phase == .granted ? next.entering(.drained, now: now) : next
        } else if mustMoveLeader {
            next.hasMovedLeader = true
            return next.entering(.admitted, now: now)
        }
        if let drain = drain(for: next) {
            next.drainStart = next.drainStart ?? now
            switch drain.advance(&decision) {
            case .cordoning:
                return next.entering(.draining, now: now)
            case .draining(let waits):
                decision.wait(waits)
                return next.entering(.draining, now: now)
            case .drained:
                if let wait = volumeWait(after: drain) {
                    return waiting(next.entering(.drained, now: now), for: wait, &decision)
                }
            }
        }
        // Check again: the drain may have taken minutes.
        if let wait = gates.verdict.wait { return waiting(next.entering(.drained, now: now), for: wait, &decision) }
        return next.entering(.granted, now: now)
    }

    private var isHostPrepared: Bool {
        guard let id = request.taskID else { return host.canTakeUpdateTask && !scope.isAboutToHaltUpdate(host) }
        return host.task?.id == id && host.currentTaskStatus?.phase == .prepared
    }

    /// Moving the leadership avoids an election. It is tried once: a failure costs no more than that election.
    private var mustMoveLeader: Bool {
        guard !request.hasMovedLeader, request.impact >= .serviceRestart, request.reason != .taint else { return false }
        return host.datastoreMember?.isLeader == true && node?.isReady == true && scope.quorum.redundancy != .single
    }

    // MARK: The drain

    /// Returns `nil` if the host goes down with its pods.
    private func drain(for request: DisruptionRequest) -> NodeDrain? {
        guard let node, request.impact >= .rollingUpgrade, !gates.isRepair, gates.isLeaving || !isOnlyHost else {
            return nil
        }
        // A dead kubelet never confirms a pod's termination, and going down may be the only way to repair it.
        let awaitsTermination = node.isReady || gates.isLeaving || !hasPassed(drainTimeout, since: request.drainStart)
        var drain = NodeDrain(
            of: node, in: scope.snapshot, author: request.requester, since: request.drainStart,
            awaitsTermination: awaitsTermination)
        if request.isManual, gates.isDown { drain.selects = { _ in false } }
        if request.reason == .taint {
            let taints = scope.withheldTaints(of: host)
            drain.selects = { pod in
                !taints.allSatisfy { taint in pod.tolerations.contains { $0.tolerates(taint) && $0.seconds == nil } }
            }
        }
        return drain
    }

    /// Whether no other Node could run this host's pods. Checks Nodes too, because the agent of a host that has just
    /// joined may not have reported yet.
    private var isOnlyHost: Bool {
        let hasNeighbour = scope.hostMachines.contains {
            $0.name != host.name && $0.hasBootstrapped && scope.machine(ofHost: $0.hostName)?.isDeleting == false
        }
        return !hasNeighbour
            && !scope.snapshot.list(Node.self).contains {
                $0.name != host.hostName && $0.isReady && !$0.isUnschedulable
            }
    }

    /// A volume that is attached to a rebooting host cannot follow its pod to another. After `drainTimeout`, the host
    /// goes down anyway: no pod uses the volume there, and a reboot often frees it. A Machine has its own timeout.
    private func volumeWait(after drain: NodeDrain) -> Wait? {
        guard request.impact >= .reboot, node?.isReady == true, request.phase != .granted, !gates.isLeaving,
            request.phase != .drained || !hasPassed(drainTimeout, since: request.since)
        else { return nil }
        return drain.waitForVolumes(limitedBy: "spec.update.drainTimeout")
    }

    // MARK: Timeouts and the return

    /// Fails a request that would otherwise use up the budget for good. An update halts instead, and a user has to end
    /// a maintenance or a removal.
    private func timedOut(_ next: DisruptionRequest, after waits: [Wait]) -> DisruptionRequest {
        guard ![.update, .removal, .maintenance].contains(next.reason) else { return next }
        var failed = next.entering(.failed, now: now)
        switch next.phase {
        case .draining where hasPassed(drainTimeout, since: next.since):
            let blockers = waits.prefix(3).map(\.message).joined(separator: "; ")
            failed.message = Wait.truncated("it was not drained within \(drainTimeout.goNotation): \(blockers)")
        case .admitted where hasPassed(Self.agentTimeout, since: next.since),
            .granted where hasPassed(Self.agentTimeout, since: next.since):
            failed.message = "its agent has not acted within \(Self.agentTimeout.goNotation)"
        default: return next
        }
        return failed
    }

    /// Waits until the Node and its DaemonSets' system pods are ready since the reboot. Other system pods cannot be
    /// scheduled there until it is uncordoned.
    private var returnWait: Wait? {
        let name = host.hostName
        guard let node else { return nil }
        guard node.isReady, !node.isStale(inBoot: host.bootID) else {
            return Wait(
                .hostDisrupted, "\(name) is not back yet", on: node.key, unblockedBy: "the node \(name) is ready")
        }
        let isOverdue = request.reason != .update && hasPassed(scope.updatePolicy.validateTimeout, since: request.since)
        guard !request.waivers.contains(.systemPods), !isOverdue else { return nil }
        return scope.unreadySystemPods.first { $0.host == name && $0.pod.isFromDaemonSet }.map {
            Wait(
                .systemPodNotReady, "\(name) stays cordoned: \($0.message)", on: $0.pod.key,
                unblockedBy: "the pod becomes ready, or spec.update.validateTimeout expires")
        }
    }

    /// A limit of zero never passes. An earlier leader with another clock may have recorded `start`.
    private func hasPassed(_ limit: Duration, since start: Timestamp?) -> Bool {
        guard limit > .zero, let start else { return false }
        return now - start.notBefore(scope.snapshot.watchedSince, now: now) >= limit
    }

    private func waiting(_ next: DisruptionRequest, for wait: Wait, _ decision: inout Decision) -> DisruptionRequest {
        decision.wait(wait)
        return next
    }
}
