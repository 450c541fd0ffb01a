import APIMachinery
import ClusterControllers
import ControlLoop
import CorbelAPI
import HostStateMachine

/// Before Corbel takes a host down, it evicts the host's pods within their PodDisruptionBudgets.
struct BudgetInvariant: Invariant {
    let name = "Corbel breaks no disruption budget"
    /// How long reconcilers may take to notice a new member.
    private static let noticeTime = Duration.seconds(30)
    /// The tasks that were allowed to proceed while their host was the only one. They continue when another host joins.
    private var startedAlone: Set<String> = []
    /// The nodes that a user has uncordoned since their last cordon. Pods that land on them during an update go down
    /// with them.
    private var uncordoned: Set<String> = []

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        switch observation {
        case .write(.delete(let key, _, _), .site(let site), let author) where key.kind == Pod.groupKind:
            // A layer may delete a pod that it has applied itself.
            let pod = world.sites[site].apiServer.snapshot[key]
            if author == LayerReconciler().name, pod?.controllerReference == nil { return [] }
            return ["\(author) at \(world.sites[site].cluster) deletes pod \(key.name) instead of evicting it"]
        case .write(.update(let object), .site(let site), _) where object.groupKind == HostMachine.groupKind:
            guard let task = HostMachine(json: object.json).task, task.gate == .proceed, !hasSeveralHosts(site, world)
            else { return [] }
            startedAlone.insert(task.id)
            return []
        case .acknowledged(let object, _) where object.groupKind == Node.groupKind:
            if !Node(object).isUnschedulable { uncordoned.insert(object.name) }
            return []
        case .wrote(let object?, _, _, _) where object.groupKind == Node.groupKind && Node(object).isUnschedulable:
            uncordoned.remove(object.name)
            return []
        case .goesDown(let host) where isRepaired(host, world): return []
        case .goesDown(let host) where world.isAvailable(host) && !isTornDown(host, world):
            return checkDisruption(host, world)
        case .resets(let host) where world.isAvailable(host) && hasResetTask(host, world) && !isTornDown(host, world):
            return checkDisruption(host, world)
        default: return []
        }
    }

    /// Whether the hub updates a host, which cannot be drained without an API server.
    private func isRepaired(_ host: Int, _ world: SimulatedWorld) -> Bool {
        world.machines[host].agent.stateMachine.record.current?.task.isRepair == true
    }

    private func hasResetTask(_ host: Int, _ world: SimulatedWorld) -> Bool {
        world.machines[host].agent.seen?.task?.type == .reset
    }

    /// Whether a host is reset together with all others, because its cluster is deleted or its site force-detached.
    private func isTornDown(_ host: Int, _ world: SimulatedWorld) -> Bool {
        let site = world.machines[host].site
        return hasResetTask(host, world) && (world.isBeingDeleted(site) || !world.clusterAtHub(site).isAtSite)
    }

    /// Whether a site has had more than one host for long enough that its reconcilers must know.
    private func hasSeveralHosts(_ site: Int, _ world: SimulatedWorld) -> Bool {
        let known = world.sites[site].apiServer.snapshot.list(Node.self).filter { node in
            node.creationTimestamp.map { world.now - $0 >= Self.noticeTime } ?? true
        }
        return world.machines[world.sites[site].hosts].count { machine in
            machine.disk.isMember && known.contains { $0.name == machine.name }
        } > 1
    }

    /// Whether the site has another member that is not leaving.
    private func hasNeighbour(_ host: Int, _ world: SimulatedWorld) -> Bool {
        world.sites[world.machines[host].site].hosts.contains {
            $0 != host && world.machines[$0].disk.isMember && !hasResetTask($0, world)
        }
    }

    /// A cluster's only host is exempt: its pods have nowhere to go, and the approval of the downtime covers them.
    private func checkDisruption(_ host: Int, _ world: SimulatedWorld) -> [String] {
        let (machine, site) = (world.machines[host], world.sites[world.machines[host].site])
        guard hasNeighbour(host, world), !startedAlone.contains(machine.agent.seen?.task?.id ?? ""),
            !uncordoned.contains(machine.name),
            let node = site.apiServer.get(Node.self, name: machine.name), node.isReady
        else { return [] }
        let pods = site.apiServer.snapshot.list(Pod.self).filter { $0.isReady && !$0.isDeleting }
        return site.apiServer.snapshot.list(PodDisruptionBudget.self).compactMap { budget in
            let covered = pods.filter(budget.covers)
            // A pod that tolerates the cordon comes back to the node whenever it is evicted.
            let left = covered.filter { $0.nodeName != machine.name || $0.toleratesCordon }.count
            let desired = budget.desiredHealthy
            guard left < covered.count, left < desired else { return nil }
            return "\(machine.name) goes down and leaves \(left) pods, but \(budget.name) requires \(desired)"
        }
    }
}
