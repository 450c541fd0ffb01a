public import Effects
import Glibc
import NIOCore
import NIOPosix

/// A TCP balancer on SwiftNIO that shares its event loops with the process's HTTP client.
///
/// It forwards bytes without interpreting them: TLS runs between the client and the backend.
public struct TCPBalancer: ConnectionBalancer {
    public struct Limits: Sendable, Hashable {
        /// The maximum number of open connections. Further ones are closed as soon as they are accepted.
        public var connections = 1024
        /// The time a backend has to accept a connection before the next one is tried.
        public var connectTimeout = Duration.seconds(2)
        /// The time for which a failed backend is tried last.
        public var penalty = Duration.seconds(10)
        /// The interval at which the list of backends is refreshed, in addition to every new connection.
        public var refreshInterval = Duration.milliseconds(500)

        public init() {}
    }

    private let time: any TimeSource
    private let limits: Limits

    public init(time: any TimeSource, limits: Limits = Limits()) {
        self.time = time
        self.limits = limits
    }

    public func forward(
        from listener: SocketEndpoint, isVirtual: Bool, admitting admits: @escaping @Sendable (String) async -> Bool,
        to backends: @escaping @Sendable () async -> [SocketEndpoint],
        onListening: @escaping @Sendable (Int) async -> Void
    ) async throws {
        let table = ConnectionTable(limit: limits.connections)
        let connector = BackendConnector(table: table, time: time, limits: limits, admits: admits, backends: backends)
        let server = try await listen(at: listener, isVirtual: isVirtual, table)
        try await server.executeThenClose { clients in
            await onListening(server.channel.localAddress?.port ?? listener.port)
            try await withTaskCancellationHandler {
                try await serve(clients, connector, table)
            } onCancel: {
                // Aborts pending connection attempts, and so ends the tasks that wait for them.
                table.close()
            }
        }
    }

    public func forward(_ connection: ByteConnection, to server: SocketEndpoint) async throws {
        try await SocketRelay.connect(connection, to: server, timeout: limits.connectTimeout)
    }

    private func serve(
        _ clients: NIOAsyncChannelInboundStream<any Channel>, _ connector: BackendConnector, _ table: ConnectionTable
    ) async throws {
        let result: Result<Void, any Error>
        do {
            try await withThrowingDiscardingTaskGroup { group in
                group.addTask { try await keepCurrent(connector) }
                for try await client in clients {
                    group.addTask { await connector.connect(client) }
                }
                try Task.checkCancellation()
                throw EffectError(.ioError, "the listener was closed")
            }
            result = .success(())
        } catch {
            result = .failure(error)
        }
        await table.closeAndWait()
        try result.get()
    }

    private func keepCurrent(_ connector: BackendConnector) async throws {
        while true {
            try await time.sleep(for: limits.refreshInterval)
            _ = await connector.currentBackends()
        }
    }

    private func listen(
        at endpoint: SocketEndpoint, isVirtual: Bool, _ table: ConnectionTable
    ) async throws -> NIOAsyncChannel<any Channel, Never> {
        let reusePort = ChannelOptions.Types.SocketOption(level: .socket, name: .init(rawValue: SO_REUSEPORT))
        // Linux applies this option to IPv6 sockets too.
        let freeBind = ChannelOptions.Types.SocketOption(level: .ip, name: .init(rawValue: IP_FREEBIND))
        do {
            return try await ServerBootstrap(group: .singletonMultiThreadedEventLoopGroup)
                .serverChannelOption(.backlog, value: 256)
                .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
                .serverChannelOption(reusePort, value: isVirtual ? 1 : 0)
                .serverChannelOption(freeBind, value: isVirtual ? 1 : 0)
                .childChannelOption(.allowRemoteHalfClosure, value: true)
                .bind(host: endpoint.host, port: endpoint.port) { client in
                    guard table.admit(client) else {
                        return client.close().flatMapThrowing { throw ChannelError.operationUnsupported }
                    }
                    return client.eventLoop.makeCompletedFuture {
                        try client.pipeline.syncOperations.addHandler(RelayHandler())
                        return client
                    }
                }
        } catch {
            throw EffectError(error, listeningAt: endpoint)
        }
    }
}

extension EffectError {
    fileprivate init(_ error: any Error, listeningAt endpoint: SocketEndpoint) {
        let code: Code =
            switch error {
            case let error as IOError: Self.code(of: error.errnoCode)
            case is SocketAddressError, is SocketAddressError.UnknownHost: .invalid
            default: .ioError
            }
        self.init(code, "cannot listen on \(endpoint): \((error as? IOError)?.systemMessage ?? "\(error)")")
    }

    private static func code(of number: CInt) -> Code {
        switch number {
        case EADDRINUSE: .busy
        case EACCES, EPERM: .permission
        case EADDRNOTAVAIL, EAFNOSUPPORT, EINVAL: .invalid
        default: .ioError
        }
    }
}
