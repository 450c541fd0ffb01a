import HummingbirdCore
import Logging
import NIOCore
import NIOSSL
import NIOTLS

#if canImport(Glibc)
    import Glibc
#endif

/// The connections of the TLS port, with the timeouts that thousands of quiet watchers and vanishing clients require.
///
/// Hummingbird accepts them, and speaks HTTP/1.1 with clients that do not negotiate HTTP/2.
struct FrontChannel: ServerChildChannel {
    /// The protocol negotiated in the handshake.
    enum Version {
        case http1(HTTP1Channel.Value)
        case http2(HTTP2Connection)
    }

    struct Value: ServerChildChannelValue {
        let channel: any Channel
        let version: EventLoopFuture<Version>
    }

    /// How long a client may accept none of the data written to it, or not respond at all.
    private static let patience = TimeAmount.seconds(60)
    /// How long a connection without requests stays open.
    private static let idleTimeout = TimeAmount.seconds(120)

    private let certificate: ServingCertificate
    private let http1: HTTP1Channel
    private let responder: FrontResponder
    private let bodyLimit: Int
    private let budget: RequestBudget
    private let responses: RequestBudget
    private let connections: ClientConnections

    /// - Parameter http1: Answers HTTP/1.1 requests.
    init(
        certificate: ServingCertificate, responder: FrontResponder, bodyLimit: Int, budget: RequestBudget,
        responses: RequestBudget, connections: ClientConnections, http1: @escaping HTTPChannelHandler.Responder
    ) {
        self.certificate = certificate
        self.http1 = HTTP1Channel(responder: http1, configuration: Self.http1)
        self.responder = responder
        self.bodyLimit = bodyLimit
        self.budget = budget
        self.responses = responses
        self.connections = connections
    }

    static var http1: HTTP1Channel.Configuration {
        HTTP1Channel.Configuration(
            additionalChannelHandlers: [StalledClientHandler(patience: patience)], idleTimeout: idleTimeout)
    }

    func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<Value> {
        do {
            try Self.enableKeepAlive(on: channel)
        } catch {
            logger.debug("cannot limit how long a connection may be silent: \(error)")
        }
        return channel.eventLoop.makeCompletedFuture {
            let pipeline = channel.pipeline.syncOperations
            let handshake = NIOTypedApplicationProtocolNegotiationHandler<Version> { agreed, channel in
                begin(agreed, on: channel, logger)
            }
            let tls = NIOSSLServerHandler(context: certificate.present)
            let peer = PeerHandler(
                source: channel.remoteAddress?.ipAddress ?? "", tls: tls, connections: connections)
            try pipeline.addHandlers([tls, peer, handshake])
            let version = handshake.protocolNegotiationResult
            let end = channel.eventLoop.scheduleTask(in: Self.patience) { channel.close(promise: nil) }
            version.whenComplete { _ in end.cancel() }
            return Value(channel: channel, version: version)
        }
    }

    private func begin(_ agreed: ALPNResult, on channel: any Channel, _ logger: Logger) -> EventLoopFuture<Version> {
        guard agreed == .negotiated("h2") else {
            return http1.setup(channel: channel, logger: logger).map(Version.http1)
        }
        return channel.eventLoop.makeCompletedFuture {
            .http2(
                try HTTP2Connection(
                    on: channel, bodyLimit: bodyLimit, budget: budget, responses: responses, patience: Self.patience,
                    idleTimeout: Self.idleTimeout))
        }
    }

    func handle(value: Value, logger: Logger) async {
        do {
            // Waiting for a future ignores cancellation, so a client that stays silent would delay a shutdown.
            let version = try await withTaskCancellationHandler {
                try await value.version.get()
            } onCancel: {
                value.channel.close(promise: nil)
            }
            switch version {
            case .http1(let connection): await http1.handle(value: connection, logger: logger)
            case .http2(let connection): await connection.run(responder)
            }
        } catch {
            logger.debug("a connection was closed before a protocol was negotiated: \(error)")
        }
    }

    /// Makes the system close a connection whose peer no longer responds. An unplugged client does not close its
    /// connection, and a quiet watch would never notice.
    private static func enableKeepAlive(on channel: any Channel) throws {
        #if canImport(Glibc)
            let seconds = Int(patience.nanoseconds / 1_000_000_000)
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
