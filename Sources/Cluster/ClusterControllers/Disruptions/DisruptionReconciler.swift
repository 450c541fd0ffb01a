import APIMachinery
public import ControlLoop
public import CorbelAPI

/// Takes working hosts down and brings them back, whoever asks. ``HostDisruption`` has the steps.
///
///     reason              stored by                                            acts on the grant
///     Update              `Rollout`                                            `Rollout` opens the task's gate
///     Fallback            `ImageFallbackReconciler`                            the same
///     Removal             the host's pool; this one for a deleted Machine      `MachineDeletion`
///     Taint               this one, from the pool's taints                     `NodePropagation`
///     Maintenance         this one, from `status.hostsInMaintenance`           a person
///     Restart, PowerOff   this one, from `status.requestedDisruption`          the host's agent
///
/// All requests of a cluster have one key in the work queue, and a pass sees the writes of the one before. So no two
/// requests can be admitted on the same spare capacity.
public struct DisruptionReconciler: Reconciler {
    /// The time after which a taint whose drain has timed out is tried again.
    private static let taintRetryDelay = Duration.seconds(3600)

    public let name = "disruption"
    public var primary: GroupKind { Cluster.groupKind }
    public var predicate: ChangePredicate { .spec }
    private let term: LeadershipTerm

    public init(term: LeadershipTerm) { self.term = term }

    public var watches: [WatchedKind] {
        let ofDrains = [Pod.groupKind, PodDisruptionBudget.groupKind].map { kind in
            WatchedKind(kind) { _, snapshot in
                snapshot.list(HostMachine.self).first { !$0.disruptions.isEmpty }
                    .map { [Cluster.key(namespace: $0.namespace, name: $0.clusterName)] } ?? []
            }
        }
        let own = [EdgeCluster.groupKind, ClusterRevision.groupKind, HostMachine.groupKind]
        return ofDrains + own.map { Watching.cluster(of: $0, wakes: primary) } + [
            Watching.cluster(of: Machine.groupKind, .spec, wakes: primary), Watching.updatePhase(wakes: primary),
            Watching.everything(of: Node.groupKind, wakes: primary),
        ]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        let scope = ClusterScope(snapshot, namespace: key.namespace, name: key.name)
        guard let cluster = scope.cluster, !cluster.isDeleting, scope.hasWorkloadAPI, !scope.isPaused(cluster) else {
            return .done
        }
        var decision = Decision()
        // The gates see an admission only in the next snapshot.
        var mayAdmit = true
        for stored in scope.hostMachines {
            guard let machine: Machine = scope.find(stored.name) else { continue }
            var host = stored
            collect(on: &host, machine, in: scope, now: now)
            var steps = Decision()
            for requester in host.disruptions.map({ $0.requester }) {
                advance(requester, on: &host, mayAdmit: &mayAdmit, in: scope, now: now, &steps)
            }
            // First, so that a conflict with a requester's write also stops the steps.
            decision.update(host, from: stored)
            decision.add(steps)
            if !machine.isDeleting { releaseCordon(of: host, in: scope, &decision) }
        }
        return decision.outcome
    }

    /// Stores the requests that follow from other fields, and ends those whose cause is gone.
    private func collect(on host: inout HostMachine, _ machine: Machine, in scope: ClusterScope, now: Timestamp) {
        if machine.isDeleting {
            guard !scope.isPaused(machine), scope.node(ofHost: host.hostName) != nil else { return }
            host.disruptions = [host.merged(DisruptionRequest(removing: machine))]
            return
        }
        let wanted = host.hasJoined ? derivedRequests(of: host, in: scope, now: now) : []
        for request in host.disruptions {
            let isWanted = wanted.contains { $0.requester == request.requester }
            let isDue = request.phase == .failed && request.since?.remaining(of: Self.taintRetryDelay, now: now) == nil
            switch request.reason {
            case .update:
                let isOver = (scope.find(request.requester) as ClusterUpdate?)?.isFinal ?? true
                if isOver, host.canTakeUpdateTask { host.withdrawDisruption(of: request.requester) }
            case .removal, .fallback, nil: break
            case .taint where !isWanted || isDue: host.withdrawDisruption(of: request.requester)
            // It does not expire while the host is down.
            case _
            where request.phase == .granted && request.endsBoot && request.bootID == host.bootID && host.isRebooting:
                break
            case .taint, .maintenance, .restart, .powerOff:
                if !isWanted {
                    host.endDisruption(of: request.requester, now: now)
                } else if request.phase == .returning {
                    host.withdrawDisruption(of: request.requester)
                }
            }
        }
        for request in wanted { host.request(request) }
    }

    private func derivedRequests(of host: HostMachine, in scope: ClusterScope, now: Timestamp) -> [DisruptionRequest] {
        // A user has seen the plan, and asks for it now.
        let waivers: [DisruptionRequest.Waiver] = [.downtime, .windows]
        var requests: [DisruptionRequest] = []
        if scope.edgeCluster?.hostsInMaintenance[host.hostName] != nil {
            requests.append(DisruptionRequest(.maintenance, by: "maintenance", waivers: waivers))
        }
        // A host is not trusted to choose its waivers or its phase, nor to use another requester's name.
        if let own = host.requestedDisruption, own.endsBoot, let reason = own.reason, own.bootID == host.bootID,
            own.requester.hasPrefix(DisruptionRequest.userPrefix), let expires = own.expires, now < expires
        {
            var request = DisruptionRequest(reason, by: own.requester, waivers: waivers)
            request.bootID = own.bootID
            request.expires = expires
            requests.append(request)
        }
        if !scope.withheldTaints(of: host).isEmpty {
            requests.append(DisruptionRequest(.taint, by: "taints", impact: .rollingUpgrade))
        }
        return requests
    }

    private func advance(
        _ requester: String, on host: inout HostMachine, mayAdmit: inout Bool, in scope: ClusterScope, now: Timestamp,
        _ decision: inout Decision
    ) {
        guard let request = host.disruption(of: requester), request.phase != .pending || mayAdmit else { return }
        var step = Decision()
        guard var next = HostDisruption(request, on: host, in: scope, now: now).advance(&step) else {
            return host.withdrawDisruption(of: requester)
        }
        if next.isActive, !request.isActive { mayAdmit = false }
        // The new drain takes over the cordon.
        if next.drainStart != nil, request.drainStart == nil { host.disruptions.removeAll { $0.phase == .returning } }
        if next.hasMovedLeader, !request.hasMovedLeader {
            // A host has one task at a time, so a requester assigns its own again afterwards.
            host.task = HostTask(
                id: "move-leader-\(host.resourceVersion)", type: .moveDatastoreLeader, epoch: scope.epoch,
                leaseTransitions: term.transitions)
        }
        if next.phase == .failed, next.reason == .taint {
            step.wait(
                Wait(.hostDisrupted, next.summary, on: host.key, unblockedBy: "the next attempt, in an hour, succeeds"))
        } else if next.phase != .failed, next.isManual {
            next.message = Wait.truncated(step.waits.first?.message ?? "")
        }
        host.store(next)
        step.requeue(after: step.waits.first?.retryInterval ?? .seconds(60))
        // Updates and removals show their waits themselves.
        decision.add(step, withWaits: request.reason != .update && request.reason != .removal)
    }

    /// Uncordons a node that no request needs cordoned, or passes the cordon on to one that does.
    private func releaseCordon(of host: HostMachine, in scope: ClusterScope, _ decision: inout Decision) {
        guard let node = scope.node(ofHost: host.hostName), let author = node.annotation(Annotation.cordonedBy) else {
            return
        }
        let holders = host.disruptions.filter { $0.drainStart != nil }.map { $0.requester }
        // If a user has uncordoned the node, the annotation has to go, or the user's next cordon would be lifted.
        guard node.isUnschedulable else { return uncordon(node, &decision) }
        guard let holder = holders.first else {
            // A leader of Corbel 0.1.0 has stored no request for its update.
            if host.task?.isUpdate != true || host.canTakeUpdateTask { uncordon(node, &decision) }
            return
        }
        var passed = node
        passed.annotations[Annotation.cordonedBy] = holders.contains(author) ? author : holder
        decision.update(passed, from: node)
    }
}
