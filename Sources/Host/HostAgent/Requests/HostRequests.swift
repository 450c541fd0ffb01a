import CorbelAPI
import Effects
import HostStateMachine
import Logging

/// Carries out what users ask of this host through the hub: it sends its logs, or restarts.
struct HostRequests: Sendable {
    /// How many times the host tries to answer a request: logs are long, and a link may be slow or expensive.
    private static let attempts = 3
    /// The time between two looks at what the heartbeats have brought.
    private static let interval = Duration.seconds(5)

    let configuration: AgentConfiguration
    /// The ID of the current boot.
    let bootID: String
    let effects: HostEffects
    let hub: HubLink
    let machine: MachineLink
    let logger: Logger

    /// Runs until it is cancelled.
    func run() async throws {
        // Reading the logs from a failing disk may never end, and must not prevent a restart.
        try await runTogether([{ try await follow("logs") }, { try await follow("restart") }])
    }

    /// Carries out the requests of a kind until it is cancelled.
    private func follow(_ kind: String) async throws {
        var id = ""
        var attempts = 0
        while true {
            // The hub repeats a request until it has the answer, which may still be on its way.
            if let request = await hub.requests?[kind], let newest = request["id"]?.stringValue {
                if newest != id { (id, attempts) = (newest, Self.attempts) }
                if attempts > 0 { attempts = try await carryOut(request, id) ? 0 : attempts - 1 }
            }
            try await effects.time.sleep(for: Self.interval)
        }
    }

    /// Returns `false` if the answer did not reach the hub, but may do so next time.
    private func carryOut(_ request: JSONValue, _ id: String) async throws -> Bool {
        guard let text = try await answer(to: request) else { return true }
        do {
            try await hub.answer(text, to: id)
            return true
        } catch let error as StatusError {
            logger.warning("cannot answer a user's request: \(error.message)")
            return !error.isTransient
        }
    }

    /// Returns `nil` if there is nothing to say because the host restarts, or has done so since the request.
    func answer(to request: JSONValue) async throws -> String? {
        if let seconds = request["sinceSeconds"]?.intValue {
            let logs = HostLogs(name: configuration.name, report: await machine.report, effects: effects)
            return await logs.text(ofLast: seconds)
        }
        guard let boot = request["bootID"]?.stringValue else { return "its agent is too old for this request" }
        do {
            if boot == bootID { try await HostFailure.mapping(restart) }
            return nil
        } catch let failure as HostFailure {
            return failure.message
        }
    }

    /// - Throws: ``HostFailure`` if the host has to stay up.
    private func restart() async throws {
        guard let report = await machine.report else {
            throw HostFailure(.unavailable, "its agent is still starting")
        }
        // Before these phases, a task only prepares, and may wait for as long as a rollout is halted. One that is to
        // reboot the host may wait for ever, because the disk refuses the boot variables; a few restarts then end the
        // trial. A task that gets further after this check continues after the restart, as after a power cut.
        if let task = report.task, [.applying, .validating].contains(task.phase) {
            throw HostFailure(.unavailable, "it is carrying out a task (\(task.phase.rawValue): \(task.message))")
        }
        let etcd = EtcdClient(effects: effects, address: configuration.address)
        if try await etcd.isMember(), let refusal = try await etcd.downtimeCheck(of: configuration.name).refusal {
            throw refusal
        }
        logger.notice("restarting, as a user has requested at the hub")
        try await effects.power.reboot()
    }
}
