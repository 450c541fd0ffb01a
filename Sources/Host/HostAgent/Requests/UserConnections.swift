import CorbelAPI
import Effects
import Logging
import Synchronization

/// Connects users to the API servers of this host's site, through the hub.
///
/// While the heartbeat responses request connections, the host keeps some open to the hub. They lead only to the host's
/// balancer. TLS runs between the user and the API server.
struct UserConnections: Sendable {
    /// The most connections that the host has at a time, in use or ready.
    private static let limit = 16
    /// The interval at which ``HubLink/requests`` is polled and used connections are replaced.
    private static let interval = Duration.seconds(5)

    let namespace: String
    let effects: HostEffects
    let hub: HubLink
    let access: SiteAccess
    let logger: Logger

    /// Runs until it is cancelled.
    func run() async throws {
        let open = Mutex(0)
        try await withThrowingDiscardingTaskGroup { group in
            while true {
                if let cluster = await hub.requests?["connect", "cluster"]?.stringValue,
                    try await access.isControlPlaneHost()
                {
                    let missing = open.withLock { open in
                        defer { open = Self.limit }
                        return Self.limit - open
                    }
                    for _ in 0..<missing {
                        group.addTask { @Sendable in
                            await serve(EdgeCluster.key(namespace: namespace, name: cluster))
                            open.withLock { $0 -= 1 }
                        }
                    }
                }
                try await effects.time.sleep(for: Self.interval)
            }
        }
    }

    /// Opens a connection to the hub, and forwards it once a user connects.
    private func serve(_ cluster: ObjectKey) async {
        do {
            let connection = try await hub.connection(forUserOf: cluster, id: effects.random.uuid())
            try await effects.balancer.forward(connection, to: access.balancer)
        } catch {
            // The user notices a broken connection, and the host soon opens another.
            logger.debug("a user's connection ended", metadata: ["cluster": "\(cluster.name)", "error": "\(error)"])
        }
    }
}
