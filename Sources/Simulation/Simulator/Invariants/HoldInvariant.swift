import ControlLoop
import CorbelAPI

/// While a person at the site holds updates, no working host gets leave to go down.
struct HoldInvariant: Invariant {
    let name = "a hold keeps hosts up"

    func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        guard case .write(.update(let object), .site(let site), let author) = observation,
            object.groupKind == HostMachine.groupKind
        else { return [] }
        let machine = HostMachine(object)
        let snapshot = world.sites[site].apiServer.snapshot
        guard let stored = snapshot[machine.key].map({ HostMachine($0) }),
            stored.resourceVersion == machine.resourceVersion,
            !stored.disruptions.contains(where: \.keepsHostOut),
            let node = snapshot.get(Node.self, name: machine.hostName),
            node.isReady, hasLasted(since: node.condition(.ready)?.lastTransitionTime, world)
        else { return [] }
        let granted = machine.disruptions.first {
            $0.phase == .granted && stored.disruption(of: $0.requester)?.phase != .granted && $0.impact.interruptsHosts
                && $0.reason != .removal && !$0.waivers.contains(.repair)
        }
        let clock = world.wallClock(of: world.leader(of: site))
        let isHeld = snapshot.list(HostMachine.self).compactMap { $0.updateHold }.contains {
            $0.isActive(at: clock) && hasLasted(since: $0.since, world)
        }
        guard let granted, isHeld else { return [] }
        return ["\(author) ignores a hold: \(granted.summary)"]
    }

    private func hasLasted(since start: Timestamp?, _ world: SimulatedWorld) -> Bool {
        start.map { world.now - $0 >= PropagationDelay.maximum } ?? false
    }
}
