import CorbelAPI

/// No machine is leaked or created twice, the hub creates only the first, and no machine gets the name of an
/// earlier one.
struct InstanceInvariant: Invariant {
    let name = "no machine is leaked or created twice"

    func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        guard case .timePassed = observation else { return [] }
        let all = world.provider.instances
        var problems: [String] = []
        if Set(all.map(\.host)).count < all.count { problems.append("a host has two machines") }
        if all.count(where: \.isFromHub) > 1 { problems.append("the hub has created more than one machine") }
        let cluster = world.clusterAtHub(0).uid
        if cluster.isEmpty, !all.isEmpty { problems.append("machines outlive their cluster") }
        // Until the first host has started the cluster, its credentials open nothing, and the hub may forget it.
        let isRestoring = world.clusterAtHub(0).restoredFrom != nil
        for instance in all where !instance.isFromHub || isRestoring {
            let name = world.machines[instance.host].name
            guard let holder = world.provider.credentials[name], holder.cluster == cluster else { continue }
            if holder.instance != instance.name { problems.append("\(holder.instance) has credentials for \(name)") }
        }
        return problems.map { "\($0): \(all.map(\.name).joined(separator: ", "))" }
    }

    func checkConverged(_ world: SimulatedWorld) -> [String] {
        let members = world.clusterAtHub(0).members
        return world.provider.instances.filter { !members.contains(world.machines[$0.host].name) }
            .map { "\($0.name) is not a member of the cluster" }
    }
}
