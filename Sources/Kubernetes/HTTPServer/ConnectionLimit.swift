import HummingbirdCore
import Logging

/// A limit on open connections. Further clients wait in the listen backlog until a connection closes.
struct ConnectionLimit: AvailableConnectionsDelegate {
    private let limit: Int
    private let logger: Logger
    private var count = 0
    /// Whether the warning has been logged. It is not repeated until `count` has fallen below 90% of the limit.
    private var isLogged = false

    init(_ limit: Int, logger: Logger) {
        self.limit = limit
        self.logger = logger
    }

    mutating func connectionOpened() {
        count += 1
        guard count >= limit, !isLogged else { return }
        isLogged = true
        logger.warning("connection limit reached; new connections have to wait", metadata: ["limit": "\(limit)"])
    }

    mutating func connectionClosed() {
        count -= 1
        if count < limit - limit / 10 { isLogged = false }
    }

    func isAcceptingNewConnections() -> Bool { count < limit }
}
