import ControlLoop
import CorbelAPI
import HostStateMachine

/// A force-detached site may still be running, but a host that the hub has reset does not rejoin it.
struct ForceDetachInvariant: Invariant {
    let name = "a reset host does not rejoin a force-detached site"
    /// The hosts that the hub has reset, until they join again or the next pivot commits.
    private var reset: Set<Int> = []

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        switch observation {
        case .timePassed(let site) where !reset.isEmpty && world.clusterAtHub(site).isAtSite:
            reset.subtract(world.sites[site].hosts)
        case .resets(let host):
            if world.hub.snapshot[world.machines[host].resetKey] != nil { reset.insert(host) }
        case .joins(let host):
            // Until the next pivot commits, only the host that initialises the next cluster may join. The journal has
            // the running task; the HostMachine may already have another.
            let task = world.machines[host].agent.stateMachine.record.current?.task
            guard reset.remove(host) != nil, task?.parameters.mode != .initialize,
                !world.clusterAtHub(world.machines[host].site).isAtSite
            else { return [] }
            return ["\(world.machines[host].name) rejoins a force-detached site"]
        default: break
        }
        return []
    }
}
