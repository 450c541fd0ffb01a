import NIOCore

/// Receives the bytes that a host's connection has carried since the last call, with the user in its certificate.
public typealias TrafficObserver = @Sendable (_ user: String, _ sent: Int, _ received: Int) -> Void

/// Counts the TCP payload of a connection, and reports it once the handshake has identified a host.
final class TrafficHandler: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer

    private let client: PeerHandler
    private let observer: TrafficObserver
    private var (sent, received) = (0, 0)
    /// Finding out parses the user's name, so it is done only once.
    private var isHost: Bool?

    init(of client: PeerHandler, observer: @escaping TrafficObserver) {
        self.client = client
        self.observer = observer
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        received += unwrapInboundIn(data).readableBytes
        context.fireChannelRead(data)
        report()
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        sent += unwrapOutboundIn(data).readableBytes
        context.write(data, promise: promise)
        report()
    }

    private func report() {
        if isHost == nil, client.peer.client.hasCertificate { isHost = client.peer.isHost }
        guard isHost == true else { return }
        observer(client.peer.client.name, sent, received)
        (sent, received) = (0, 0)
    }
}
