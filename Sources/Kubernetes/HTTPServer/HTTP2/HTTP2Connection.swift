import APIServer
import CorbelAPI
import EffectsLinux
import NIOCore
import NIOHPACK
import NIOHTTP2
import Synchronization

/// An HTTP/2 connection, on which each request has its own task.
///
/// A task keeps the stack that it once needed until it ends, and a watch runs for hours. A body that is generated
/// while it is sent therefore has a separate task, which no longer holds the request.
final class HTTP2Connection: Sendable {
    /// What gets a task of its own.
    private enum Job {
        case request(HTTP2Streams.Request)
        /// A response whose body is generated while it is sent.
        case body(APIResponse, HTTP2StreamID)
    }

    /// The maximum number of concurrent streams on one connection. Programs with an informer for each of thousands of
    /// objects share one connection.
    private static let streamLimit = 10_000

    private let channel: any Channel
    /// Keeps the requests of hosts from delaying those of users; `nil` for a user's connection.
    private let lane: WorkLane?
    private let streams: NIOLoopBound<HTTP2Streams>
    private let jobs: AsyncStream<Job>
    private let jobQueue: AsyncStream<Job>.Continuation
    /// Operations on the streams that the event loop has yet to run.
    private let pendingOperations = Mutex<[@Sendable (HTTP2Streams) -> Void]>([])

    /// Starts HTTP/2 on a channel whose handshake is complete. Must be called on the channel's event loop.
    ///
    /// - Parameters:
    ///   - requestBudget: The budget for the requests of all connections.
    ///   - responseBudget: The budget for the responses of all connections.
    ///   - idleTimeout: How long the connection stays open without requests.
    init(
        on channel: any Channel, bodyLimit: Int, requestBudget: MemoryBudget, responseBudget: MemoryBudget,
        stallTimeout: TimeAmount,
        idleTimeout: TimeAmount
    ) throws {
        let (jobs, jobQueue) = AsyncStream.makeStream(of: Job.self)
        let pipeline = channel.pipeline.syncOperations
        let peer = try pipeline.handler(type: PeerHandler.self).peer
        let streams = HTTP2Streams(
            on: channel.eventLoop,
            HTTP2Streams.Limits(body: bodyLimit, stallTimeout: stallTimeout, idleTimeout: idleTimeout),
            requestBudget: requestBudget, responseBudget: responseBudget, peer: peer,
            dispatch: { jobQueue.yield(.request($0)) }, onFinish: { jobQueue.finish() })
        try pipeline.addHandlers([
            Self.protocolHandler(forHost: peer.isHost),
            NIOHTTP2ServerConnectionManagementHandler(
                eventLoop: channel.eventLoop,
                configuration: .init(
                    maxIdleTime: idleTimeout, maxAge: nil, maxGraceTime: stallTimeout, keepalive: nil)),
            streams,
        ])
        self.channel = channel
        lane = peer.isHost ? .hosts : nil
        self.streams = NIOLoopBound(streams, eventLoop: channel.eventLoop)
        self.jobs = jobs
        self.jobQueue = jobQueue
    }

    /// Returns the handler that turns the bytes of one connection into frames.
    static func protocolHandler(forHost isHost: Bool = false) -> NIOHTTP2Handler {
        var connection = NIOHTTP2Handler.ConnectionConfiguration()
        connection.initialSettings += [
            HTTP2Setting(parameter: .maxConcurrentStreams, value: streamLimit),
            HTTP2Setting(parameter: .initialWindowSize, value: HTTP2Streams.streamWindow),
        ]
        // A program that ends all its watches at once is not an attacker.
        var stream = NIOHTTP2Handler.StreamConfiguration()
        stream.streamResetFrameRateLimit.maximumCount = streamLimit
        if isHost {
            // SwiftNIO allocates eight bytes in advance for each frame of a limit. Hosts are many and have few
            // streams, so they get about the same rates in shorter windows.
            stream.streamResetFrameRateLimit.maximumCount = 256
            stream.streamResetFrameRateLimit.windowLength = .seconds(1)
            connection.controlFrameRateLimit.maximumCount = 32
            connection.controlFrameRateLimit.windowLength = .seconds(4)
        }
        return NIOHTTP2Handler(mode: .server, connectionConfiguration: connection, streamConfiguration: stream)
    }

    /// Handles requests until the connection ends, or the task is cancelled.
    func run(_ responder: AuthenticatingResponder) async {
        await withTaskCancellationHandler {
            await withTaskExecutorPreference(lane) { await handleRequests(responder) }
        } onCancel: {
            // A write that waits for a slow client ends with the connection, not on cancellation.
            channel.eventLoop.scheduleTask(in: TimeAmount(HTTPServer.shutdownGracePeriod)) { [channel] in
                channel.close(promise: nil)
            }
        }
    }

    private func handleRequests(_ responder: AuthenticatingResponder) async {
        await withDiscardingTaskGroup { group in
            for await job in jobs {
                switch job {
                case .request(let request):
                    group.addTask { [self] in
                        let length = request.bodyLength
                        await handle(request, responder)
                        onLoop { $0.finishRequest(bodyLength: length) }
                    }
                case .body(let response, let stream):
                    group.addTask { [self] in await sendBody(of: response, on: stream) }
                }
            }
        }
        channel.close(promise: nil)
    }

    private func handle(_ request: HTTP2Streams.Request, _ responder: AuthenticatingResponder) async {
        let stream = request.stream
        do {
            let response = try await responder.respond(
                to: request.head, streamedBody: request.isStreamed ? streamedBody(of: stream) : nil,
                readBody: { Array(try request.body.get().readableBytesView) })
            let head = HPACKHeaders(ResponseHead(response))
            if request.head.method == "HEAD" {
                onLoop { $0.writeHead(stream, head, hasBody: false) }
            } else if case .document(let document) = response {
                let body = ByteBuffer(bytes: document.body)
                // `REFUSED_STREAM` tells the client that it may retry, which is only true of a read.
                let errorCode: HTTP2ErrorCode = request.head.method == "GET" ? .refusedStream : .enhanceYourCalm
                onLoop { $0.respond(to: stream, head, body, orReset: errorCode) }
            } else {
                onLoop { $0.writeHead(stream, head, hasBody: true) }
                // If the connection has ended, the body's producer still has to learn that.
                if case .terminated = jobQueue.yield(.body(response, stream)) {
                    await sendBody(of: response, on: stream)
                }
            }
        } catch {
            onLoop { $0.reset(stream, .internalError) }
        }
    }

    private func streamedBody(of stream: HTTP2StreamID) -> APIRequest.StreamedBody {
        { [self] in
            let chunk: [UInt8] = try await withCheckedThrowingContinuation { continuation in
                onLoop { streams in streams.readBody(of: stream) { continuation.resume(with: $0) } }
            }
            return chunk.isEmpty ? nil : chunk
        }
    }

    private func sendBody(of response: APIResponse, on stream: HTTP2StreamID) async {
        do {
            try await response.sendBody(to: Body(of: stream, on: self))
            onLoop { $0.write(ByteBuffer(), of: stream, isLast: true) }
        } catch {
            // Reset the stream, so that the client does not mistake the response for a complete one.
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
            let operations = pendingOperations.withLock { pendingOperations in
                defer { pendingOperations = [] }
                return pendingOperations
            }
            for operation in operations { operation(streams.value) }
            streams.value.flush()
        }
    }

    /// The body of a response that is generated while it is sent.
    private final class Body: ResponseChunkWriter {
        private final class Backlog: Sendable {
            let bytes = Atomic(0)
        }

        /// The number of unsent bytes above which the next write waits for the client.
        private static let backlogLimit = 8 << 10

        private let connection: HTTP2Connection
        private let stream: HTTP2StreamID
        private let backlog = Backlog()
        private var last: EventLoopFuture<Void>?

        init(of stream: HTTP2StreamID, on connection: HTTP2Connection) {
            self.stream = stream
            self.connection = connection
        }

        func write(_ chunk: ByteBuffer) async throws {
            if let last, backlog.bytes.load(ordering: .relaxed) > Self.backlogLimit { try await last.get() }
            let length = chunk.readableBytes
            backlog.bytes.add(length, ordering: .relaxed)
            let sent = connection.channel.eventLoop.makePromise(of: Void.self)
            sent.futureResult.whenComplete { [backlog] _ in backlog.bytes.subtract(length, ordering: .relaxed) }
            connection.onLoop { [stream] in $0.write(chunk, of: stream, isLast: false, sent) }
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
        if head.hasContent { add(name: "server", value: HTTPServer.name) }
    }
}
