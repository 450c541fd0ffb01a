import Components
import CorbelAPI
import Effects
import HostInstaller
import HostStateMachine
import HostStorage
import LocalHubs

/// A reset that no owner of a cluster runs: that from the local UI, or a ``ClusterExit``. It runs at the agent's next
/// start, when nothing else writes the files, and again if it is interrupted.
struct HostReset: Sendable {
    let host: AgentHost

    private var marker: String { host.record.path(of: .resetRequest) }

    func request() async throws { try await host.effects.files.writeDurably(marker, [], mode: 0o600) }

    /// Performs a requested reset, and returns whether it has. After a failure, the agent starts and shows the error.
    func performIfRequested(removingKubernetes: (HostAction.Operation) async throws -> Void) async throws -> Bool {
        let effects = host.effects
        guard try await effects.files.exists(marker) else { return false }
        var exit: JSONValue?
        do {
            let request = try await effects.files.read(marker, limit: 1 << 16)
            if !request.isEmpty { exit = try JSONValue(parsing: request) }
            try await removingKubernetes(exit?["restore"]?.stringValue.map { .resetHostForRestore($0) } ?? .resetHost)
            try await host.record.end(.cluster)
            if request.isEmpty {
                try await LocalHub(layout: LocalHubLayout(host: host.configuration), effects: effects).stop()
                try await host.record.end(.hub)
                try await host.firstBoot.unpair()
            }
            try await ClusterExit.record("", of: exit, on: host)
            try await effects.files.remove(marker)
            return true
        } catch {
            try Task.checkCancellation()
            host.state.change { $0.resetFailure = "\(error)" }
            try? await ClusterExit.record("\(error)", of: exit, on: host)
            try? await effects.files.remove(marker)
            return false
        }
    }
}
