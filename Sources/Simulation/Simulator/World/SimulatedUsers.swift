import ClusterControllers
import ControlLoop
import CorbelAPI

/// The users of a world whose faults have ended. They act once a minute to unblock convergence: they approve, resume
/// and retry updates, request another system if one keeps failing, end maintenance, keep spares that have replaced
/// failed hosts, and remove cordons and budgets that block a drain.
struct SimulatedUsers {
    private var retries: [Int: Int] = [:]
    private var systems = 2
    private var rounds = 0
    /// Users stop waiting for hosts that fail to join once in this many rounds.
    private static let escalationInterval = 40
    /// For this many rounds, users leave approvals to a fleet rollout.
    private static let rolloutRounds = 15

    private var isEscalationRound: Bool { rounds % Self.escalationInterval == 0 }

    mutating func act(in world: inout SimulatedWorld) {
        rounds += 1
        world.unblockFleet()
        for site in world.sites.indices { act(at: site, in: &world) }
    }

    private mutating func act(at site: Int, in world: inout SimulatedWorld) {
        let cluster = world.sites[site].cluster
        removeBlockers(at: site, in: &world)
        world.confirmHosts(of: site)
        if isEscalationRound { world.introduceMachines() }
        world.releaseWithoutSite(site)
        world.applyAgain(site)
        keepSpares(at: site, in: &world)
        world.replaceLostHosts(of: site, waitsForSpares: !isEscalationRound)
        guard let update = world.openUpdate(of: site) else { return requestChangeIfStuck(at: site, in: &world) }
        switch update.phase {
        case .pendingApproval:
            // A user may have paused the update before it started.
            if update.isPaused { world.perform(.resume, on: cluster) }
            if rounds < Self.rolloutRounds, world.rolloutWillApprove(update) { return }
            world.perform(.approve(downtime: true), on: cluster)
        case .paused: world.perform(update.awaitsWindow ? .approve(downtime: true) : .resume, on: cluster)
        case .halted:
            retries[site, default: 0] += 1
            if retries[site, default: 0] <= 2 { return world.perform(.retry, on: cluster) }
            retries[site] = 0
            requestNextSystem(at: site, in: &world)
        default:
            if isEscalationRound, world.hasFailedToJoin(at: site) {
                if update.toRevision == world.clusterAtHub(site).latestRevision {
                    return requestJoinableSystem(at: site, in: &world)
                }
                // The latest revision waits for this update, which may in turn wait for the failing host.
                return world.abort(update, at: site)
            }
            if update.isPaused { world.perform(.resume, on: cluster) }
            if update.awaitsDowntime { world.perform(.approve(downtime: true), on: cluster) }
        }
    }

    private func removeBlockers(at site: Int, in world: inout SimulatedWorld) {
        let (cluster, snapshot) = (world.sites[site].cluster, world.sites[site].apiServer.snapshot)
        for budget in snapshot.list(PodDisruptionBudget.self) where budget.spec["maxUnavailable"]?.intValue == 0 {
            world.perform(.budget(budget.name, pods: 1), on: cluster)
        }
        for host in world.hub.snapshot.list(EdgeHost.self) where host.isInMaintenance {
            world.perform(.maintain(host: host.name, false), on: cluster)
        }
        if isEscalationRound { world.allowFailedImages(at: site) }
        for node in snapshot.list(Node.self) where node.isUnschedulable {
            if node.annotation(Annotation.cordonedBy) == nil {
                world.perform(.uncordon(host: node.name), on: cluster)
            }
        }
    }

    /// Names spares as hosts of their pool, in place of the failed hosts that they have replaced.
    private func keepSpares(at site: Int, in world: inout SimulatedWorld) {
        let cluster = world.clusterAtHub(site)
        let members = Set(cluster.members)
        for pool in cluster.scaled(cluster.pools) {
            let failed = pool.activeHosts.filter { !members.contains($0) }
            let active = pool.spares.filter { members.contains($0) && !world.isLost($0) }
            for (host, spare) in zip(failed, active) {
                world.perform(.replace(host, by: spare), on: cluster.name)
            }
        }
    }

    private mutating func requestNextSystem(at site: Int, in world: inout SimulatedWorld) {
        systems += 1
        // The spec may request an older Kubernetes version than hosts run, and hosts cannot downgrade.
        if let running = world.newestKubernetes(at: site), let requested = world.requestedKubernetes(at: site),
            requested < running
        {
            world.perform(.setVariable("kubernetes", running.description), on: world.sites[site].cluster)
        }
        world.perform(.setVariable("os", "\(systems).0.0"), on: world.sites[site].cluster)
    }

    /// Requests another system for hosts that fail to join. It has the running Kubernetes version, since hosts can join
    /// with no other.
    private mutating func requestJoinableSystem(at site: Int, in world: inout SimulatedWorld) {
        if let running = world.newestKubernetes(at: site), running != world.requestedKubernetes(at: site) {
            world.perform(.setVariable("kubernetes", running.description), on: world.sites[site].cluster)
        }
        requestNextSystem(at: site, in: &world)
    }

    /// Requests the next OS image if the cluster is stuck without an open update, as after an abort.
    private mutating func requestChangeIfStuck(at site: Int, in world: inout SimulatedWorld) {
        let cluster = world.clusterAtHub(site)
        let current = cluster.currentRevision
        if isEscalationRound, world.hasFailedToJoin(at: site) { return requestJoinableSystem(at: site, in: &world) }
        if world.hasFallenBack(at: site) { return requestNextSystem(at: site, in: &world) }
        let last = world.hub.snapshot.lastUpdate(of: cluster.name)
        guard cluster.phase == .running, current != nil, cluster.latestRevision != current, last?.phase == .aborted
        else { return }
        requestNextSystem(at: site, in: &world)
    }
}

extension SimulatedWorld {
    /// Aborts an update. If it is already aborted and still waits for a host that fails to join, replaces that host.
    fileprivate mutating func abort(_ update: ClusterUpdate, at site: Int) {
        let cluster = sites[site].cluster
        guard update.isAborted else { return perform(.abort, on: cluster) }
        let pools = clusterAtHub(site).pools
        if let host = hostsThatFailToJoin(at: site).first, let pool = pools.first(where: { $0.hosts.contains(host) }) {
            replace(host, in: pool, at: site)
        }
    }

    /// Lets hosts join with an image that failed on them before.
    fileprivate mutating func allowFailedImages(at site: Int) {
        for host in sites[site].apiServer.snapshot.list(HostMachine.self) {
            guard let task = host.task, task.type == .bootstrap, host.taskStatus?.id == task.id,
                host.taskStatus?.reason == .imageFailedBefore,
                let number = task.id.split(separator: "-").last.flatMap({ Int($0) })
            else { continue }
            log("a user lets \(host.hostName) retry the image that failed on it")
            sites[site].apiServer.change(HostMachine.self, namespace: host.namespace, name: host.name, now: now) {
                $0.annotations[Annotation.retry] = String(number + 1)
            }
        }
    }

    /// Whether the cluster's health says that a host has fallen back to its previous OS image.
    fileprivate func hasFallenBack(at site: Int) -> Bool {
        let findings = clusterAtHub(site).health?.findings ?? []
        return findings.contains { $0.reason == .systemRolledBack }
    }

    /// The newest Kubernetes version on a control-plane host; `nil` if none has joined.
    fileprivate func newestKubernetes(at site: Int) -> SemanticVersion? {
        sites[site].apiServer.snapshot.list(HostMachine.self).filter { $0.role == .controlPlane }
            .compactMap { SemanticVersion($0.running?.kubernetesVersion ?? "") }.max()
    }

    fileprivate func requestedKubernetes(at site: Int) -> SemanticVersion? {
        SemanticVersion(
            clusterAtHub(site).variables["kubernetes"]?.stringValue ?? SimulatedProfiles.firstKubernetes)
    }

    fileprivate func hasFailedToJoin(at site: Int) -> Bool { !hostsThatFailToJoin(at: site).isEmpty }

    private func hostsThatFailToJoin(at site: Int) -> [String] {
        let machines = hub.snapshot.list(HostMachine.self).filter { $0.clusterName == sites[site].cluster }
        let failed = (machines + sites[site].apiServer.snapshot.list(HostMachine.self)).filter { host in
            host.running?.kubernetesVersion.isEmpty != false
                && [.reverted, .refused, .failed].contains(host.taskStatus?.phase)
        }
        return failed.map(\.hostName)
    }
}
