import ControlLoop
import CorbelAPI
import HostStateMachine
import ClusterControllers

/// Invariant 3: the only good slot is never written, only the agent commits, and a host always comes up again.
struct GoodSlotInvariant: Invariant {
    let name = "every host always has a good slot"
    /// What each host's agent committed last, whatever became of the blocks that record it.
    private var commits: [Int: CommitRecord] = [:]

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        switch observation {
        case .writesSlot(let host, let slot, _): return writing(slot, of: world.machines[host])
        case .writesVariables(let host, let write, let isCommit):
            if isCommit { commits[host, default: CommitRecord()].commits(write.variables.committed) }
            return isCommit ? committing(write, on: host, world) : changing(write, on: host, world)
        case .failed(let host, .commit):
            commits[host, default: CommitRecord()].fails()
            return []
        case .bricked(let host): return ["\(world.machines[host].name) no longer comes up"]
        default: return []
        }
    }

    private func writing(_ slot: Slot, of machine: SimulatedMachine) -> [String] {
        var broken: [String] = []
        let variables = machine.disk.blocks.current
        if slot == machine.bootedSlot { broken.append("\(machine.name) writes the slot that it has booted") }
        if slot == variables?.committed { broken.append("\(machine.name) writes its committed slot") }
        if variables?.first == slot { broken.append("\(machine.name) writes the slot that its boot loader wants") }
        if let flags = variables?[slot], !flags.isFailed, flags.isSuccessful || flags.triesLeft > 0 {
            broken.append("\(machine.name) writes a slot that its boot loader may start")
        }
        return broken
    }

    private func changing(_ write: BootWrite, on host: Int, _ world: SimulatedWorld) -> [String] {
        let machine = world.machines[host]
        guard let present = machine.disk.blocks.current?.committed, present != write.variables.committed,
            !(commits[host] ?? CommitRecord()).holds(write.variables.committed)
        else { return [] }
        return ["\(machine.name) changes its committed slot without a commit"]
    }

    private func committing(_ write: BootWrite, on host: Int, _ world: SimulatedWorld) -> [String] {
        let machine = world.machines[host]
        var broken: [String] = []
        if write.variables.committed != machine.bootedSlot {
            broken.append("\(machine.name) commits a slot that is not booted")
        }
        let behaviour = world.behaviour(on: host)
        if behaviour != .good { broken.append("\(machine.name) commits a system that is \(behaviour.rawValue)") }
        return broken
    }
}

/// Invariant 4: Corbel never takes down more hosts of a pool at a time than the pool allows, which is one by default and
/// always one in a control plane.
struct DisruptionInvariant: Invariant {
    let name = "no more hosts at a time than a pool allows"

    func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        switch observation {
        case .goesDown(let host) where world.serves(host): return goingDown(host, "goes down", world)
        case .resets(let host) where isBeingReset(host, world): return goingDown(host, "leaves", world)
        default: return []
        }
    }

    /// Whether a worker that could run pods is being reset because its site has it leave the pool.
    private func isBeingReset(_ host: Int, _ world: SimulatedWorld) -> Bool {
        let machine = world.machines[host]
        let site = world.sites[machine.site]
        guard machine.agent.seen?.task?.type == .reset, machine.agent.seenPlane == .site(machine.site),
            machine.disk.isMember, !machine.disk.hasEtcdMember, world.serves(host), world.kubeletIsHealthy(host)
        else { return false }
        // Workers that have just joined may leave together: the site may not know yet that they can run pods.
        let node = site.plane.get(Node.self, name: machine.name)
        guard let ready = node?.condition("Ready")?.lastTransitionTime, world.now - ready >= PropagationDelay.maximum,
            !isNew(host, world)
        else { return false }
        // The hosts of a cluster that is being deleted leave together.
        let cluster = site.plane.get(Cluster.self, namespace: SimulatedWorld.namespace, name: site.cluster)
        return cluster?.isDeleting == false
    }

    /// Whether a host is still joining, or finished so recently that the site may not know. Its node may be ready long
    /// before that, but the pool does not count on the host: its own agent resets it if it cannot finish.
    private func isNew(_ host: Int, _ world: SimulatedWorld) -> Bool {
        let record = world.machines[host].agent.plan.record
        if record.current?.task.type == .bootstrap { return true }
        guard let joined = record.finished.last(where: { $0.id.hasPrefix("bootstrap-") })?.since else { return false }
        // A host that is to leave may still finish its join, and be unable to report that or to take its next task.
        let object = world.sites[world.machines[host].site].plane.snapshot[world.machines[host].key]
        if let told = object?.deletionTimestamp, told < joined { return true }
        return world.wallClock(of: host) - joined < PropagationDelay.maximum
    }

    private func goingDown(_ host: Int, _ deed: String, _ world: SimulatedWorld) -> [String] {
        let machine = world.machines[host]
        let site = world.sites[machine.site]
        // A host that the site has released is not missed, nor is one that leaves after etcd has removed its member.
        let isLeaving = site.plane.snapshot[machine.key]?.isDeleting ?? true
        if isLeaving, machine.disk.hasEtcdMember, !site.etcd.members.contains(host) { return [] }
        // The same holds for a worker that leaves and runs nothing, because it is drained or cannot.
        let takesPods = site.plane.get(Node.self, name: machine.name).map { $0.isReady && !$0.isUnschedulable } ?? false
        if isLeaving, !machine.disk.hasEtcdMember, !takesPods || !world.kubeletIsHealthy(host) { return [] }
        let others = site.hosts.compactMap { index -> String? in
            let other = world.machines[index]
            guard index != host, other.disk.isMember, other.disk.hasEtcdMember == machine.disk.hasEtcdMember,
                !haveTwoPools(machine, other, site)
            else { return nil }
            if isBeingReset(index, world) { return "\(machine.name) \(deed) while \(other.name) leaves" }
            let isMissed =
                other.downSince != nil && other.wasDisruptedVoluntarily && site.plane.snapshot[other.key] != nil
            return isMissed ? "\(machine.name) \(deed) while \(other.name) has not come back" : nil
        }
        return others.count < maxUnavailable(inPoolOf: machine, world) ? [] : others
    }

    /// Returns how many hosts of a pool may be down at a time.
    private func maxUnavailable(inPoolOf machine: SimulatedMachine, _ world: SimulatedWorld) -> Int {
        let name = world.sites[machine.site].plane.snapshot[machine.key]?.label(WellKnown.poolName)
        let pool = world.clusterAtSite(machine.site)?.pools.first { $0.role == .worker && $0.name == name }
        return machine.disk.hasEtcdMember ? 1 : pool?.maxUnavailable ?? 1
    }

    /// Whether two workers belong to different pools. Control-plane hosts all belong to one, whatever it is called.
    private func haveTwoPools(_ one: SimulatedMachine, _ other: SimulatedMachine, _ site: SimulatedSite) -> Bool {
        let pools = [one, other].compactMap { site.plane.snapshot[$0.key]?.label(WellKnown.poolName) }
        return !one.disk.hasEtcdMember && Set(pools).count == 2
    }
}

/// Invariant 4: Corbel never costs etcd its quorum.
struct QuorumInvariant: Invariant {
    let name = "Corbel never costs etcd its quorum"
    /// How old a leader's knowledge of another host may be.
    private static let evidence = Duration.seconds(120)

    func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        switch observation {
        case .goesDown(let host): return goingDown(host, world)
        case .resets(let host): return leaving(host, "is reset", world)
        case .removesMember(let host): return leaving(host, "is removed from etcd", world)
        default: return []
        }
    }

    /// Checks a host that leaves etcd: the members that remain must have a majority among themselves. Before the pivot
    /// there is only one member, with nothing in it that another start would not bring back.
    private func leaving(_ host: Int, _ deed: String, _ world: SimulatedWorld) -> [String] {
        let site = world.sites[world.machines[host].site]
        guard site.etcd.members.contains(host), site.etcd.hasQuorum(where: world.memberIsAlive),
            !world.isEnding(world.machines[host].site),
            world.clusterAtHub(world.machines[host].site).isAtSite, !isOrderOfLostHub(host, world)
        else { return [] }
        var after = site.etcd
        after.remove(host)
        guard !after.hasQuorum(where: world.memberIsAlive), !isNews(besides: host, world) else { return [] }
        return ["\(world.machines[host].name) \(deed), which costs etcd its quorum"]
    }

    /// Whether the host carries out what the hub told it before it was lost. The restored one does not know that the
    /// cluster is being deleted, or that its site was given up.
    private func isOrderOfLostHub(_ host: Int, _ world: SimulatedWorld) -> Bool {
        let task = world.machines[host].agent.plan.record.current?.task
        return world.clusterAtHub(world.machines[host].site).isRestored
            && task?.parameters["forgetsSite"] == "true"
    }

    private func goingDown(_ host: Int, _ world: SimulatedWorld) -> [String] {
        let site = world.sites[world.machines[host].site]
        // A cluster that is being deleted gives up its members one after the other.
        if world.isEnding(world.machines[host].site) { return [] }
        // With fewer than three members there is none to spare, which is what an approval of the downtime covers, for
        // the tasks of that update.
        let task = world.machines[host].agent.plan.record.current?.task.id ?? ""
        let isApproved = site.plane.snapshot.list(ClusterUpdate.self).contains {
            $0.spec["approval", "downtime"]?.boolValue == true && task.hasPrefix("update-\($0.name)-")
        }
        guard site.etcd.members.count > (isApproved ? 2 : 1), site.etcd.members.contains(host),
            site.etcd.hasQuorum(where: world.memberIsAlive),
            !site.etcd.hasQuorum(where: { $0 != host && world.memberIsAlive($0) })
        else { return [] }
        guard !isNews(besides: host, world) else { return [] }
        return ["\(world.machines[host].name) goes down, which costs etcd its quorum"]
    }

    /// Whether another member has failed so recently that Corbel cannot know yet.
    private func isNews(besides host: Int, _ world: SimulatedWorld) -> Bool {
        let etcd = world.sites[world.machines[host].site].etcd
        return etcd.members.contains { index in
            let other = world.machines[index]
            guard index != host, other.disk.hasEtcdMember, !world.memberIsAlive(index) else { return false }
            // Corbel knows what it took down itself.
            if let since = other.downSince {
                return !other.wasDisruptedVoluntarily && world.now - since < Self.evidence
            }
            return other.cutOffFromSiteUntil <= world.now || world.now - other.cutOffSince < Self.evidence
        }
    }
}
