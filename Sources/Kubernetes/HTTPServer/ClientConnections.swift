import Logging
import Synchronization

/// Limits the open connections of each client, so that none takes up all that ``ConnectionLimit`` allows.
///
/// Behind a load balancer, a whole fleet has one address until its hosts have presented their certificates, and all of
/// them connect at once when a hub starts. An address therefore gets as many connections as it leaves free: half of
/// them, or a third if another address takes as many. A certificate belongs to one host or user, and gets a sixteenth.
final class ClientConnections: Sendable {
    private struct Count {
        var open = 0
        /// Whether the log has reported that the client is at its limit.
        var isLogged = false
    }

    private struct State {
        var counts: [RequestBudget.Client: Count] = [:]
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
    func add(_ client: RequestBudget.Client) -> Bool {
        let (isAdded, excess) = state.withLock { state -> (Bool, Int?) in
            let count = state.counts[client] ?? Count()
            guard count.open < (client.hasCertificate ? limit / 16 : limit - state.open) else {
                state.counts[client]?.isLogged = true
                return (false, count.open == 0 || count.isLogged ? nil : count.open)
            }
            state.counts[client, default: count].open += 1
            state.open += 1
            return (true, nil)
        }
        if let excess {
            logger.warning("\(client.name) has \(excess) open connections, which is its limit: further ones are closed")
        }
        return isAdded
    }

    func remove(_ client: RequestBudget.Client) {
        state.withLock { state in
            state.open -= 1
            state.counts[client]?.open -= 1
            if state.counts[client]?.open == 0 { state.counts[client] = nil }
        }
    }
}
