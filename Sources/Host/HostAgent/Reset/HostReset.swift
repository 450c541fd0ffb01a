import AgentRuntime
import CorbelAPI
import Effects
import HostInstaller
import HostStateMachine
import HostStorage
import LocalHubs

/// A reset that no owner of a cluster runs: that from the local UI, or a ``ClusterExit``. It runs at the agent's next
/// start, when nothing else writes the files, and again if it is interrupted.
struct HostReset: Sendable {
    static let marker = "/reset-requested"

    /// What makes the host a member of a cluster, after Kubernetes has been removed.
    private static let membershipFiles = ["journal", "site.json", "next-settings.json", "update-hold.json"]
    /// What else the data directory has from a hub or a cluster. `identity` includes the hub that the host has followed
    /// its cluster to.
    private static let files = [
        "identity", "snapshots", "archives", "snapshot-destination", "snapshot-scratch", "restore", "drill", "local",
        "site-properties.json.last-good", "site-properties.json",
    ]

    let host: AgentHost

    private var directory: String { host.configuration.dataDirectory }
    private var marker: String { directory + Self.marker }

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
            for file in Self.membershipFiles { try await effects.files.remove("\(directory)/\(file)") }
            if request.isEmpty {
                try await LocalHub(layout: LocalHubLayout(host: host.configuration), effects: effects).stop()
                for file in Self.files { try await effects.files.remove("\(directory)/\(file)") }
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
