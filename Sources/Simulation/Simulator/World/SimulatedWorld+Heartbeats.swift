import ControlLoop
import CorbelAPI

/// Heartbeats of hosts, and what the hub writes when a host becomes reachable or unreachable.
extension SimulatedWorld {
    /// The defaults of the shipped hub and agent.
    static let heartbeatTimeout = Duration.seconds(300)
    private static let heartbeatInterval = Duration.seconds(30)
    private static let checkInterval = Duration.seconds(15)

    /// Records that an agent reaches the hub, and its heartbeat if one is due.
    mutating func recordHeartbeat(from host: Int) {
        machines[host].reachedHubAt = now
        guard now - machines[host].lastAgentHeartbeat >= Self.heartbeatInterval else { return }
        machines[host].lastAgentHeartbeat = now
        let change = heartbeats.heard(machines[host].name, at: now - Self.start)
        if change != nil { write(.reachable, of: machines[host].name) }
    }

    /// Starts the heartbeat checks. A hub that has just started has not heard from any host.
    mutating func startHeartbeatChecks() {
        hubStartedAt = now
        heartbeats = HeartbeatTracker(timeout: Self.heartbeatTimeout)
        for machine in machines { heartbeats.expect(machine.name, at: now - Self.start) }
        // A host that was reachable may have gone silent during the restart. One that was silent stays so until it is
        // heard from.
        for machine in machines where condition(of: machine.name)?.status == .isTrue {
            write(.unknown, of: machine.name)
        }
    }

    mutating func checkHeartbeats() {
        guard hubIsUp, now >= heartbeatsAreDueAt else { return }
        heartbeatsAreDueAt = now + Self.checkInterval
        for change in heartbeats.expire(at: now - Self.start) { write(change.state, of: change.host) }
    }

    private func condition(of host: String) -> Condition? {
        hub.get(EdgeHost.self, namespace: Self.namespace, name: host)?.condition("Reachable")
    }

    private mutating func write(_ state: Reachability, of host: String) {
        let condition = state.condition(timeout: Self.heartbeatTimeout)
        let now = now
        hub.change(EdgeHost.self, namespace: Self.namespace, name: host, now: now) { $0.set(condition, now: now) }
    }
}
