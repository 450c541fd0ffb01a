import APICore
public import Effects
public import NIOCore
import NIOPosix
import NIOSSL

/// Connections that leave HTTP/1.1 for another protocol (RFC 9110, section 7.8), which is relayed as plain bytes.
/// Kubernetes uses WebSocket or SPDY for `exec`, `attach` and `port-forward`.
public enum ProtocolUpgrade {
    private static let headLimit = 64 << 10

    /// Returns the bytes of a channel, which the handlers from `position` on no longer see. The channel is closed with
    /// the last reference to the connection. Call it on the channel's event loop.
    public static func takeOver(
        _ channel: any Channel, at position: ChannelPipeline.SynchronousOperations.Position
    ) throws -> ByteConnection {
        guard channel.isActive else { throw ChannelError.ioOnClosedChannel }
        let (chunks, continuation) = AsyncStream.makeStream(of: [UInt8].self)
        let handler = RawBytesHandler(continuation)
        try channel.pipeline.syncOperations.addHandler(handler, position: position)
        let owner = Owner(channel, NIOLoopBound(handler, eventLoop: channel.eventLoop))
        let received = AsyncThrowingStream<[UInt8], any Error> {
            let chunk = await chunks.first { _ in true }
            channel.eventLoop.execute { owner.handler.value.chunkWasTaken() }
            return chunk
        }
        return ByteConnection(received: received) { bytes in
            let written = channel.eventLoop.flatSubmit { owner.handler.value.send(bytes, on: channel.eventLoop) }
            return await withTaskCancellationHandler {
                (try? await written.get()) != nil
            } onCancel: {
                // Ends a write to a peer that does not read.
                channel.close(promise: nil)
            }
        }
    }

    /// Sends a request without a body over TLS. If the response has the status 101, its `body` has the first bytes of
    /// the new protocol, and the connection has the others.
    ///
    /// - Parameters:
    ///   - request: Its `url` has only the path and the query, percent-encoded.
    ///   - server: An IP address that the server's certificate names, and a port.
    /// - Throws: `serviceUnavailable` if the server does not respond with HTTP.
    public static func request(
        _ request: HTTPRequest, at server: SocketEndpoint, identity: ClientIdentity
    ) async throws -> (HTTPResponse, ByteConnection) {
        let tls = try NIOSSLContext(configuration: TLSHTTPClient.tls(identity))
        let channel = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(
                        NIOSSLClientHandler(context: tls, serverHostname: nil))
                }
            }
            .connect(host: server.host, port: server.port).get()
        let connection = try await channel.eventLoop.submit { try takeOver(channel, at: .last) }.get()
        let headers = [HTTPRequest.Header("Host", "\(server)"), HTTPRequest.Header("Content-Length", "0")]
        _ = try await connection.send(head("\(request.method) \(request.url) HTTP/1.1", headers + request.headers))
        var bytes: [UInt8] = []
        for try await chunk in connection.received {
            bytes += chunk
            if let response = response(in: bytes) { return (response, connection) }
            if bytes.count > headLimit { break }
        }
        throw StatusError(.serviceUnavailable, "the server has not responded to the upgrade")
    }

    /// Returns the head of a message, without the header fields that are not printable ASCII.
    public static func head(_ firstLine: String, _ headers: [HTTPRequest.Header]) -> [UInt8] {
        let lines = headers.map { "\($0.name): \($0.value)" }.filter { $0.utf8.allSatisfy { $0 >= 0x20 && $0 < 0x7F } }
        return Array(([firstLine] + lines + ["", ""]).joined(separator: "\r\n").utf8)
    }

    /// Returns `nil` until the head has arrived, and the body of a refusal that has a length.
    static func response(in bytes: [UInt8]) -> HTTPResponse? {
        guard let end = bytes.firstRange(of: Array("\r\n\r\n".utf8)) else { return nil }
        let lines = bytes[..<end.lowerBound].split { $0 == 0x0D || $0 == 0x0A }.map { String(repairing: $0) }
        let status = lines.first?.split(separator: " ").dropFirst().first.flatMap { Int($0) } ?? 0
        let headers = lines.dropFirst().map { line in
            HTTPRequest.Header(
                String(line.prefix { $0 != ":" }), String(line.drop { $0 != ":" }.dropFirst().drop { $0 == " " }))
        }
        var response = HTTPResponse(status: status, headers: headers, body: Array(bytes[end.upperBound...]))
        if status == 101 { return response }
        guard let length = response.header("content-length").flatMap({ Int($0) }) else {
            response.body = []
            return response
        }
        return response.body.count >= length ? response : nil
    }

    private final class Owner: Sendable {
        let handler: NIOLoopBound<RawBytesHandler>
        private let channel: any Channel

        init(_ channel: any Channel, _ handler: NIOLoopBound<RawBytesHandler>) {
            self.channel = channel
            self.handler = handler
        }

        deinit { channel.close(promise: nil) }
    }
}

/// Passes on what a channel receives, and reads more only when that has been taken.
private final class RawBytesHandler: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = NIOAny
    typealias OutboundOut = ByteBuffer

    private let chunks: AsyncStream<[UInt8]>.Continuation
    private var context: ChannelHandlerContext?
    private var waitingChunks = 0

    init(_ chunks: AsyncStream<[UInt8]>.Continuation) { self.chunks = chunks }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        context.read()
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        chunks.finish()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        waitingChunks += 1
        chunks.yield(Array(unwrapInboundIn(data).readableBytesView))
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

    func read(context: ChannelHandlerContext) { if waitingChunks <= 0 { context.read() } }

    func chunkWasTaken() {
        waitingChunks -= 1
        if waitingChunks == 0 { context?.read() }
    }

    func send(_ bytes: [UInt8], on loop: any EventLoop) -> EventLoopFuture<Void> {
        context?.writeAndFlush(wrapOutboundOut(ByteBuffer(bytes: bytes)))
            ?? loop.makeFailedFuture(ChannelError.ioOnClosedChannel)
    }
}
