import CorbelAPI
import Effects
import Logging
import Synchronization

/// Connects users to the API servers of this host's site, through the hub.
///
/// While users want connections, the hub says so with each heartbeat, and the host holds some ready. They lead to
/// the host's balancer and nowhere else. TLS runs between the user and the API server.
struct UserConnections: Sendable {
    /// The most connections that the host has at a time, in use or ready.
    private static let limit = 16
    /// The time between two looks at what the heartbeats have brought, after which used connections are replaced.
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

    /// Holds a connection ready, and serves the user who takes it.
    private func serve(_ cluster: ObjectKey) async {
        do {
            let connection = try await hub.connection(forUserOf: cluster, id: effects.random.uuid())
            try await effects.balancer.forward(connection, to: access.balancer)
        } catch {
            // The user notices a broken connection, and the host soon holds another one ready.
            logger.debug("a connection for a user ended: \(error)")
        }
    }
}
