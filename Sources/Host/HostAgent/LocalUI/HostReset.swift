import Effects

/// The reset that a user of the local UI requests. It runs at the agent's next start, when nothing else writes the
/// files, and again if it is interrupted.
struct HostReset: Sendable {
    /// What the data directory has from a hub or a cluster, after Kubernetes has been removed. `identity` includes
    /// the hub that the host has followed its cluster to.
    private static let files = [
        "identity", "journal", "site.json", "next-settings.json", "snapshots", "archives", "snapshot-destination",
        "snapshot-scratch", "restore", "drill", "local", "site-properties.json", "update-hold.json",
    ]

    let host: AgentHost

    private var directory: String { host.configuration.dataDirectory }
    private var marker: String { directory + "/reset-requested" }

    func request() async throws { try await host.effects.files.writeDurably(marker, [], mode: 0o600) }

    /// Performs a requested reset, and returns whether it has. After a failure, the agent starts and shows the error.
    func performIfRequested(removingKubernetes: () async throws -> Void) async throws -> Bool {
        let effects = host.effects
        guard try await effects.files.exists(marker) else { return false }
        do {
            try await removingKubernetes()
            try await LocalHub(layout: LocalHubLayout(host: host.configuration), effects: effects).stop()
            for file in Self.files { try await effects.files.remove("\(directory)/\(file)") }
            try await host.firstBoot.unpair()
            try await effects.files.remove(marker)
            return true
        } catch {
            try Task.checkCancellation()
            host.state.change { $0.resetFailure = "\(error)" }
            try? await effects.files.remove(marker)
            return false
        }
    }
}
