public import ControlLoop
public import CorbelAPI

/// Keeps the hosts of a site in step while it shuts down, and notices when it is back.
///
///     stage          ends when                                                 or at the latest
///     none           a control-plane host reports a shutdown
///     Snapshot       the attempt has ended, and all hosts know                 `SiteShutdown.latestStart(of:)`
///     Applications   all reachable hosts have stopped theirs                   the same
///     Storage        likewise                                                  the same
///     ControlPlane   most control-plane hosts have booted again                a while after the timeout
///     Starting       all hosts are ready                                       after `startTimeout`
///
/// It changes no Node and no Pod, so there is nothing to undo, and a site starts as it does after a power failure.
/// Each agent keeps to the same time limits by itself, in case this reconciler stops.
public struct SiteShutdownReconciler: Reconciler {
    public let name = "site-shutdown"
    public var primary: GroupKind { EdgeCluster.groupKind }
    public var predicate: ChangePredicate { .spec { [EdgeCluster($0).shutdown?.json] } }

    public init() {}

    public var watches: [WatchedKind] {
        [
            Watching.cluster(of: HostMachine.self, wakes: primary) { [$0.shutdown, $0.shutdownStatus] },
            Watching.cluster(of: EtcdSnapshot.self, wakes: primary) { $0.phase },
            Watching.everything(of: Node.groupKind, Watching.nodeReadiness, wakes: primary),
        ]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        let scope = ClusterScope(snapshot, namespace: key.namespace, name: key.name)
        guard let stored = scope.edgeCluster, scope.hasWorkloadAPI else { return .done }
        var decision = Decision()
        var cluster = stored
        if stored.shutdown == nil || stored.shutdown?.stage == .starting, let new = requested(in: scope, now: now) {
            cluster.shutdown = new
        } else if let shutdown = stored.shutdown {
            for host in scope.hostMachines { instruct(host, shutdown, &decision) }
            cluster.shutdown = advance(shutdown, in: scope, now: now, &decision)
            decision.requeue(after: .seconds(2))
        }
        decision.updateStatus(cluster, from: stored)
        decision.bringForward(cluster)
        return decision.outcome
    }

    /// A worker can shut down only itself.
    private func requested(in scope: ClusterScope, now: Timestamp) -> SiteShutdown? {
        for host in scope.hostMachines where host.role == .controlPlane {
            guard var shutdown = host.shutdownStatus, shutdown.bootID == host.bootID, shutdown.isUnderWay(at: now)
            else {
                continue
            }
            // A host that is still off after the last shutdown asks for nothing new.
            if let last = host.shutdown, last.bootID == host.bootID,
                shutdown.startedAt < last.latestStart(of: .starting)
            {
                continue
            }
            shutdown.stage = .snapshot
            shutdown.bootID = nil
            return shutdown
        }
        return nil
    }

    /// A host that has booted since it was first instructed stays up: the power may have returned.
    private func instruct(_ host: HostMachine, _ shutdown: SiteShutdown, _ decision: inout Decision) {
        let isInstructed = host.shutdown?.startedAt == shutdown.startedAt
        var changed = host
        changed.shutdown = shutdown
        changed.shutdown?.bootID = isInstructed ? host.shutdown?.bootID : host.bootID
        decision.update(changed, from: host)
    }

    /// Returns `nil` once the site is back.
    private func advance(
        _ shutdown: SiteShutdown, in scope: ClusterScope, now: Timestamp, _ decision: inout Decision
    ) -> SiteShutdown? {
        let hosts = scope.hostMachines.filter(\.hasJoined)
        let running = hosts.filter { !$0.hasBooted(after: shutdown) && !scope.isUnreachable($0.hostName) }
        func isDue(_ stage: SiteShutdown.Stage) -> Bool {
            now >= shutdown.latestStart(of: stage) || running.allSatisfy { $0.hasReached(stage) }
        }
        var next = shutdown
        switch shutdown.stage {
        case .snapshot:
            let isDone =
                hasSnapshot(for: shutdown, in: scope, &decision) && running.allSatisfy { $0.hasReached(.snapshot) }
            if isDone || isDue(.applications) { next.stage = .applications }
        case .applications:
            if isDue(.storage) { next.stage = .storage }
        case .storage:
            if isDue(.controlPlane) { next.stage = .controlPlane }
        case .controlPlane:
            let voters = hosts.filter { $0.role == .controlPlane }
            let isBack = voters.count { $0.hasBooted(after: shutdown) } * 2 > voters.count
            guard isBack || now >= shutdown.latestStart(of: .starting) + .seconds(120) else { break }
            next.stage = .starting
            next.returnedAt = now
        case .starting:
            let isBack = hosts.allSatisfy { host in
                guard scope.maintenance(of: host) == nil, let node = scope.node(ofHost: host.hostName) else {
                    return true
                }
                return host.hasBooted(after: shutdown) && node.isReady && !node.isStale(inBoot: host.bootID)
            }
            if isBack || shutdown.returnedAt?.remaining(of: SiteShutdown.startTimeout, now: now) == nil { return nil }
        }
        return next
    }

    /// Requests the snapshot, and returns whether the attempt has ended. It expires like a scheduled one.
    private func hasSnapshot(for shutdown: SiteShutdown, in scope: ClusterScope, _ decision: inout Decision) -> Bool {
        let name = ObjectName.snapshot("shutdown-\(shutdown.startedAt.microseconds / 1_000_000)", of: scope.name)
        if let snapshot: EtcdSnapshot = scope.find(name) {
            return snapshot.phase != .pending || snapshot.failure != nil
        }
        var snapshot = EtcdSnapshot(namespace: scope.namespace, name: name)
        snapshot.clusterName = scope.name
        snapshot.trigger = .schedule
        decision.create(snapshot)
        return false
    }
}

extension HostMachine {
    fileprivate func hasBooted(after shutdown: SiteShutdown) -> Bool {
        self.shutdown?.startedAt == shutdown.startedAt && self.shutdown?.bootID != self.bootID
    }

    fileprivate func hasReached(_ stage: SiteShutdown.Stage) -> Bool {
        self.shutdownStatus.map { $0.bootID == self.bootID && $0.stage >= stage } ?? false
    }
}
