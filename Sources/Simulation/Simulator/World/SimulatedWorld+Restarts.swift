import ControlLoop
import CorbelAPI
import HostStateMachine

/// Users' restarts and power-offs, as the agent's `PowerController` carries them out.
extension SimulatedWorld {
    /// - Parameter length: How long the host stays off; `nil` for a restart.
    mutating func requestDisruption(of name: String, offFor length: Duration?) {
        guard let host = machines.firstIndex(where: { $0.name == name }), machines[host].agentIsUp,
            machines[host].disk.isMember, canReachSite(host)
        else { return }
        log("a user \(length == nil ? "restarts" : "shuts down") \(name)")
        let request = DisruptionRequest(
            length == nil ? .restart : .powerOff, id: "\(now.microseconds)", endingBoot: bootID(of: host),
            expires: wallClock(of: host) + DisruptionRequest.usualLifetime)
        machines[host].plannedAbsence = length
        let key = machines[host].key
        sites[machines[host].site].apiServer.change(
            HostMachine.self, namespace: key.namespace, name: key.name, now: now
        ) {
            $0.requestedDisruption = request
        }
    }

    /// Takes the host down if the HostMachine that its agent has last read has a grant.
    mutating func useGrant(on host: Int, from server: APIServerID) {
        guard var machine = machines[host].agent.seen, let request = machine.ownDisruption, request.phase == .granted,
            request.bootID == bootID(of: host),
            ![.applying, .validating].contains(machines[host].agent.report?.task?.phase),
            !machines[host].disk.hasDatastoreMember || etcdDowntimeCheck(of: host).blocker == nil
        else { return }
        machine.isRebooting = true
        guard (try? perform(.updateStatus(Unstructured(machine)), on: server, "agent \(machine.hostName)")) != nil
        else {
            return
        }
        reboot(host, offFor: machines[host].plannedAbsence)
    }
}
