import Logging
import Synchronization

/// Limits the open connections of each client, so that no single client exhausts ``ConnectionLimit``.
///
/// Behind a load balancer, a whole fleet has one address until its hosts have presented their certificates, and all of
/// them connect at once when a hub starts. An address may therefore have as many connections as remain free: half of
/// the limit, or a third if a second address does the same. A certificate identifies one host or user, who may have a
/// sixteenth of the limit.
final class ClientConnections: Sendable {
    private struct Count {
        var open = 0
        /// Whether the warning about this client has been logged.
        var isLogged = false
    }

    private struct State {
        var counts: [MemoryBudget.Client: Count] = [:]
        /// The number of open connections of all clients.
        var open = 0
    }

    private let limit: Int
    private let logger: Logger
    private let state = Mutex(State())

    /// - Parameter limit: The maximum number of connections of all clients together.
    init(limit: Int, logger: Logger) {
        self.limit = limit
        self.logger = logger
    }

    /// Adds a connection, unless its client has too many.
    ///
    /// - Returns: Whether the connection was added.
    func add(_ client: MemoryBudget.Client) -> Bool {
        let (isAdded, countToLog) = state.withLock { state -> (Bool, Int?) in
            let count = state.counts[client] ?? Count()
            guard count.open < (client.hasCertificate ? limit / 16 : limit - state.open) else {
                state.counts[client]?.isLogged = true
                return (false, count.open == 0 || count.isLogged ? nil : count.open)
            }
            state.counts[client, default: count].open += 1
            state.open += 1
            return (true, nil)
        }
        if let countToLog {
            logger.warning(
                "client is at its connection limit; closing its new connections",
                metadata: ["client": "\(client.name)", "connections": "\(countToLog)"])
        }
        return isAdded
    }

    func remove(_ client: MemoryBudget.Client) {
        state.withLock { state in
            state.open -= 1
            state.counts[client]?.open -= 1
            if state.counts[client]?.open == 0 { state.counts[client] = nil }
        }
    }
}
