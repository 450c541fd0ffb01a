import ClusterControllers
import ControlLoop
import CorbelAPI
import HostStateMachine
import HubSync

/// No voluntary disruption costs etcd its quorum.
struct QuorumInvariant: Invariant {
    let name = "Corbel never costs etcd its quorum"
    /// How long the leader may take to notice that a member has failed.
    private static let noticeTime = Duration.seconds(120)

    func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        switch observation {
        case .goesDown(let host): return checkDisruption(host, world)
        case .resets(let host): return checkRemoval(host, "is reset", world)
        case .removesMember(let host): return checkRemoval(host, "is removed from etcd", world)
        default: return []
        }
    }

    /// Checks that the remaining members have a quorum when a host leaves etcd. Before the pivot, the only member has
    /// no data that cannot be recreated.
    private func checkRemoval(_ host: Int, _ verb: String, _ world: SimulatedWorld) -> [String] {
        let site = world.sites[world.machines[host].site]
        guard site.etcd.members.contains(host), site.etcd.hasQuorum(where: world.memberIsAlive),
            !world.isBeingDeleted(world.machines[host].site),
            world.clusterAtHub(world.machines[host].site).isAtSite, !runsResetFromBeforeRestore(host, world)
        else { return [] }
        var after = site.etcd
        after.remove(host)
        guard !after.hasQuorum(where: world.memberIsAlive), !hasUnnoticedFailure(besides: host, world) else {
            return []
        }
        return ["\(world.machines[host].name) \(verb), which costs etcd its quorum"]
    }

    /// Whether the host runs a reset that the hub issued before its restore. The restored hub does not know of the
    /// deletion or force-detach behind it.
    private func runsResetFromBeforeRestore(_ host: Int, _ world: SimulatedWorld) -> Bool {
        let task = world.machines[host].agent.stateMachine.record.current?.task
        return world.clusterAtHub(world.machines[host].site).isRestored
            && task?.parameters.forgetsSite == true
    }

    private func checkDisruption(_ host: Int, _ world: SimulatedWorld) -> [String] {
        let site = world.sites[world.machines[host].site]
        // A cluster that is being deleted needs no quorum.
        if world.isBeingDeleted(world.machines[host].site) { return [] }
        // With fewer than three members, any disruption costs the quorum. An approval of the downtime allows that for
        // the tasks of its update.
        let task = world.machines[host].agent.stateMachine.record.current?.task.id ?? ""
        let isApproved = site.apiServer.snapshot.list(ClusterUpdate.self).contains {
            $0.approval.allowsDowntime && $0.issued(taskID: task)
        }
        guard site.etcd.voters.count > (isApproved ? 2 : 1), site.etcd.members.contains(host),
            site.etcd.hasQuorum(where: world.memberIsAlive),
            !site.etcd.hasQuorum(where: { $0 != host && world.memberIsAlive($0) })
        else { return [] }
        guard !hasUnnoticedFailure(besides: host, world) else { return [] }
        return ["\(world.machines[host].name) goes down, which costs etcd its quorum"]
    }

    /// Whether another member has failed so recently that Corbel cannot know yet.
    private func hasUnnoticedFailure(besides host: Int, _ world: SimulatedWorld) -> Bool {
        let etcd = world.sites[world.machines[host].site].etcd
        return etcd.members.contains { index in
            let other = world.machines[index]
            guard index != host, other.disk.hasDatastoreMember, !world.memberIsAlive(index) else { return false }
            // Corbel knows what it took down itself.
            if let since = other.downSince {
                return !other.wasDisruptedVoluntarily && world.now - since < Self.noticeTime
            }
            return other.cutOffFromSiteUntil <= world.now || world.now - other.cutOffSince < Self.noticeTime
        }
    }
}
