import ClusterControllers
import ControlLoop
import CorbelAPI
import HostStateMachine

/// Corbel never takes down more hosts of a pool than its `maxUnavailable`, which is always one for a control plane.
struct DisruptionInvariant: Invariant {
    let name = "no more hosts at a time than a pool allows"

    func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        switch observation {
        case .goesDown(let host) where world.isAvailable(host) && !isRestartedWhileUnready(host, world):
            return checkDisruption(host, "goes down", world)
        case .resets(let host) where isBeingReset(host, world): return checkDisruption(host, "leaves", world)
        default: return []
        }
    }

    /// Whether a user takes down a host whose kubelet has not been healthy for a minute. It gets no requests anyway.
    private func isRestartedWhileUnready(_ host: Int, _ world: SimulatedWorld) -> Bool {
        let machine = world.machines[host]
        return machine.agent.seen?.ownDisruption?.isManual == true
            && world.now - machine.lastNodeHeartbeat >= .seconds(60)
    }

    /// Whether a healthy worker is being reset because its site removes it from its pool.
    private func isBeingReset(_ host: Int, _ world: SimulatedWorld) -> Bool {
        let machine = world.machines[host]
        let site = world.sites[machine.site]
        guard machine.agent.seen?.task?.type == .reset, machine.agent.seenServer == .site(machine.site),
            machine.disk.isMember, !machine.disk.hasDatastoreMember, world.isAvailable(host),
            world.kubeletIsHealthy(host)
        else { return false }
        // Workers that have just joined may leave together: the site may not know yet that they can run pods.
        let node = site.apiServer.get(Node.self, name: machine.name)
        guard let ready = node?.condition(.ready)?.lastTransitionTime, world.now - ready >= PropagationDelay.maximum,
            !isNew(host, world)
        else { return false }
        // The hosts of a cluster that is being deleted leave together.
        let cluster = site.apiServer.get(Cluster.self, namespace: SimulatedWorld.namespace, name: site.cluster)
        return cluster?.isDeleting == false
    }

    /// Whether a host is still joining, or joined so recently that the site may not know. Its pool does not count it
    /// even if its Node is Ready, because its agent resets it if the join fails.
    private func isNew(_ host: Int, _ world: SimulatedWorld) -> Bool {
        let record = world.machines[host].agent.stateMachine.record
        if record.current?.task.type == .bootstrap { return true }
        guard let joined = record.finished.last(where: { $0.type == .bootstrap })?.since else { return false }
        // A host that was deleted before it finished joining may never have reported the join.
        let object = world.sites[world.machines[host].site].apiServer.snapshot[world.machines[host].key]
        if let deletedAt = object?.deletionTimestamp, deletedAt <= joined { return true }
        return world.wallClock(of: host) - joined < PropagationDelay.maximum
    }

    private func checkDisruption(_ host: Int, _ verb: String, _ world: SimulatedWorld) -> [String] {
        let machine = world.machines[host]
        let site = world.sites[machine.site]
        // A leaving control-plane host does not count once its etcd member is removed.
        let isLeaving = site.apiServer.snapshot[machine.key]?.isDeleting ?? true
        if isLeaving, machine.disk.hasDatastoreMember, !site.etcd.members.contains(host) { return [] }
        // Nor does a leaving worker that is drained or unhealthy.
        let takesPods =
            site.apiServer.get(Node.self, name: machine.name).map { $0.isReady && !$0.isUnschedulable } ?? false
        if isLeaving, !machine.disk.hasDatastoreMember, !takesPods || !world.kubeletIsHealthy(host) { return [] }
        let others = site.hosts.compactMap { index -> String? in
            let other = world.machines[index]
            guard index != host, other.disk.isMember, other.disk.hasDatastoreMember == machine.disk.hasDatastoreMember,
                !areInDifferentPools(machine, other, site)
            else { return nil }
            if isBeingReset(index, world) { return "\(machine.name) \(verb) while \(other.name) leaves" }
            let isDown =
                other.downSince != nil && other.wasDisruptedVoluntarily && site.apiServer.snapshot[other.key] != nil
            return isDown ? "\(machine.name) \(verb) while \(other.name) has not come back" : nil
        }
        return others.count < maxUnavailable(inPoolOf: machine, world) ? [] : others
    }

    /// Returns how many hosts of a pool may be down at a time.
    private func maxUnavailable(inPoolOf machine: SimulatedMachine, _ world: SimulatedWorld) -> Int {
        let name = world.sites[machine.site].apiServer.snapshot[machine.key]?.label(WellKnown.poolName)
        let pool = world.clusterAtSite(machine.site)?.pools.first { $0.role == .worker && $0.name == name }
        return machine.disk.hasDatastoreMember ? 1 : pool?.maxUnavailable ?? 1
    }

    /// Whether two workers belong to different pools. Control-plane hosts all belong to one, whatever it is called.
    private func areInDifferentPools(_ one: SimulatedMachine, _ other: SimulatedMachine, _ site: SimulatedSite) -> Bool
    {
        let pools = [one, other].compactMap { site.apiServer.snapshot[$0.key]?.label(WellKnown.poolName) }
        return !one.disk.hasDatastoreMember && Set(pools).count == 2
    }
}
