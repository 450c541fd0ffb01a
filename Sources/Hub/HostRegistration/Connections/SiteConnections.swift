import CorbelAPI
import Effects
import Synchronization

/// The connections that users of this hub have to sites and to hosts.
final class SiteConnections: Sendable {
    /// A user or a host, with the ID of its end. It has only the user's name, because a token and its groups may be
    /// renewed while the connection lasts.
    struct Caller: Sendable, Hashable {
        var name: String
        var id: String
    }

    /// The two pipes between a user and a host.
    struct Connection: Sendable {
        /// The ID of the host's end, which the hub chooses.
        let id: String
        /// An EdgeCluster, or an EdgeHost.
        let target: ObjectKey
        let user: Caller
        /// Returns why the user no longer has access; `nil` if the user has.
        var refusal: SiteConnectionHandler.AccessCheck = { _ in nil }
        /// Sent when a host has opened its end.
        let claim = Signal()
        let toUser = BytePipe()
        let toHost = BytePipe()

        func close() {
            toUser.close()
            toHost.close()
        }
    }

    /// One end of a connection. The connection is closed with the last reference to either end, however the request
    /// that holds it has ended.
    final class End: Sendable {
        let connection: Connection
        private let caller: Caller
        private let connections: SiteConnections

        var received: BytePipe { caller == connection.user ? connection.toUser : connection.toHost }

        /// The end for a task of this hub. It stays open until the task has dropped it.
        var bytes: ByteConnection {
            let sent = caller == connection.user ? connection.toHost : connection.toUser
            return ByteConnection(received: AsyncThrowingStream(unfolding: { await self.received.next() })) {
                defer { withExtendedLifetime(self) {} }
                return await sent.send($0)
            }
        }

        fileprivate init(of connection: Connection, _ caller: Caller, in connections: SiteConnections) {
            self.connection = connection
            self.caller = caller
            self.connections = connections
        }

        deinit { connections.close(connection, by: caller) }
    }

    private struct State {
        /// By their ID.
        var open: [String: Connection] = [:]
        var ends: [Caller: Connection] = [:]

        /// Returns the limit that a further connection would exceed.
        func exceededLimit(of new: Connection) -> String? {
            let (siteLimit, totalLimit) = (SiteConnections.siteLimit, SiteConnections.totalLimit)
            let ofSite = open.values.filter { $0.target == new.target }
            let own = ofSite.count { $0.user.name == new.user.name }
            if own >= siteLimit / 2 { return "\(new.user.name) has \(own) connections to this site" }
            if ofSite.count >= siteLimit { return "users have \(siteLimit) connections to this site" }
            return open.count >= totalLimit ? "users have \(totalLimit) connections to sites" : nil
        }
    }

    /// The most connections to one site. One user gets half, and so cannot starve the others.
    static let siteLimit = 32
    /// The most connections. Each holds up to 128 KiB.
    static let totalLimit = 4000

    private let state = Mutex(State())

    /// Opens the user's end.
    ///
    /// - Throws: `tooManyRequests` at a limit; `conflict` if the user's ID is in use.
    func open(_ connection: Connection) throws -> End {
        let error = state.withLock { state -> StatusError? in
            if let limit = state.exceededLimit(of: connection) {
                return StatusError(.tooManyRequests, "\(limit), which is the limit: close some, or try again later")
            }
            guard state.ends[connection.user] == nil else {
                return StatusError(.conflict, "query parameter id: is in use; choose a new one for each connection")
            }
            state.open[connection.id] = connection
            state.ends[connection.user] = connection
            return nil
        }
        if let error { throw error }
        return End(of: connection, connection.user, in: self)
    }

    /// Opens the host's end.
    ///
    /// - Throws: `conflict` unless a user of the target waits for it.
    func claim(of target: ObjectKey, by host: Caller) throws -> End {
        let connection = state.withLock { state -> Connection? in
            guard let found = state.open[host.id], found.target == target, !found.claim.isSent else { return nil }
            state.ends[host] = found
            found.claim.send()
            return found
        }
        guard let connection else {
            throw StatusError(.conflict, "another host has taken the connection, or its user no longer waits")
        }
        return End(of: connection, host, in: self)
    }

    func connection(of caller: Caller) -> Connection? { state.withLock { $0.ends[caller] } }

    private func close(_ connection: Connection, by caller: Caller) {
        state.withLock { state in
            state.open[connection.id] = nil
            state.ends[caller] = nil
        }
        connection.close()
    }
}
