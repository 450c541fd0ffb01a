import ControlLoop
import CorbelAPI
import HostStateMachine

/// Invariant 4, while a cluster grows: etcd gets one member at a time, and only one host initialises a cluster.
struct JoinInvariant: Invariant {
    let name = "one member at a time"

    func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        switch observation {
        case .write(.update(let object), let plane, let author) where object.groupKind == HostMachine.groupKind:
            joinsAtOnce(object, plane, author, world)
        case .joins(let host) where world.isFirst(host): beginningsBeside(host, world)
        default: []
        }
    }

    /// Checks a host that initialises a cluster. If others already run the cluster, the host creates a second one of
    /// the same name. A host that was released before anyone knew that it had initialised the cluster runs nothing, and
    /// is reset when it comes back.
    private func beginningsBeside(_ host: Int, _ world: SimulatedWorld) -> [String] {
        let members = world.sites[world.machines[host].site].etcd.members
        let others = members.filter { other in
            let machine = world.machines[other]
            let isOfCluster = [PlaneID.site(machine.site), .hub].contains { world[$0].snapshot[machine.key] != nil }
            return other != host && machine.disk.hasEtcdMember && !machine.isLost && isOfCluster
        }
        return others.map {
            "\(world.machines[host].name) starts a cluster that \(world.machines[$0].name) is already a member of"
        }
    }

    private func joinsAtOnce(
        _ object: Unstructured, _ plane: PlaneID, _ author: String, _ world: SimulatedWorld
    ) -> [String] {
        let machine = HostMachine(json: object.json)
        guard machine.role == .controlPlane, machine.task?.type == .bootstrap,
            isNews(to: machine.name, on: plane, world)
        else { return [] }
        let others = world[plane].snapshot.list(HostMachine.self).filter { other in
            other.role == .controlPlane && other.name != machine.name && other.clusterName == machine.clusterName
                && other.task?.type == .bootstrap && (other.running?.kubernetesVersion ?? "").isEmpty
        }
        return others.map {
            "\(author) tells \(machine.hostName) to join while \($0.hostName) is still joining"
        }
    }

    /// Whether the machine exists and has not been given a task yet.
    private func isNews(to name: String, on plane: PlaneID, _ world: SimulatedWorld) -> Bool {
        let key = HostMachine.key(namespace: SimulatedWorld.namespace, name: name)
        return world[plane].snapshot[key].map { HostMachine(json: $0.json).task == nil } ?? false
    }
}
