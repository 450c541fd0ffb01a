import ControlLoop
import CorbelAPI
import ClusterControllers

/// Invariant 4, the order: the control plane first, one host after the other and etcd's leader last, and workers after it has
/// finished.
struct OrderInvariant: Invariant {
    let name = "hosts are updated in the promised order"
    /// The host that leads each site's etcd, and since when.
    private var leaders: [Int: (host: Int, since: Timestamp)] = [:]

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        switch observation {
        case .passes(let site):
            guard let leader = world.sites[site].etcd.leader else { return [] }
            if leaders[site]?.host != leader { leaders[site] = (leader, world.now) }
            return []
        case .write(.update(let object), .site(let site), let author) where object.groupKind == HostMachine.groupKind:
            let machine = HostMachine(json: object.json)
            return proceeding(machine, at: site, author, world) + leading(machine, at: site, author, world)
        default: return []
        }
    }

    private func proceeding(
        _ machine: HostMachine, at site: Int, _ author: String, _ world: SimulatedWorld
    ) -> [String] {
        // A host that hands over etcd's leadership goes on serving.
        guard let task = machine.task, task.gate == .proceed, task.type != .moveEtcdLeader,
            task.id.hasPrefix("update-"), before(machine, at: site, in: world)?.task?.gate == .prepare
        else { return [] }
        let ahead = unfinished(task.id, besides: machine, at: site, in: world).filter {
            machine.role == .worker || $0.task?.gate == .proceed
        }
        return ahead.map { "\(author) lets \(machine.hostName) proceed before \($0.hostName) has finished" }
    }

    /// Judges the first step of a host that leads etcd: it hands over the leadership, or proceeds with an update that
    /// does not need that.
    private func leading(_ machine: HostMachine, at site: Int, _ author: String, _ world: SimulatedWorld) -> [String] {
        guard let task = machine.task, let update = before(machine, at: site, in: world)?.task,
            update.gate == .prepare, update.id.hasPrefix("update-"),
            task.type == .moveEtcdLeader || task.id == update.id && task.gate == .proceed,
            let leader = leaders[site], world.machines[leader.host].key == machine.key,
            world.sites[site].etcd.leader == leader.host, world.now - leader.since >= PropagationDelay.maximum
        else { return [] }
        // One that is being drained continues if it becomes the leader, and one that is not ready does not wait.
        let node = world.sites[site].plane.get(Node.self, name: machine.hostName)
        guard node?.annotation(Annotation.cordonedBy) == nil, node?.isReady == true else { return [] }
        return unfinished(update.id, besides: machine, at: site, in: world).map {
            "\(author) begins with \(machine.hostName), which leads etcd, before \($0.hostName) has finished"
        }
    }

    /// Returns the other control-plane hosts that have an update's task and have not finished it.
    private func unfinished(
        _ task: String, besides machine: HostMachine, at site: Int, in world: SimulatedWorld
    ) -> [HostMachine] {
        let snapshot = world.sites[site].plane.snapshot
        let leaving = Set(snapshot.list(Machine.self).filter(\.isDeleting).map(\.name))
        return snapshot.list(HostMachine.self).filter {
            $0.role == .controlPlane && $0.hostName != machine.hostName && $0.task?.id == task
                && !leaving.contains($0.name) && !($0.taskStatus?.id == task && $0.taskStatus?.phase == .done)
        }
    }

    private func before(_ machine: HostMachine, at site: Int, in world: SimulatedWorld) -> HostMachine? {
        world.sites[site].plane.snapshot[machine.key].map { HostMachine(json: $0.json) }
    }
}
