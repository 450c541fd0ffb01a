import HummingbirdCore
import Logging

/// A limit on open connections. Further clients wait in the system's queue until a connection closes.
struct ConnectionLimit: AvailableConnectionsDelegate {
    private let limit: Int
    private let logger: Logger
    private var count = 0
    /// Whether the log reports the limit already. While connections come and go at the limit, it is reported once.
    private var isLogged = false

    init(_ limit: Int, logger: Logger) {
        self.limit = limit
        self.logger = logger
    }

    mutating func connectionOpened() {
        count += 1
        guard count >= limit, !isLogged else { return }
        isLogged = true
        logger.warning("\(count) connections are open, which is the limit: new ones wait until others are closed")
    }

    mutating func connectionClosed() {
        count -= 1
        if count < limit - limit / 10 { isLogged = false }
    }

    func isAcceptingNewConnections() -> Bool { count < limit }
}
