import APICore
public import Effects
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL
import NIOWebSocket

/// A client of WebSocket servers over TLS (RFC 6455), such as `pods/exec` of Kubernetes.
public enum WebSocketClient {
    private typealias Socket = NIOAsyncChannel<WebSocketFrame, WebSocketFrame>

    private static let messageLimit = 4 << 20
    private static let timeout = Duration.seconds(30)

    /// Opens a connection for as long as `body` runs. Each of its chunks is one binary message.
    ///
    /// - Parameters:
    ///   - server: An IP address that the server's certificate names, and a port.
    ///   - target: The path and the query, percent-encoded.
    /// - Throws: `serviceUnavailable` if the server does not switch to WebSocket.
    public static func connect<Value: Sendable>(
        to server: SocketEndpoint, target: String, subprotocol: String, identity: ClientIdentity,
        _ body: @escaping @Sendable (ByteConnection) async throws -> Value
    ) async throws -> Value {
        let headers = HTTPHeaders([("Host", "\(server)"), ("Sec-WebSocket-Protocol", subprotocol)])
        let head = HTTPRequestHead(version: .http1_1, method: .GET, uri: target, headers: headers)
        let socket = try await upgrade(server, head, NIOSSLContext(configuration: TLSHTTPClient.tls(identity)))
        return try await socket.executeThenClose { inbound, _ in
            let messages = BytePipe()
            let connection = ByteConnection(received: messages.stream) { bytes in
                (try? await send(.binary, ByteBuffer(bytes: bytes), over: socket.channel)) != nil
            }
            return try await firstResult(of: [
                { try await body(connection) },
                {
                    // A connection that breaks ends like one that is closed.
                    try? await receive(inbound, into: messages, over: socket.channel)
                    messages.close()
                    await Signal().wait()
                    throw CancellationError()
                },
            ])
        }
    }

    private static func upgrade(
        _ server: SocketEndpoint, _ head: HTTPRequestHead, _ tls: NIOSSLContext
    ) async throws -> Socket {
        let refusal = StatusError(.serviceUnavailable, "the server has refused the connection")
        let upgraded: EventLoopFuture<Socket> = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
            .connect(host: server.host, port: server.port) { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    try pipeline.addHandler(NIOSSLClientHandler(context: tls, serverHostname: nil))
                    let upgrader = NIOTypedWebSocketClientUpgrader<Socket>(maxFrameSize: messageLimit) { channel, _ in
                        channel.eventLoop.makeCompletedFuture { try wrap(channel) }
                    }
                    let upgrade = NIOTypedHTTPClientUpgradeConfiguration(
                        upgradeRequestHead: head, upgraders: [upgrader],
                        notUpgradingCompletionHandler: { $0.eventLoop.makeFailedFuture(refusal) })
                    var configuration = NIOUpgradableHTTPClientPipelineConfiguration(upgradeConfiguration: upgrade)
                    // A server that speaks first may send a message together with its response.
                    configuration.leftOverBytesStrategy = .forwardBytes
                    let result = try pipeline.configureUpgradableHTTPClientPipeline(configuration: configuration)
                    let limit = channel.eventLoop.scheduleTask(in: TimeAmount(timeout)) { channel.close(promise: nil) }
                    result.whenComplete { _ in limit.cancel() }
                    result.whenFailure { _ in channel.close(promise: nil) }
                    return result
                }
            }
        guard let socket = try? await upgraded.get() else { throw refusal }
        return socket
    }

    private static func wrap(_ channel: any Channel) throws -> Socket {
        // Wrapping a closed channel ends the process.
        guard channel.isActive else { throw ChannelError.ioOnClosedChannel }
        try channel.pipeline.syncOperations.addHandler(
            NIOWebSocketFrameAggregator(
                minNonFinalFragmentSize: 0, maxAccumulatedFrameCount: 4096, maxAccumulatedFrameSize: messageLimit))
        return try Socket(wrappingChannelSynchronously: channel)
    }

    private static func receive(
        _ frames: NIOAsyncChannelInboundStream<WebSocketFrame>, into messages: BytePipe, over channel: any Channel
    ) async throws {
        for try await frame in frames {
            switch frame.opcode {
            case .ping: try await send(.pong, frame.unmaskedData, over: channel)
            case .connectionClose: return
            case .binary where frame.data.readableBytes > 0:
                guard await messages.send(Array(frame.unmaskedData.readableBytesView)) else { return }
            default: continue
            }
        }
    }

    private static func send(_ opcode: WebSocketOpcode, _ data: ByteBuffer, over channel: any Channel) async throws {
        // Masks defend proxies that read the traffic, and none can read this.
        let frame = WebSocketFrame(fin: true, opcode: opcode, maskKey: [0, 0, 0, 0], data: data)
        try await channel.writeAndFlush(frame).get()
    }
}
