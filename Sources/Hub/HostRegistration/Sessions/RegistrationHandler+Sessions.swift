import APIServer
import CorbelAPI
import Effects
import HubSync
import ResourceClient

extension RegistrationHandler {
    /// How long a registration waits for its approval before the host has to send it again. Load balancers close
    /// connections that are idle for much longer.
    private static let approvalHoldTime = Duration.seconds(50)

    /// Responds with the messages for a host, for as long as its session lasts.
    func openSession(_ user: UserInfo) async throws -> APIResponse {
        // The certificate of a deleted EdgeHost must not end the session of its successor.
        let (identity, host) = try await authorizedHost(of: user)
        let session = sessions.open(identity.key, as: user, from: Int64(host.resourceVersion) ?? 0)
        await monitor.receiveHeartbeat(from: identity)
        // The session misses no change after this read.
        sessions.update(try await authorizedHost(of: user).1)
        let hello = HubMessage.hello(
            heartbeatInterval: monitor.interval, reconnectWindow: ReconnectBackoff.window(forHosts: monitor.hostCount))
        return .stream(contentType: "application/jsonl") { writer in
            defer { session.end() }
            writer.whenDisconnected(session.end)
            try await writer.write([hello.line])
            if let keyAnnouncements { try await writer.write([HubMessage.keys(digest: keyAnnouncements).line]) }
            for await message in session.messages { try await writer.write([message.line]) }
        }
    }

    /// Receives the heartbeat of a host without a session at this hub, such as one that tries new network settings.
    func heartbeat(_ user: UserInfo) async throws -> APIResponse {
        await monitor.receiveHeartbeat(from: try await authorizedHost(of: user).0)
        return .document(.init(status: 204, body: []))
    }

    /// Returns when a user may have decided about a host, or after a while.
    func waitForApproval(of host: EdgeHost) async throws {
        try await sessions.pending.withSignal(for: host.key) { signal in
            guard try await client.find(host.key)?.resourceVersion == host.resourceVersion else { return }
            try await runTogether([signal.wait, { try await time.sleep(for: Self.approvalHoldTime) }])
        }
    }
}
