import HummingbirdCore
import Logging
import NIOCore
import NIOSSL
import NIOTLS

#if canImport(Glibc)
    import Glibc
#endif

/// Sets up and serves the connections of the TLS port. Its timeouts tell idle watchers from clients that have gone.
///
/// Hummingbird accepts the connections, and speaks HTTP/1.1 with clients that do not negotiate HTTP/2.
struct TLSChannel: ServerChildChannel {
    /// The protocol negotiated in the handshake.
    enum Version {
        case http1(HTTP1Channel.Value)
        case http2(HTTP2Connection)
    }

    struct Value: ServerChildChannelValue {
        let channel: any Channel
        /// The client's address, as the limits count it.
        let address: String
        let hello: NIOLoopBound<ClientHelloHandler>
        let helloArrival: EventLoopFuture<Void>
        let version: EventLoopFuture<Version>
    }

    /// The timeout for the TLS handshake, for a client that stops reading, and for an unreachable client.
    private static let stallTimeout = TimeAmount.seconds(60)
    /// How long a connection without requests stays open.
    private static let idleTimeout = TimeAmount.seconds(120)

    private let certificate: ServingCertificate
    private let http1: HTTP1Channel
    private let responder: AuthenticatingResponder
    private let bodyLimit: Int
    private let requestBudget: MemoryBudget
    private let responseBudget: MemoryBudget
    private let connections: ClientConnections
    private let handshakes: HandshakeQueue
    private let traffic: TrafficObserver?

    /// - Parameter http1: Handles HTTP/1.1 requests.
    init(
        certificate: ServingCertificate, responder: AuthenticatingResponder, bodyLimit: Int,
        requestBudget: MemoryBudget,
        responseBudget: MemoryBudget, connections: ClientConnections, handshakes: HandshakeQueue,
        traffic: TrafficObserver?, http1: @escaping HTTPChannelHandler.Responder
    ) {
        self.certificate = certificate
        self.http1 = HTTP1Channel(responder: http1, configuration: Self.http1Configuration)
        self.responder = responder
        self.bodyLimit = bodyLimit
        self.requestBudget = requestBudget
        self.responseBudget = responseBudget
        self.connections = connections
        self.handshakes = handshakes
        self.traffic = traffic
    }

    static var http1Configuration: HTTP1Channel.Configuration {
        HTTP1Channel.Configuration(
            additionalChannelHandlers: [StalledClientHandler(timeout: stallTimeout)], idleTimeout: idleTimeout)
    }

    func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<Value> {
        do {
            try Self.enableKeepAlive(on: channel)
        } catch {
            logger.debug("cannot enable TCP keepalive", metadata: ["error": "\(error)"])
        }
        return channel.eventLoop.makeCompletedFuture {
            let pipeline = channel.pipeline.syncOperations
            let handshake = NIOTypedApplicationProtocolNegotiationHandler<Version> { result, channel in
                startProtocol(result, on: channel, logger)
            }
            let tls = NIOSSLServerHandler(context: certificate.current)
            let peer = PeerHandler(
                source: channel.remoteAddress?.ipAddress ?? "", tls: tls, connections: connections)
            let hello = ClientHelloHandler()
            if let traffic { try pipeline.addHandler(TrafficHandler(of: peer, observer: traffic)) }
            try pipeline.addHandlers([hello, CiphertextTrimHandler(), tls, PlaintextTrimHandler(), peer, handshake])
            let arrival = channel.eventLoop.makePromise(of: Void.self)
            hello.arrival = arrival
            let version = handshake.protocolNegotiationResult
            let handshakeTimeout = channel.eventLoop.scheduleTask(in: Self.stallTimeout) { channel.close(promise: nil) }
            version.whenComplete { _ in handshakeTimeout.cancel() }
            return Value(
                channel: channel, address: peer.peer.client.name,
                hello: NIOLoopBound(hello, eventLoop: channel.eventLoop),
                helloArrival: arrival.futureResult, version: version)
        }
    }

    private func startProtocol(
        _ result: ALPNResult, on channel: any Channel, _ logger: Logger
    ) -> EventLoopFuture<Version> {
        guard result == .negotiated("h2") else {
            return http1.setup(channel: channel, logger: logger).map(Version.http1)
        }
        return channel.eventLoop.makeCompletedFuture {
            .http2(
                try HTTP2Connection(
                    on: channel, bodyLimit: bodyLimit, requestBudget: requestBudget, responseBudget: responseBudget,
                    stallTimeout: Self.stallTimeout, idleTimeout: Self.idleTimeout))
        }
    }

    func handle(value: Value, logger: Logger) async {
        do {
            // Waiting for a future ignores cancellation, so a client that sends nothing would delay a shutdown.
            let version = try await withTaskCancellationHandler {
                try await negotiate(value)
            } onCancel: {
                value.channel.close(promise: nil)
            }
            switch version {
            case .http1(let connection): await http1.handle(value: connection, logger: logger)
            case .http2(let connection): await connection.run(responder)
            }
        } catch {
            logger.debug("connection closed before protocol negotiation", metadata: ["error": "\(error)"])
        }
    }

    /// Runs the handshake when it is the connection's turn. Throws if the connection is shed or closed.
    private func negotiate(_ value: Value) async throws -> Version {
        try await value.helloArrival.get()
        let isAdmitted = try await handshakes.admit(from: value.address) {
            try await value.channel.eventLoop.submit { value.hello.value.release() }.get()
        }
        if !isAdmitted { value.channel.close(promise: nil) }
        return try await value.version.get()
    }

    /// Enables TCP keepalive. A client that loses its network does not close its connection, and an idle watch would
    /// never notice.
    private static func enableKeepAlive(on channel: any Channel) throws {
        #if canImport(Glibc)
            let seconds = Int(stallTimeout.nanoseconds / 1_000_000_000)
            let options = channel.syncOptions
            try options?.setOption(.socketOption(.so_keepalive), value: 1)
            for (name, value) in [
                (TCP_KEEPIDLE, seconds / 2), (TCP_KEEPINTVL, seconds / 6), (TCP_KEEPCNT, 3),
                (TCP_USER_TIMEOUT, seconds * 1000),
            ] {
                try options?.setOption(.tcpOption(NIOBSDSocket.Option(rawValue: name)), value: value)
            }
        #endif
    }
}
