public import APIServer
import CorbelAPI
import Effects
import EffectsLinux
import HummingbirdCore
public import Logging
import NIOCore
import NIOPosix
import NIOSSL
import Networking
public import ServiceLifecycle

#if canImport(Glibc)
    import Glibc
#endif

/// Identifies the client of a request.
public protocol Authenticator: Sendable {
    /// Returns the user that a client certificate (DER, verified against the trusted CAs) or a bearer token
    /// belongs to, or `UserInfo.anonymous` if there is neither.
    ///
    /// - Throws: `unauthorized` if credentials are wrong, as opposed to missing.
    func authenticate(certificate: [UInt8]?, bearerToken: String?) async throws -> UserInfo
}

/// The single TLS port for HTTP/2 and HTTP/1.1. Client certificates are optional, and verified if presented.
public struct HTTPServer: Service {
    public struct Configuration: Sendable {
        public var host: String
        /// The port to listen on. 0 lets the system choose; `onListening` reports its choice.
        public var port: Int
        /// The Unix socket to listen on in place of `host` and `port`.
        public var socketPath: String?
        /// The server's certificate and its private key, PEM.
        public var certificate: [UInt8]
        public var privateKey: [UInt8]
        /// The CAs whose client certificates are accepted, PEM.
        public var clientCAs: [[UInt8]]
        /// The certificate for certain server names, in place of ``certificate``.
        public var namedCertificate: NamedCertificate?
        /// The maximum length of a request body.
        public var bodyLimit: Int
        /// The memory budget for the requests of all connections, in bytes. Responses have a second budget of the same
        /// size.
        public var memoryBudget = 256 << 20
        /// Paces the TLS handshakes. Set it to read its count; otherwise the server creates its own.
        public var handshakes: HandshakeQueue?
        /// Is told of the traffic of hosts.
        public var traffic: TrafficObserver?
        /// The maximum number of open connections.
        public var connectionLimit: Int = ConnectionLimit.fitting(openFiles: OpenFileLimit.current)

        public init(
            host: String, port: Int, certificate: [UInt8], privateKey: [UInt8], clientCAs: [[UInt8]],
            namedCertificate: NamedCertificate? = nil, bodyLimit: Int = 3 << 20
        ) {
            self.host = host
            self.port = port
            self.certificate = certificate
            self.privateKey = privateKey
            self.clientCAs = clientCAs
            self.namedCertificate = namedCertificate
            self.bodyLimit = bodyLimit
        }

        /// HTTP/1.1 without TLS, for health checks on a loopback address. Every client is anonymous.
        public static func plaintext(host: String, port: Int) -> Configuration {
            Configuration(host: host, port: port, certificate: [], privateKey: [], clientCAs: [])
        }

        var isPlaintext: Bool { certificate.isEmpty }
    }

    /// The value of the `Server` header.
    static let name = "corbel"

    /// How long requests and watches may continue after shutdown starts, and how long closing their connections may
    /// take after that.
    static let shutdownGracePeriod = Duration.milliseconds(500)

    /// How many connections the kernel holds until they are accepted. `net.core.somaxconn` may allow fewer.
    private static let backlog = 8192
    /// How many connections are accepted in one turn of the event loop. With SwiftNIO's four, a busy server would leave
    /// them in the backlog, which knows neither a timeout nor fairness.
    private static let acceptBatch: UInt = 32

    private let configuration: Configuration
    /// `nil` without TLS.
    private let certificate: ServingCertificate?
    private let responder: AuthenticatingResponder
    private let requestBudget: MemoryBudget
    private let responseBudget: MemoryBudget
    private let logger: Logger
    private let onListening: @Sendable (Int) async -> Void

    /// - Parameter onListening: Called with the port once connections are accepted.
    /// - Throws: An error if the certificate or the key cannot be read, or if they do not belong together.
    public init(
        _ configuration: Configuration, handler: any RequestHandler, authenticator: any Authenticator, logger: Logger,
        onListening: @escaping @Sendable (Int) async -> Void = { _ in }
    ) throws {
        self.configuration = configuration
        certificate =
            configuration.isPlaintext
            ? nil : try ServingCertificate(configuration.tls, named: configuration.namedCertificate)
        requestBudget = MemoryBudget(bytes: configuration.memoryBudget, bodyLimit: configuration.bodyLimit)
        responseBudget = MemoryBudget(bytes: configuration.memoryBudget, bodyLimit: configuration.bodyLimit)
        self.logger = logger
        self.onListening = onListening
        responder = AuthenticatingResponder(handler: handler, authenticator: authenticator)
    }

    /// Presents another certificate, PEM, to new connections. Existing connections keep theirs.
    ///
    /// - Throws: An error as in the initializer. The current certificate then stays in use.
    public func replaceCertificate(_ certificate: [UInt8], privateKey: [UInt8]) throws {
        var renewed = configuration
        renewed.certificate = certificate
        renewed.privateKey = privateKey
        try self.certificate?.replace(with: renewed.tls)
    }

    /// Serves until it is cancelled, then shuts its connections down gracefully.
    public func run() async throws {
        let connections = ConnectionGroups()
        let server = connections.handling(childChannel).server(
            configuration: ServerConfiguration(
                address: configuration.socketPath.map { .unixDomainSocket(path: $0) }
                    ?? .hostname(configuration.host, port: configuration.port),
                backlog: Self.backlog,
                reuseAddress: true,
                availableConnectionsDelegate: ConnectionLimit(configuration.connectionLimit, logger: logger)),
            onServerRunning: { channel in
                try? await channel.setOption(ChannelOptions.maxMessagesPerRead, value: Self.acceptBatch).get()
                await onListening(channel.localAddress?.port ?? 0)
            },
            eventLoopGroup: MultiThreadedEventLoopGroup.singleton, logger: transportLogger)
        var settings = ServiceGroupConfiguration(
            services: [ConnectionGroups.Runner(groups: connections, server: server)], logger: transportLogger)
        settings.maximumGracefulShutdownDuration = Self.shutdownGracePeriod
        let group = ServiceGroup(configuration: settings)
        do {
            try await GracefulShutdown.run {
                try await group.run()
            } end: {
                await group.triggerGracefulShutdown()
            }
        } catch let error as IOError {
            throw listenFailure(errno: error.errnoCode) ?? error
        } catch let error as SocketAddressError.UnknownHost {
            throw StatusError(
                .invalid,
                "cannot listen on \(address): \"\(configuration.host)\" is neither an address nor a known name "
                    + "(\(error))")
        }
    }

    private var childChannel: any ServerChildChannel {
        let http1Responder = HTTP1Responder(
            responder: responder, bodyLimit: configuration.bodyLimit, requestBudget: requestBudget,
            responseBudget: responseBudget, isPlaintext: configuration.isPlaintext, logger: logger)
        let http1: HTTPChannelHandler.Responder = { (request, writer: consuming ResponseWriter, channel) in
            try await http1Responder.respond(to: request, with: writer, on: channel)
        }
        guard let certificate else { return PlaintextChannel(http1: http1) }
        return TLSChannel(
            certificate: certificate, responder: responder, bodyLimit: configuration.bodyLimit,
            requestBudget: requestBudget, responseBudget: responseBudget,
            connections: ClientConnections(limit: configuration.connectionLimit, logger: logger),
            handshakes: configuration.handshakes ?? HandshakeQueue(time: SystemClock(), logger: logger),
            traffic: configuration.traffic, http1: http1)
    }

    private var address: String {
        let host = configuration.host
        return "\(host.contains(":") ? "[\(host)]" : host):\(configuration.port)"
    }

    /// Returns an error that explains why the address is not available; `nil` for an error of another kind.
    private func listenFailure(errno code: CInt) -> (any Error)? {
        switch code {
        case EADDRINUSE:
            StatusError(
                .conflict, "cannot listen on \(address): another program is using it; choose another port with --listen"
            )
        case EADDRNOTAVAIL:
            StatusError(
                .invalid,
                "cannot listen on \(address): \(configuration.host) is not an address of this machine; use 0.0.0.0 "
                    + "to listen on all of its addresses")
        case EACCES:
            StatusError(
                .invalid,
                "cannot listen on \(address): this user may not use the port \(configuration.port); choose a port "
                    + "from 1024")
        default: nil
        }
    }

    /// Hummingbird logs an error for every connection that a client drops, so its messages are shown only at debug
    /// level.
    private var transportLogger: Logger {
        var logger = logger
        if logger.logLevel > .debug { logger.logLevel = .critical }
        return logger
    }
}

extension HTTPServer.Configuration {
    fileprivate var tls: TLSConfiguration {
        get throws {
            let chain = try NIOSSLCertificate.fromPEMBytes(certificate).map(NIOSSLCertificateSource.certificate)
            let key = try NIOSSLPrivateKey(bytes: privateKey, format: .pem)
            var tls = TLSConfiguration.makeServerConfiguration(certificateChain: chain, privateKey: .privateKey(key))
            tls.minimumTLSVersion = .tlsv12
            tls.restrictInFIPSMode()
            // Clients do not read from idle pooled connections, so they never acknowledge the TLS `close_notify`.
            tls.shutdownTimeout = TimeAmount(HTTPServer.shutdownGracePeriod)
            tls.applicationProtocols = ["h2", "http/1.1"]
            // A browser would otherwise offer its user certificates of which none is accepted.
            tls.certificateVerification = clientCAs.isEmpty ? .none : .optionalVerification
            let cas = try clientCAs.flatMap { try NIOSSLCertificate.fromPEMBytes($0) }
            tls.trustRoots = .certificates(cas)
            return tls
        }
    }
}
