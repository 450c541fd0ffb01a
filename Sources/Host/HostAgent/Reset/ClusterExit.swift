import CorbelAPI
import Effects
import HostStateMachine
import HostStorage
import SiteServices

/// Takes the host out of a cluster that no owner will reset it from. The host stays registered with its hub, and keeps
/// its snapshots.
struct ClusterExit: Sendable {
    let configuration: AgentConfiguration
    let effects: HostEffects
    let machine: MachineLink

    /// Restarts the agent, which then performs a ``HostReset`` and reboots.
    ///
    /// - Parameters:
    ///   - id: Identifies the attempt for ``result(of:)``.
    ///   - restore: The ID of a restore, under which the host keeps the data of its datastore.
    /// - Throws: ``HostFailure`` if the host cannot be reset now.
    func start(id: String, restore: String? = nil) async throws {
        guard let report = await machine.report else { throw HostFailure(.unavailable, "its agent is still starting") }
        guard !report.isOnTrial else {
            throw HostFailure(.unavailable, "a new OS image is on trial; wait until it is committed or rolled back")
        }
        var request: JSONValue = ["id": .string(id)]
        request["restore"] = restore.map { .string($0) }
        try await effects.files.writeDurably(
            StateFile.resetRequest.path(in: configuration.dataDirectory), request.encoded, mode: 0o600)
        do {
            try await effects.services.restart("corbel-agent")
        } catch {
            // A restart that works kills systemctl too, and ends this wait.
            try await effects.time.sleep(for: .seconds(30))
            try await effects.files.remove(StateFile.resetRequest.path(in: configuration.dataDirectory))
            throw error
        }
    }

    /// Returns why an attempt has failed; empty if it has succeeded, and `nil` if it has not run.
    func result(of id: String) async -> String? {
        let bytes = try? await effects.files.read(
            StateFile.resetResult.path(in: configuration.dataDirectory), limit: 1 << 16)
        return (try? JSONValue(parsing: bytes ?? []))?[id]?.stringValue
    }

    /// Saves the result of the attempt that ``start(id:restore:)`` has requested.
    static func record(_ result: String, of request: JSONValue?, on host: AgentHost) async throws {
        guard let id = request?["id"]?.stringValue else { return }
        let json = JSONValue([id: String(result.prefix(900))])
        try await host.effects.files.writeDurably(
            host.record.path(of: .resetResult), json.encoded, mode: 0o600)
    }
}
