import Effects
import NIOCore
import Synchronization

/// The open connections, for counting and closing them.
final class ConnectionTable: Sendable {
    private struct Connection {
        var client: any Channel
        /// The channels to backends: the established one, or all attempts so far.
        var upstreams: [any Channel] = []
        /// The backend that the client is connected to; `nil` until one has accepted.
        var backend: SocketEndpoint?

        var channels: [any Channel] { [client] + upstreams }
    }

    private struct State {
        var isClosed = false
        var connections: [ObjectIdentifier: Connection] = [:]
    }

    private let limit: Int
    private let state = Mutex(State())

    /// - Parameter limit: The maximum number of open connections.
    init(limit: Int) { self.limit = limit }

    /// Adds a client until its channel closes. Returns `false` if the table is full or closed.
    func admit(_ client: any Channel) -> Bool {
        let isAdmitted = state.withLock { state in
            guard !state.isClosed, state.connections.count < limit else { return false }
            state.connections[ObjectIdentifier(client)] = Connection(client: client)
            return true
        }
        if isAdmitted { client.closeFuture.whenComplete { [self] _ in remove(client) } }
        return isAdmitted
    }

    private func remove(_ client: any Channel) {
        let removed = state.withLock { $0.connections.removeValue(forKey: ObjectIdentifier(client)) }
        // Once joined, the upstream channel closes by itself after it has sent everything.
        if let removed, removed.backend == nil { Self.close(removed.upstreams) }
    }

    /// Whether the client is still connected.
    func contains(_ client: any Channel) -> Bool {
        state.withLock { !$0.isClosed && $0.connections[ObjectIdentifier(client)] != nil }
    }

    /// Records a channel that is connecting to a backend. Returns `false` if the client has gone in the meantime.
    func recordAttempt(_ upstream: any Channel, for client: any Channel) -> Bool {
        state.withLock { state in
            guard !state.isClosed else { return false }
            return state.connections[ObjectIdentifier(client)]?.upstreams.append(upstream) != nil
        }
    }

    /// Records the backend that accepted a client's connection. Returns `false` if the client has gone in the
    /// meantime.
    func recordEstablished(_ client: any Channel, at backend: SocketEndpoint, through upstream: any Channel) -> Bool {
        state.withLock { state in
            guard !state.isClosed, var connection = state.connections[ObjectIdentifier(client)] else { return false }
            connection.backend = backend
            connection.upstreams = [upstream]
            state.connections[ObjectIdentifier(client)] = connection
            return true
        }
    }

    /// Closes the connections to backends that are not in the set.
    func closeStale(keeping backends: Set<SocketEndpoint>) {
        let stale = state.withLock { state in
            state.connections.values.filter { connection in
                connection.backend.map { !backends.contains($0) } ?? false
            }
        }
        Self.close(stale.flatMap(\.channels))
    }

    /// Closes all connections and admits no more.
    func close() {
        let channels = state.withLock { state in
            state.isClosed = true
            return state.connections.values.flatMap(\.channels)
        }
        Self.close(channels)
    }

    /// Closes all connections, admits no more, and returns once every channel has closed.
    func closeAndWait() async {
        let channels = state.withLock { $0.connections.values.flatMap(\.channels) }
        close()
        // The close future of a channel never fails.
        for channel in channels { try? await channel.closeFuture.get() }
    }

    /// Must be called outside the lock: a channel that closes on this thread removes itself from the table.
    private static func close(_ channels: [any Channel]) {
        for channel in channels { channel.close(promise: nil) }
    }
}
