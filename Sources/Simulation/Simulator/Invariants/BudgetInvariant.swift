import APIMachinery
import ControlLoop
import CorbelAPI

/// Invariant 4: before Corbel takes a host down, pods leave it, by evictions that their budgets allow.
struct BudgetInvariant: Invariant {
    let name = "Corbel breaks no disruption budget"
    /// How long a host may have been a member without reconcilers knowing.
    private static let noticeTime = Duration.seconds(30)
    /// Tasks that were allowed to proceed while their cluster had no other host. They are not recalled when one joins.
    private var begunAlone: Set<String> = []
    /// The nodes that a user has uncordoned, until they are cordoned again. If a user does so while a host is being
    /// updated, pods come to it that go down with it.
    private var uncordoned: Set<String> = []

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        switch observation {
        case .write(.delete(let key, _, _), .site(let site), let author) where key.kind == Pod.groupKind:
            return ["\(author) at \(world.sites[site].cluster) deletes the pod \(key.name) ignoring its budgets"]
        case .write(.update(let object), .site(let site), _) where object.groupKind == HostMachine.groupKind:
            guard let task = HostMachine(json: object.json).task, task.gate == .proceed, !hasSeveralHosts(site, world)
            else { return [] }
            begunAlone.insert(task.id)
            return []
        case .acknowledged(let object, _) where object.groupKind == Node.groupKind:
            if !Node(object).isUnschedulable { uncordoned.insert(object.name) }
            return []
        case .wrote(let object?, _, _, _) where object.groupKind == Node.groupKind && Node(object).isUnschedulable:
            uncordoned.remove(object.name)
            return []
        case .goesDown(let host) where world.serves(host) && !isGivenUp(host, world): return goingDown(host, world)
        case .resets(let host) where world.serves(host) && isToldToLeave(host, world) && !isGivenUp(host, world):
            return goingDown(host, world)
        default: return []
        }
    }

    private func isToldToLeave(_ host: Int, _ world: SimulatedWorld) -> Bool {
        world.machines[host].agent.seen?.task?.type == .reset
    }

    /// Whether a host is reset together with all others, because users have deleted its cluster or given up its site.
    private func isGivenUp(_ host: Int, _ world: SimulatedWorld) -> Bool {
        let site = world.machines[host].site
        return isToldToLeave(host, world) && (world.isEnding(site) || !world.clusterAtHub(site).isAtSite)
    }

    /// Whether a site has had more than one host for long enough that its reconcilers must know.
    private func hasSeveralHosts(_ site: Int, _ world: SimulatedWorld) -> Bool {
        let known = world.sites[site].plane.snapshot.list(Node.self).filter { node in
            node.creationTimestamp.map { world.now - $0 >= Self.noticeTime } ?? true
        }
        return world.machines[world.sites[site].hosts].count { machine in
            machine.disk.isMember && known.contains { $0.name == machine.name }
        } > 1
    }

    /// Whether the site has another member. One that is leaving it takes no more pods.
    private func hasNeighbour(_ host: Int, _ world: SimulatedWorld) -> Bool {
        world.sites[world.machines[host].site].hosts.contains {
            $0 != host && world.machines[$0].disk.isMember && !isToldToLeave($0, world)
        }
    }

    /// The only host of a cluster has nowhere to send its pods, so the approval of the downtime covers them too.
    private func goingDown(_ host: Int, _ world: SimulatedWorld) -> [String] {
        let (machine, site) = (world.machines[host], world.sites[world.machines[host].site])
        guard hasNeighbour(host, world), !begunAlone.contains(machine.agent.seen?.task?.id ?? ""),
            !uncordoned.contains(machine.name),
            let node = site.plane.get(Node.self, name: machine.name), node.isReady
        else { return [] }
        let pods = site.plane.snapshot.list(Pod.self).filter { $0.isReady && !$0.isDeleting }
        return site.plane.snapshot.list(PodDisruptionBudget.self).compactMap { budget in
            let covered = pods.filter(budget.covers)
            // A pod that tolerates the cordon comes back to the node whenever it is evicted.
            let left = covered.filter { $0.nodeName != machine.name || $0.toleratesCordon }.count
            let desired = budget.json["status", "desiredHealthy"]?.intValue ?? 0
            guard left < covered.count, left < desired else { return nil }
            return "\(machine.name) goes down and leaves \(left) pods, but \(budget.name) requires \(desired)"
        }
    }
}
