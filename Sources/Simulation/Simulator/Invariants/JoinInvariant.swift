import ControlLoop
import CorbelAPI
import HostStateMachine

/// etcd gains one member at a time, and only one host initialises a cluster.
struct JoinInvariant: Invariant {
    let name = "etcd gains one member at a time"

    func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        switch observation {
        case .write(.update(let object), let server, let author) where object.groupKind == HostMachine.groupKind:
            checkConcurrentJoins(object, server, author, world)
        case .joins(let host) where world.initialisesCluster(host): checkInitialisation(host, world)
        default: []
        }
    }

    /// Checks that a host does not initialise a cluster that other hosts already run. A member without a HostMachine
    /// does not count: it was released before it could report, and is reset when it comes back.
    private func checkInitialisation(_ host: Int, _ world: SimulatedWorld) -> [String] {
        let members = world.sites[world.machines[host].site].etcd.members
        let others = members.filter { other in
            let machine = world.machines[other]
            let isOfCluster = [APIServerID.site(machine.site), .hub].contains { world[$0].snapshot[machine.key] != nil }
            return other != host && machine.disk.hasDatastoreMember && !machine.isLost && isOfCluster
        }
        return others.map {
            "\(world.machines[host].name) starts a cluster that \(world.machines[$0].name) is already a member of"
        }
    }

    private func checkConcurrentJoins(
        _ object: Unstructured, _ server: APIServerID, _ author: String, _ world: SimulatedWorld
    ) -> [String] {
        let machine = HostMachine(json: object.json)
        guard machine.role == .controlPlane, machine.task?.type == .bootstrap,
            hasNoTask(machine.name, on: server, world)
        else { return [] }
        let others = world[server].snapshot.list(HostMachine.self).filter { other in
            other.role == .controlPlane && other.name != machine.name && other.clusterName == machine.clusterName
                && other.task?.type == .bootstrap && (other.running?.kubernetesVersion ?? "").isEmpty
        }
        return others.map {
            "\(author) tells \(machine.hostName) to join while \($0.hostName) is still joining"
        }
    }

    /// Whether the machine exists and has not been given a task yet.
    private func hasNoTask(_ name: String, on server: APIServerID, _ world: SimulatedWorld) -> Bool {
        let key = HostMachine.key(namespace: SimulatedWorld.namespace, name: name)
        return world[server].snapshot[key].map { HostMachine(json: $0.json).task == nil } ?? false
    }
}
