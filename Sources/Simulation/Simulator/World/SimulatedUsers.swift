import ControlLoop
import CorbelAPI
import ClusterControllers

/// What users do in a world that has healed: they approve what is pending, resume what is paused, choose another system
/// if one fails repeatedly, end all maintenance, keep spares that have replaced failed hosts, and undo what holds up a
/// drain or keeps pods away.
struct SimulatedUsers {
    private var retries: [Int: Int] = [:]
    private var systems = 2
    private var rounds = 0
    /// The number of rounds after which users request another system if hosts fail to join with the present one.
    private static let patience = 40

    init() {}

    private var hasLostPatience: Bool { rounds % Self.patience == 0 }

    mutating func act(in world: inout SimulatedWorld) {
        rounds += 1
        for site in world.sites.indices { act(at: site, in: &world) }
    }

    private mutating func act(at site: Int, in world: inout SimulatedWorld) {
        let cluster = world.sites[site].cluster
        takeBack(at: site, in: &world)
        world.confirmHosts(of: site)
        world.releaseWithoutSite(site)
        world.applyAgain(site)
        keepSpares(at: site, in: &world)
        world.replaceLostHosts(of: site, isPatient: !hasLostPatience)
        guard let update = world.openUpdate(of: site) else { return askAgain(at: site, in: &world) }
        switch update.phase {
        case .pendingApproval:
            // A user may have paused it before it began.
            if update.isPaused { world.perform(.resume, on: cluster) }
            world.perform(.approve(downtime: true), on: cluster)
        case .paused: world.perform(update.awaitsWindow ? .approve(downtime: true) : .resume, on: cluster)
        case .halted:
            retries[site, default: 0] += 1
            if retries[site, default: 0] <= 2 { return world.perform(.retry, on: cluster) }
            retries[site] = 0
            takeNextSystem(at: site, in: &world)
        default:
            if hasLostPatience, world.hasFailedToJoin(at: site) {
                if update.toRevision == world.clusterAtHub(site).latestRevision {
                    return helpToJoin(at: site, in: &world)
                }
                // What they have requested since waits for this update, which may be waiting for that very host.
                return world.abort(update, at: site)
            }
            if update.isPaused { world.perform(.resume, on: cluster) }
            if update.awaitsDowntime { world.perform(.approve(downtime: true), on: cluster) }
        }
    }

    private func takeBack(at site: Int, in world: inout SimulatedWorld) {
        let (cluster, snapshot) = (world.sites[site].cluster, world.sites[site].plane.snapshot)
        for budget in snapshot.list(PodDisruptionBudget.self) where budget.spec["maxUnavailable"]?.intValue == 0 {
            world.perform(.spare(budget.name, pods: 1), on: cluster)
        }
        for host in world.hub.snapshot.list(EdgeHost.self) where host.isInMaintenance {
            world.perform(.maintain(host: host.name, false), on: cluster)
        }
        if hasLostPatience { world.allowFailedImages(at: site) }
        for node in snapshot.list(Node.self) where node.isUnschedulable {
            if node.annotation(Annotation.cordonedBy) == nil {
                world.perform(.uncordon(host: node.name), on: cluster)
            }
        }
    }

    /// Names spares as hosts of their pool, in place of the failed hosts that they have replaced.
    private func keepSpares(at site: Int, in world: inout SimulatedWorld) {
        let cluster = world.clusterAtHub(site)
        let members = Set(cluster.json["status", "members"]?.stringList ?? [])
        for pool in cluster.scaled(cluster.pools) {
            let failed = pool.activeHosts.filter { !members.contains($0) }
            let serving = pool.spares.filter { members.contains($0) && !world.isLost($0) }
            for (host, spare) in zip(failed, serving) {
                world.perform(.replace(host, by: spare), on: cluster.name)
            }
        }
    }

    private mutating func takeNextSystem(at site: Int, in world: inout SimulatedWorld) {
        systems += 1
        // An update may have gone on while they requested an earlier version, to which no host returns.
        if let running = world.newestKubernetes(at: site), let requested = world.requestedKubernetes(at: site),
            requested < running
        {
            world.perform(.setVariable("kubernetes", running.description), on: world.sites[site].cluster)
        }
        world.perform(.setVariable("os", "\(systems).0.0"), on: world.sites[site].cluster)
    }

    /// Requests another system for hosts that fail to join with the present one. They can join only with the Kubernetes
    /// version that the cluster runs.
    private mutating func helpToJoin(at site: Int, in world: inout SimulatedWorld) {
        if let running = world.newestKubernetes(at: site), running != world.requestedKubernetes(at: site) {
            world.perform(.setVariable("kubernetes", running.description), on: world.sites[site].cluster)
        }
        takeNextSystem(at: site, in: &world)
    }

    /// After an abort the intent remains, but nothing leads to it, so users request the next system.
    private mutating func askAgain(at site: Int, in world: inout SimulatedWorld) {
        let cluster = world.clusterAtHub(site)
        let current = cluster.json["status", "currentRevision"]?.stringValue
        if hasLostPatience, world.hasFailedToJoin(at: site) { return helpToJoin(at: site, in: &world) }
        if world.hasFallenBack(at: site) { return takeNextSystem(at: site, in: &world) }
        let last = world.hub.snapshot.lastUpdate(of: cluster.name)
        guard cluster.phase == .running, current != nil,
            cluster.json["status", "latestRevision"]?.stringValue != current, last?.phase == .aborted
        else { return }
        takeNextSystem(at: site, in: &world)
    }
}

extension SimulatedWorld {
    /// Aborts an update. If it cannot end, because it waits for a host that fails to join, another one takes the
    /// place of that host.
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
        for host in sites[site].plane.snapshot.list(HostMachine.self) {
            guard let task = host.task, task.type == .bootstrap, host.taskStatus?.id == task.id,
                host.taskStatus?.reason == "ImageFailedHere",
                let number = task.id.split(separator: "-").last.flatMap({ Int($0) })
            else { continue }
            tell("a user lets \(host.hostName) retry the image that failed on it")
            sites[site].plane.change(HostMachine.self, namespace: host.namespace, name: host.name, now: now) {
                $0.annotations[Annotation.retry] = String(number + 1)
            }
        }
    }

    /// Whether the cluster's health says that a host has fallen back to its previous system.
    fileprivate func hasFallenBack(at site: Int) -> Bool {
        let reasons = clusterAtHub(site).json["status", "health", "reasons"]?.arrayValue ?? []
        return reasons.contains { $0["reason"] == "SystemFellBack" }
    }

    /// The newest Kubernetes version that a host of the control plane runs; `nil` before there is any.
    fileprivate func newestKubernetes(at site: Int) -> SemanticVersion? {
        sites[site].plane.snapshot.list(HostMachine.self).filter { $0.role == .controlPlane }
            .compactMap { SemanticVersion($0.running?.kubernetesVersion ?? "") }.max()
    }

    fileprivate func requestedKubernetes(at site: Int) -> SemanticVersion? {
        SemanticVersion(
            clusterAtHub(site).variables["kubernetes"]?.stringValue ?? SimulatedProfiles.firstKubernetes)
    }

    fileprivate func hasFailedToJoin(at site: Int) -> Bool { !hostsThatFailToJoin(at: site).isEmpty }

    private func hostsThatFailToJoin(at site: Int) -> [String] {
        let machines = hub.snapshot.list(HostMachine.self).filter { $0.clusterName == sites[site].cluster }
        let failed = (machines + sites[site].plane.snapshot.list(HostMachine.self)).filter { host in
            host.running?.kubernetesVersion.isEmpty != false
                && [.reverted, .refused, .failed].contains(host.taskStatus?.phase)
        }
        return failed.map(\.hostName)
    }
}
