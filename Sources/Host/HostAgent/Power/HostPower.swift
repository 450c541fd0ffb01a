import CorbelAPI
import Datastores
import Effects
import HostStateMachine
import HostStorage
import SiteServices

/// Starts the restarts and power-offs that users ask for, through the hub or in the local UI.
struct HostPower: Sendable {
    let configuration: AgentConfiguration
    let effects: HostEffects
    /// `nil` until the host has registered.
    let link: MachineLink?

    /// Stores the request at the site, or returns `false` if the host is not a member of one, and may go down at once.
    ///
    /// - Throws: ``HostFailure`` if the host has to stay up.
    func submit(_ request: DisruptionRequest) async throws -> Bool {
        guard let link else { return false }
        guard let report = await link.report else { throw HostFailure(.unavailable, "its agent is still starting") }
        // Before the pivot, the host has no neighbours.
        guard report.running?.kubernetesVersion.isEmpty == false, await link.owner()?.name != OwnerClients.hub else {
            try await checkDowntime()
            return false
        }
        do {
            try await link.request(request)
        } catch let error as StatusError {
            throw HostFailure(.unavailable, "it cannot be drained, so it goes down only by force: \(error.message)")
        }
        return true
    }

    /// Makes the host's own last check before it goes down.
    ///
    /// - Throws: ``HostFailure`` if the host has to stay up.
    func checkDowntime() async throws {
        // Other phases do not block a restart. A prepared task may wait for a halted rollout. A rebooting task may be
        // stuck on unwritable boot variables, and a few restarts then end its trial. A task that advances after this
        // check resumes after the restart, as after a power failure.
        if let task = await link?.report?.task, [.applying, .validating].contains(task.phase) {
            throw HostFailure(.unavailable, "it is running a task (\(task.message))")
        }
        let datastore = try await effects.datastore(at: configuration.address)
        if try await datastore.isMember(),
            let blocker = try await datastore.downtimeCheck(of: configuration.name).blocker
        {
            throw blocker
        }
    }

    /// Restarts the machine or switches it off, and tells the site first, so that it does not fence the host.
    ///
    /// - Parameter confirmPowerOff: Tells the hub, which would notice only after minutes that the host is off.
    func goDown(staysOff: Bool, confirmPowerOff: @escaping @Sendable () async throws -> Void = {}) async throws {
        // Neither an API server nor a hub that hangs may keep the host up.
        let timeout: @Sendable () async throws -> Void = { try await effects.time.sleep(for: .seconds(5)) }
        try await runTogether([{ await link?.announceReboot() }, timeout])
        if staysOff { try? await runTogether([confirmPowerOff, timeout]) }
        do {
            try await staysOff ? effects.power.powerOff() : effects.power.reboot()
        } catch {
            await link?.withdrawReboot()
            throw error
        }
    }
}
