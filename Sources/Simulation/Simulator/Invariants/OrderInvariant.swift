import ClusterControllers
import ControlLoop
import CorbelAPI

/// An update reaches the control plane first, one host at a time and etcd's leader last, and then the workers.
struct OrderInvariant: Invariant {
    let name = "hosts are updated in the promised order"
    /// The host that leads each site's etcd, and since when.
    private var leaders: [Int: (host: Int, since: Timestamp)] = [:]

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        switch observation {
        case .timePassed(let site):
            guard let leader = world.sites[site].etcd.leader else { return [] }
            if leaders[site]?.host != leader { leaders[site] = (leader, world.now) }
            return []
        case .write(.update(let object), .site(let site), let author) where object.groupKind == HostMachine.groupKind:
            let machine = HostMachine(json: object.json)
            return checkOrder(machine, at: site, author, world) + checkLeaderIsLast(machine, at: site, author, world)
        default: return []
        }
    }

    private func checkOrder(
        _ machine: HostMachine, at site: Int, _ author: String, _ world: SimulatedWorld
    ) -> [String] {
        // Moving etcd's leadership does not disrupt a host.
        guard let task = machine.task, task.gate == .proceed, task.type != .moveDatastoreLeader,
            task.belongsToUpdate, stored(machine, at: site, in: world)?.task?.gate == .prepare
        else { return [] }
        let ahead = unfinished(task.id, besides: machine, at: site, in: world).filter {
            machine.role == .worker || $0.task?.gate == .proceed
        }
        return ahead.map { "\(author) lets \(machine.hostName) proceed before \($0.hostName) has finished" }
    }

    /// Checks that etcd's leader comes last. Its first step is either to move the leadership or to proceed with the
    /// update.
    private func checkLeaderIsLast(
        _ machine: HostMachine, at site: Int, _ author: String, _ world: SimulatedWorld
    ) -> [String] {
        guard let task = machine.task, let update = stored(machine, at: site, in: world)?.task,
            update.gate == .prepare, update.belongsToUpdate,
            task.type == .moveDatastoreLeader || task.id == update.id && task.gate == .proceed,
            let leader = leaders[site], world.machines[leader.host].key == machine.key,
            world.sites[site].etcd.leader == leader.host, world.now - leader.since >= PropagationDelay.maximum
        else { return [] }
        // A host that is already being drained continues if it becomes the leader, and an unready host does not wait.
        let node = world.sites[site].apiServer.get(Node.self, name: machine.hostName)
        guard node?.annotation(Annotation.cordonedBy) == nil, node?.isReady == true else { return [] }
        return unfinished(update.id, besides: machine, at: site, in: world).map {
            "\(author) starts with \(machine.hostName), which leads etcd, before \($0.hostName) has finished"
        }
    }

    /// Returns the other control-plane hosts that have an update's task and have not finished it.
    private func unfinished(
        _ task: String, besides machine: HostMachine, at site: Int, in world: SimulatedWorld
    ) -> [HostMachine] {
        let snapshot = world.sites[site].apiServer.snapshot
        let leaving = Set(snapshot.list(Machine.self).filter(\.isDeleting).map(\.name))
        return snapshot.list(HostMachine.self).filter {
            $0.role == .controlPlane && $0.hostName != machine.hostName && $0.task?.id == task
                && !leaving.contains($0.name) && !($0.taskStatus?.id == task && $0.taskStatus?.phase == .done)
        }
    }

    private func stored(_ machine: HostMachine, at site: Int, in world: SimulatedWorld) -> HostMachine? {
        world.sites[site].apiServer.snapshot[machine.key].map { HostMachine(json: $0.json) }
    }
}
