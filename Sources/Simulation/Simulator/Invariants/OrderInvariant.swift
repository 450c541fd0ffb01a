import ClusterControllers
import ControlLoop
import CorbelAPI

/// An update reaches the control plane first, one host at a time and in the planned order, and then the workers.
struct OrderInvariant: Invariant {
    let name = "hosts are updated in the promised order"

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        switch observation {
        case .write(.update(let object), .site(let site), let author) where object.groupKind == HostMachine.groupKind:
            let machine = HostMachine(json: object.json)
            return checkOrder(machine, at: site, author, world) + checkPlannedOrder(machine, at: site, author, world)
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

    /// Checks the order within the control plane. A host's first step is either to move etcd's leadership or to
    /// proceed with the update.
    private func checkPlannedOrder(
        _ machine: HostMachine, at site: Int, _ author: String, _ world: SimulatedWorld
    ) -> [String] {
        guard let task = machine.task, let update = stored(machine, at: site, in: world)?.task,
            update.gate == .prepare, update.belongsToUpdate,
            machine.disruptions.contains(where: { $0.reason == .update && $0.isActive }) || task.belongsToUpdate,
            task.type == .moveDatastoreLeader || task.id == update.id && task.gate == .proceed,
            machine.role == .controlPlane, machine.datastoreMember?.isHealthy != false,
            let planned = world.sites[site].apiServer.snapshot.list(ClusterUpdate.self)
                .first(where: { $0.issued(taskID: update.id) })?.plan.hosts.map(\.name),
            planned.contains(machine.hostName)
        else { return [] }
        // A host that is already being drained continues, and an unready host does not wait.
        let node = world.sites[site].apiServer.get(Node.self, name: machine.hostName)
        guard node?.annotation(Annotation.cordonedBy) == nil, node?.isReady == true else { return [] }
        let earlier = planned.prefix { $0 != machine.hostName }
        let passed = unfinished(update.id, besides: machine, at: site, in: world).map(\.hostName)
        return passed.filter(earlier.contains).map {
            "\(author) starts with \(machine.hostName), although the plan has \($0) first"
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
