import CorbelAPI
import Effects
public import HostStorage
import HubSync
public import Logging
import ResourceClient

/// An empty hub on a host of a centrally managed cluster. When the cluster moves there, it becomes locally managed.
public struct StandbyHub: Sendable {
    private let hub: LocalHub
    private let logger: Logger

    public init(_ configuration: AgentConfiguration, effects: HostEffects, logger: Logger) {
        hub = LocalHub(layout: LocalHubLayout(host: configuration), effects: effects)
        self.logger = logger
    }

    /// Starts the hub until the next boot, and returns an administrator's kubeconfig that is valid for a day. Calling
    /// it again keeps this hub's data, whereas that of a hub which the cluster has left is removed.
    public func start(for user: String) async throws -> String {
        let (layout, files) = (hub.layout, hub.effects.files)
        let assigned = try await AssignedHubStore(host: layout.host, files: files).load(logger: logger)
        if assigned?.isLocal ?? layout.host.isLocallyManaged {
            throw StatusError(.conflict, "this host is managed locally already")
        }
        guard try await files.exists(LocalHubLayout.program) else {
            throw StatusError(.invalid, LocalManagement.missingHub)
        }
        let first = HubPlacement(role: .first)
        if try await savedRole() != .first {
            try await hub.converge(to: HubPlacement(role: .client))
            try await layout.save(first, to: files)
        }
        try await hub.converge(to: first)
        for _ in 0..<120 {
            if (try? await hub.administrator().list(Namespace.self)) != nil {
                let server = LocalHubLayout.url(ofHubAt: layout.host.address)
                return try await hub.kubeconfig(for: user, server: server).prettyText
            }
            try await hub.effects.time.sleep(for: .seconds(1))
        }
        throw StatusError(.timeout, "the hub has not started: `journalctl -u corbel-hub` shows its log")
    }

    /// Stops a hub that this host's cluster has left. The move needs that hub until it has removed the cluster there,
    /// so it gets two more minutes from then on, and about an hour in all.
    public func stopFormerHub() async throws {
        var (checks, idleChecks) = (0, 0)
        // A user may start a standby hub meanwhile.
        while let role = try await savedRole(), role != .first {
            if checks == 180 || idleChecks == 6 { return try await hub.stop() }
            let clusters = (try? await hub.administrator().list(EdgeCluster.self)) ?? []
            checks += 1
            idleChecks = clusters.isEmpty ? idleChecks + 1 : 0
            try await hub.effects.time.sleep(for: .seconds(20))
        }
    }

    private func savedRole() async throws -> HubPlacement.Role? {
        guard try await hub.effects.files.exists(hub.layout.placement) else { return nil }
        let bytes = try await hub.effects.files.read(hub.layout.placement, limit: 64 << 10)
        return HubPlacement(json: (try? JSONValue(parsing: bytes)) ?? [:])?.role
    }
}
