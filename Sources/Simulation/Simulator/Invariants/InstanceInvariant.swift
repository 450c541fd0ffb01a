import CorbelAPI

/// No machine is leaked or created twice, and the hub creates only the first.
struct InstanceInvariant: Invariant {
    let name = "no machine is leaked or created twice"

    func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        guard case .timePassed = observation else { return [] }
        let all = world.provider.instances
        var problems: [String] = []
        if Set(all.map(\.host)).count < all.count { problems.append("a host has two machines") }
        if all.count(where: \.isFromHub) > 1 { problems.append("the hub has created more than one machine") }
        if world.clusterAtHub(0).uid.isEmpty, !all.isEmpty { problems.append("machines outlive their cluster") }
        return problems.map { "\($0): \(all.map(\.name).joined(separator: ", "))" }
    }

    func checkConverged(_ world: SimulatedWorld) -> [String] {
        let members = world.clusterAtHub(0).members
        return world.provider.instances.filter { !members.contains(world.machines[$0.host].name) }
            .map { "\($0.name) is no member of the cluster" }
    }
}
