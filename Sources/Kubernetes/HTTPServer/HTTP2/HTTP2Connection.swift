import APIServer
import CorbelAPI
import NIOCore
import NIOHPACK
import NIOHTTP2
import Synchronization

/// An HTTP/2 connection, on which each request has its own task.
///
/// A task keeps the stack that it once needed until it ends, and a watch runs for hours. A body that is generated
/// while it is sent therefore has a separate task, which no longer holds the request.
final class HTTP2Connection: Sendable {
    /// A response whose body is generated while it is sent.
    private struct Stream {
        var answer: APIResponse
        var id: HTTP2StreamID
    }

    /// The most requests and watches that one connection may have open. Programs with an informer for each of
    /// thousands of objects share one connection.
    private static let streamLimit = 10_000

    private let channel: any Channel
    private let streams: NIOLoopBound<HTTP2Streams>
    private let requests: AsyncStream<HTTP2Streams.Request>
    private let bodies: AsyncStream<Stream>
    private let bodyQueue: AsyncStream<Stream>.Continuation
    /// Operations on the streams that the event loop has yet to run.
    private let pendingOperations = Mutex<[@Sendable (HTTP2Streams) -> Void]>([])

    /// Starts HTTP/2 on a channel whose handshake is complete. Must be called on the channel's event loop.
    ///
    /// - Parameters:
    ///   - budget: The budget for the requests of all connections.
    ///   - responses: The budget for the responses of all connections.
    ///   - idleTimeout: How long the connection stays open without requests.
    init(
        on channel: any Channel, bodyLimit: Int, budget: RequestBudget, responses: RequestBudget, patience: TimeAmount,
        idleTimeout: TimeAmount
    ) throws {
        let (requests, requestQueue) = AsyncStream.makeStream(of: HTTP2Streams.Request.self)
        let (bodies, bodyQueue) = AsyncStream.makeStream(of: Stream.self)
        let pipeline = channel.pipeline.syncOperations
        let streams = HTTP2Streams(
            on: channel.eventLoop, HTTP2Streams.Limits(body: bodyLimit, patience: patience, idleTimeout: idleTimeout),
            budget: budget, responses: responses, peer: try pipeline.handler(type: PeerHandler.self).peer,
            dispatch: { requestQueue.yield($0) }, end: { requestQueue.finish() })
        try pipeline.addHandlers([
            Self.protocolHandler(),
            NIOHTTP2ServerConnectionManagementHandler(
                eventLoop: channel.eventLoop,
                configuration: .init(maxIdleTime: idleTimeout, maxAge: nil, maxGraceTime: patience, keepalive: nil)),
            streams,
        ])
        self.channel = channel
        self.streams = NIOLoopBound(streams, eventLoop: channel.eventLoop)
        self.requests = requests
        self.bodies = bodies
        self.bodyQueue = bodyQueue
    }

    /// Returns the handler that turns the bytes of one connection into frames.
    static func protocolHandler() -> NIOHTTP2Handler {
        var connection = NIOHTTP2Handler.ConnectionConfiguration()
        connection.initialSettings += [
            HTTP2Setting(parameter: .maxConcurrentStreams, value: streamLimit),
            HTTP2Setting(parameter: .initialWindowSize, value: HTTP2Streams.streamWindow),
        ]
        // A program that ends all its watches at once is not an attacker.
        var stream = NIOHTTP2Handler.StreamConfiguration()
        stream.streamResetFrameRateLimit.maximumCount = streamLimit
        return NIOHTTP2Handler(mode: .server, connectionConfiguration: connection, streamConfiguration: stream)
    }

    /// Answers requests until the connection ends, or the task is cancelled.
    func run(_ responder: FrontResponder) async {
        await withTaskCancellationHandler {
            await answerRequests(responder)
        } onCancel: {
            // A write that waits for a slow client ends with the connection, not on cancellation.
            channel.eventLoop.scheduleTask(in: TimeAmount(HTTPServer.shutdownGracePeriod)) { [channel] in
                channel.close(promise: nil)
            }
        }
    }

    private func answerRequests(_ responder: FrontResponder) async {
        async let sent: Void = sendBodies()
        await withDiscardingTaskGroup { group in
            for await request in requests {
                group.addTask { [self] in
                    let length = request.bodyLength
                    await answer(request, responder)
                    onLoop { $0.finishAnswer(toBodyOf: length) }
                }
            }
        }
        bodyQueue.finish()
        await sent
        channel.close(promise: nil)
    }

    private func sendBodies() async {
        await withDiscardingTaskGroup { group in
            for await stream in bodies {
                group.addTask { [self] in await sendBody(of: stream.answer, on: stream.id) }
            }
        }
    }

    private func answer(_ request: HTTP2Streams.Request, _ responder: FrontResponder) async {
        let stream = request.stream
        do {
            let answer = try await responder.answer(to: request.head) {
                Array(try request.body.get().readableBytesView)
            }
            let head = HPACKHeaders(ResponseHead(answer))
            if request.head.method == "HEAD" {
                onLoop { $0.begin(stream, head, hasBody: false) }
            } else if case .document(let document) = answer {
                let body = ByteBuffer(bytes: document.body)
                // A refused stream tells the client that it may retry, which is only true of a read.
                let refusal: HTTP2ErrorCode = request.head.method == "GET" ? .refusedStream : .enhanceYourCalm
                onLoop { $0.respond(to: stream, head, body, orReset: refusal) }
            } else {
                onLoop { $0.begin(stream, head, hasBody: true) }
                bodyQueue.yield(Stream(answer: answer, id: stream))
            }
        } catch {
            onLoop { $0.reset(stream, .internalError) }
        }
    }

    private func sendBody(of answer: APIResponse, on stream: HTTP2StreamID) async {
        do {
            try await answer.sendBody(to: Body(of: stream, on: self))
            onLoop { $0.write(ByteBuffer(), of: stream, isLast: true) }
        } catch {
            // Cut off the response, so that the client does not take it for complete.
            onLoop { $0.reset(stream, .internalError) }
        }
    }

    /// Runs an operation on the streams on the event loop, in the order of the calls. Operations that tasks add while
    /// the loop is busy are sent with one flush.
    private func onLoop(_ operation: @escaping @Sendable (HTTP2Streams) -> Void) {
        let isFirst = pendingOperations.withLock { pendingOperations in
            pendingOperations.append(operation)
            return pendingOperations.count == 1
        }
        guard isFirst else { return }
        channel.eventLoop.execute { [self] in
            let due = pendingOperations.withLock { pendingOperations in
                defer { pendingOperations = [] }
                return pendingOperations
            }
            for operation in due { operation(streams.value) }
            streams.value.flush()
        }
    }

    /// The body of a response that is generated while it is sent.
    private final class Body: ResponseChunkWriter {
        private final class Backlog: Sendable {
            let bytes = Atomic(0)
        }

        /// The number of unsent bytes above which the next write waits for the client.
        private static let lead = 8 << 10

        private let connection: HTTP2Connection
        private let stream: HTTP2StreamID
        private let backlog = Backlog()
        private var last: EventLoopFuture<Void>?

        init(of stream: HTTP2StreamID, on connection: HTTP2Connection) {
            self.stream = stream
            self.connection = connection
        }

        func write(_ piece: ByteBuffer) async throws {
            if let last, backlog.bytes.load(ordering: .relaxed) > Self.lead { try await last.get() }
            let length = piece.readableBytes
            backlog.bytes.add(length, ordering: .relaxed)
            let sent = connection.channel.eventLoop.makePromise(of: Void.self)
            sent.futureResult.whenComplete { [backlog] _ in backlog.bytes.subtract(length, ordering: .relaxed) }
            connection.onLoop { [stream] in $0.write(piece, of: stream, isLast: false, sent) }
            last = sent.futureResult
        }

        func whenDisconnected(_ body: @escaping @Sendable () -> Void) {
            connection.onLoop { [stream] in $0.whenEnded(stream, body) }
        }
    }
}

extension HPACKHeaders {
    fileprivate init(_ head: ResponseHead) {
        self.init([(":status", String(head.status))])
        for field in head.fields {
            // Index the fields that most responses share, so that they are sent once per connection.
            let isCommon = field.name == "content-type" || field.name == "cache-control"
            add(name: field.name, value: field.value, indexing: isCommon ? .indexable : .nonIndexable)
        }
        if let length = head.length { add(name: "content-length", value: String(length), indexing: .nonIndexable) }
    }
}
