import ControlLoop
import CorbelAPI
import Disruption
import Revisions

/// Decides whether it is a request's turn.
///
/// The ``verdict`` has to hold until the host goes down. The other gates count only before the admission, because the
/// host's own drain may close them.
struct DisruptionGates {
    private static let proxyStartTime = Duration.seconds(15)

    let request: DisruptionRequest
    let host: HostMachine
    let scope: ClusterScope
    let now: Timestamp

    /// Returns what keeps the request from being admitted; `nil` if nothing does.
    var wait: Wait? {
        if isRepair || isLeaving { return nil }
        if let wait = verdict.wait ?? otherRequest { return wait }
        if isUnavailable { return nil }
        return ProbeGate(scope).wait(before: host.hostName, now: now) ?? serviceProxy
    }

    var verdict: Verdict {
        if isRepair || isLeaving { return .allowed }
        return (shutdown ?? hold ?? window ?? fallbackDowntime).map(Verdict.blocked) ?? budget
    }

    private var isReady: Bool { scope.node(ofHost: host.hostName)?.isReady == true }

    /// Whether the node has been unready for longer than a kubelet takes to restart.
    var isDown: Bool {
        let since = scope.node(ofHost: host.hostName)?.condition(.ready)?.lastTransitionTime
        return !isReady && since?.remaining(of: .seconds(60), now: now) == nil
    }

    /// A kubelet depends on its own host's API server, so after an outage the remaining hosts are all unavailable, and
    /// would wait for each other. The agent still checks the quorum.
    var isRepair: Bool { request.waivers.contains(.repair) && host.role == .controlPlane && !isReady }

    /// The deletion of a Machine cannot be taken back.
    var isLeaving: Bool { request.reason == .removal && scope.machine(ofHost: host.hostName)?.isDeleting == true }

    /// Whether a user takes down a host that runs no workloads anyway. Two such hosts must not wait for each other.
    private var isUnavailable: Bool {
        request.isManual && (isDown || request.endsBoot && host.disruptions.contains(where: Self.isMaintained))
    }

    private static func isMaintained(_ request: DisruptionRequest) -> Bool {
        request.reason == .maintenance && request.phase == .granted
    }

    private var budget: Verdict {
        // Of several hosts that are put into maintenance at once, one has to go first.
        let countsQueued = !request.isManual && request.reason != .removal
        let budget =
            host.role == .controlPlane
            ? scope.controlPlaneBudget(now: now, countsQueuedMaintenance: countsQueued)
            : scope.workerBudget(ofPool: host.pool, now: now, countsQueuedMaintenance: countsQueued)
        func verdict(_ operation: PoolBudget.Operation) -> Verdict { budget.verdict(on: operation, of: host.hostName) }
        if request.reason == .removal {
            return verdict(.remove).and(host.role == .controlPlane ? verdict(.reload) : .allowed)
        }
        if isUnavailable { return verdict(.restartUnavailable) }
        guard request.impact.interruptsHosts, request.reason != .taint else { return verdict(.reload) }
        let update: ClusterUpdate? = scope.find(request.requester)
        let allowsDowntime = request.waivers.contains(.downtime)
        // The budget ignores a host that awaits quorum. Within an update, the order of the hosts covers that.
        return verdict(.restart(update: update?.key ?? host.key, allowsDowntime: allowsDowntime))
            .and(request.reason == .update ? .allowed : verdict(.restartUnavailable))
    }

    private var shutdown: Wait? {
        guard let cluster = scope.edgeCluster, let shutdown = cluster.shutdown,
            shutdown.stage != .starting || !request.isManual
        else { return nil }
        return Wait(
            .siteShutdown, "\(host.hostName) is not drained while its site shuts down or starts", on: cluster.key,
            unblockedBy: "the hosts of the site are back")
    }

    private var hold: Wait? {
        let applies = request.impact.interruptsHosts && !request.waivers.contains(.repair) && !isUnavailable
        return applies ? scope.holds(now: now).first : nil
    }

    private var window: Wait? {
        guard !request.waivers.contains(.windows), let cluster = scope.edgeCluster else { return nil }
        return AwaitedWindow(before: request.impact, in: cluster, after: scope.updates, now: now).map {
            Wait(.outsideWindow, $0.text, on: cluster.key, unblockedBy: "the window opens")
        }
    }

    private var fallbackDowntime: Wait? {
        guard request.reason == .fallback, !request.waivers.contains(.downtime), scope.quorum.redundancy == .single
        else { return nil }
        return Wait(
            .downtimeNotApproved,
            "\(host.hostName) is the only control-plane host, and does not try its previous image",
            on: host.key, unblockedBy: "it reaches the hub, or the cluster sets spec.update.fallbackDowntime")
    }

    /// A host goes down for one reason at a time, except that a host in maintenance can be restarted.
    private var otherRequest: Wait? {
        guard request.reason != .removal else { return nil }
        let other = host.disruptions.first {
            $0.requester != request.requester && $0.isActive && $0.phase != .returning
                && !(request.isManual && $0.keepsHostOut)
        }
        guard let other else { return request.taskID == nil && !host.canTakeUpdateTask ? host.taskWait : nil }
        return Wait(
            .hostDisrupted, "\(host.hostName) first goes down for \(other.requester)", on: host.key,
            unblockedBy: "\(host.hostName) is back")
    }

    /// kube-proxy has no readiness probe. Until it has synchronised, it keeps sending requests to the pods that a drain
    /// evicts, and an upgrade of the control plane restarts it on every node.
    private var serviceProxy: Wait? {
        guard !request.waivers.contains(.systemPods) else { return nil }
        let started = scope.snapshot.list(Pod.self, namespace: "kube-system").first { pod in
            guard pod.label("k8s-app") == "kube-proxy", pod.isReady,
                let since = pod.condition(.ready)?.lastTransitionTime
            else { return false }
            return since <= now && now < since + Self.proxyStartTime
        }
        return started.map {
            Wait(
                .systemPodStarting, "\(host.hostName) is not drained yet: \($0.name) has just started", on: $0.key,
                unblockedBy: "the pod has been ready for \(Self.proxyStartTime.goNotation)")
        }
    }
}

extension ClusterScope {
    /// Returns the waits for the holds that people at the site have set.
    func holds(now: Timestamp) -> [Wait] {
        hostMachines.compactMap { machine -> Wait? in
            guard let hold = machine.updateHold, hold.isActive(at: now) else { return nil }
            return Wait(
                .heldAtSite, hold.text(on: machine.hostName), on: machine.key, since: hold.since,
                unblockedBy: "the hold expires, or is lifted in the local UI of \(machine.hostName)")
        }
    }
}

extension HostMachine {
    /// The wait for the end of the host's task.
    var taskWait: Wait {
        let type = self.task?.type.rawValue ?? ""
        let movesLeader = self.task?.type == .moveDatastoreLeader
        return Wait(
            movesLeader ? .movingLeader : .hostDisrupted,
            "\(self.hostName) is \(movesLeader ? "handing over etcd's leadership" : "running a task")", on: key,
            unblockedBy: "the agent of \(self.hostName) finishes its task \(type)")
    }
}

extension Wait {
    /// When to check a gate again. No event marks the end of a hold, of a delay, or of a probe's failure.
    var retryInterval: Duration {
        switch reason {
        case .systemPodStarting: .seconds(2)
        case .maxUnavailable, .quorumAtRisk, .outsideWindow, .heldAtSite: .seconds(30)
        default: ProbeGate.interval
        }
    }
}
