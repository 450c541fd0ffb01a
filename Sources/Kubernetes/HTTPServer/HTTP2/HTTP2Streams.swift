import CorbelAPI
import NIOCore
import NIOHPACK
import NIOHTTP2

/// The streams of one HTTP/2 connection. Assembles whole requests, dispatches them, and sends their responses.
///
/// SwiftNIO implements the protocol. It would also create a channel with its own pipeline for each stream, which
/// costs more than most requests do (`docs/decisions/http2-streams.md`).
final class HTTP2Streams: ChannelInboundHandler {
    typealias InboundIn = HTTP2Frame
    typealias OutboundOut = HTTP2Frame

    struct Limits {
        /// The maximum length of a body.
        var body: Int
        /// The number of bytes of request bodies, complete or not, at which clients have to finish one body after the
        /// other. Above twice that number, bodies whose turn it is not are refused. Twice that number is also what
        /// one client may take up of the budget, so that a single connection is told to wait before any of its
        /// requests is refused.
        var arriving = 8 << 20
        /// The time within which a body must arrive, so that a client that sends next to nothing does not hold
        /// memory forever.
        var arrival = TimeAmount.minutes(10)
        /// The number of requests answered at a time. Waiting requests have no task yet, which saves most of their
        /// memory. Other servers do not even accept more requests at a time on a connection.
        var answers = 50
        /// The number of unsent response bytes at which no further request of the connection is answered: half of what
        /// one client may take up of the budget, so that a single connection waits before any response is refused.
        var unsent = 8 << 20
        /// How long a client may send nothing of a request that it has begun, or accept nothing of its response.
        var patience: TimeAmount
        /// How long a connection may stay open without ever receiving a request.
        var idleTimeout: TimeAmount
    }

    /// A request whose body has arrived, or is not read.
    struct Request {
        var stream: HTTP2StreamID
        var head: FrontRequest
        var body: Result<ByteBuffer, StatusError>
        /// The request's share of the budget, taken until the last reference to it is gone.
        var share: RequestBudget.Share?

        /// The number of bytes in the body; 0 if the body is not read.
        var bodyLength: Int {
            if case .success(let bytes) = body { bytes.readableBytes } else { 0 }
        }
    }

    private struct Stream {
        /// The parts of the request that have arrived, until it is dispatched.
        var head: HPACKHeaders?
        var share: RequestBudget.Share?
        var body = ByteBuffer()
        /// Why the body is not read.
        var refusal: StatusError?
        /// The time since which more of the request has been expected; `nil` once it is complete or refused.
        var receivingSince: NIODeadline?
        /// Whether the client has sent everything that it has to send.
        var isRequestComplete = false
        /// The time since which the client has been expected to continue its request or to accept data.
        var waitingSince: NIODeadline?
        /// The number of response bytes that the client has yet to accept.
        var unsent = 0
        var whenEnded: [@Sendable () -> Void] = []
    }

    /// How much a client may send on a stream before it needs a window update. HTTP/2's default is one byte less than
    /// the pieces in which users and hosts exchange data through the hub, so each would take two round trips.
    static let streamWindow = 64 << 10
    /// How much a client may send on all streams together before it needs a window update. Half of it has room for a
    /// piece on each of the sixteen connections that a host offers to users. It reserves no memory: data takes up the
    /// budget only when it arrives.
    private static let connectionWindow = 32 * streamWindow
    /// The window with which every connection begins. Settings do not change it (RFC 9113, section 6.9.2).
    private static let initialConnectionWindow = 65_535
    /// The length up to which the only unsent response of a connection needs no room, so that health checks always get
    /// through.
    private static let shortResponse = 4 << 10

    private let eventLoop: any EventLoop
    private let limits: Limits
    private let budget: RequestBudget
    private let responses: RequestBudget
    private let peer: Peer
    private let dispatch: (Request) -> Void
    private let end: () -> Void
    private var date = HTTPDate()
    private var streams: [HTTP2StreamID: Stream] = [:]
    /// The number of bytes in the bodies of requests that have not been dispatched yet.
    private var arriving = 0
    /// The windows of the streams that have to wait for others, and that of the connection.
    private var held: [HTTP2StreamID: Int] = [:]
    /// The requests that have arrived and wait for their turn. Some of their streams may have been closed meanwhile.
    private var queue = CircularBuffer<HTTP2StreamID>()
    /// The number of requests that are being answered, and the number of bytes in their bodies.
    private var answering = 0
    private var answeringBytes = 0
    /// The number of response bytes that the client has yet to accept.
    private var unsent = 0
    private var hasReceivedRequest = false
    private var sweep: RepeatedTask?
    private var context: ChannelHandlerContext?

    /// - Parameters:
    ///   - budget: The budget for the requests of all connections.
    ///   - responses: The budget for the responses of all connections.
    ///   - dispatch: Called with each request.
    ///   - end: Called when there will be no more requests.
    init(
        on eventLoop: any EventLoop, _ limits: Limits, budget: RequestBudget, responses: RequestBudget, peer: Peer,
        dispatch: @escaping (Request) -> Void, end: @escaping () -> Void
    ) {
        self.eventLoop = eventLoop
        self.limits = limits
        self.budget = budget
        self.responses = responses
        self.peer = peer
        self.dispatch = dispatch
        self.end = end
    }

    private var now: NIODeadline { eventLoop.now }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        let this = NIOLoopBound(self, eventLoop: eventLoop)
        let began = now
        let interval = TimeAmount.nanoseconds(max(1, limits.patience.nanoseconds / 4))
        sweep = eventLoop.scheduleRepeatedTask(initialDelay: interval, delay: interval) { _ in
            this.value.resetStalledStreams(since: began)
        }
        open(Self.initialConnectionWindow, of: .rootStream)
        flush()
    }

    func handlerRemoved(context: ChannelHandlerContext) { finish() }

    func channelInactive(context: ChannelHandlerContext) {
        finish()
        context.fireChannelInactive()
    }

    private func finish() {
        sweep?.cancel()
        sweep = nil
        context = nil
        let left = streams
        streams = [:]
        for body in left.values.flatMap(\.whenEnded) { body() }
        end()
    }

    // MARK: Requests

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let frame = unwrapInboundIn(data)
        switch frame.payload {
        case .headers(let headers): take(headers, of: frame.streamID)
        case .data(let data): take(data, of: frame.streamID)
        default: break
        }
    }

    private func take(_ headers: HTTP2Frame.FramePayload.Headers, of id: HTTP2StreamID) {
        // Trailer fields may follow the body. They are ignored.
        if streams[id] == nil {
            hasReceivedRequest = true
            let now = now
            let share = budget.share(for: peer.client)
            streams[id] = Stream(head: headers.headers, share: share, receivingSince: now, waitingSince: now)
            // A request that can be answered at once reserves nothing, so that health checks always get through.
            let isNext = headers.endStream && queue.isEmpty && canDispatch
            if !isNext, !share.take(headers.headers.size) {
                // The client may retry: nothing has been done.
                reset(id, .refusedStream)
                return
            }
        }
        if headers.endStream { completeRequest(id) }
    }

    private func take(_ data: HTTP2Frame.FramePayload.Data, of id: HTTP2StreamID) {
        if case .byteBuffer(let bytes) = data.data { take(bytes, of: id, isLast: data.endStream) }
        if data.endStream { completeRequest(id) }
    }

    private func take(_ bytes: ByteBuffer, of id: HTTP2StreamID, isLast: Bool) {
        guard var stream = streams[id], stream.receivingSince != nil else { return }
        guard stream.share?.take(bytes.readableBytes) ?? true else {
            refuseBody(of: id, because: .noRoomForBody)
            return
        }
        arriving += bytes.readableBytes
        streams[id] = nil
        stream.body.writeImmutableBuffer(bytes)
        stream.waitingSince = now
        streams[id] = stream
        if stream.body.readableBytes > limits.body {
            refuseBody(of: id, because: .tooLongBody(limit: limits.body))
        } else if !isLast, arriving > 2 * limits.arriving, mustWait(id) {
            // The client may retry: nothing has been done.
            reset(id, .refusedStream)
        }
    }

    private func completeRequest(_ id: HTTP2StreamID) {
        streams[id]?.isRequestComplete = true
        enqueueRequest(of: id)
    }

    /// Queues a request to be answered without its body. The client need not send the rest.
    private func refuseBody(of id: HTTP2StreamID, because error: StatusError) {
        arriving -= streams[id]?.body.readableBytes ?? 0
        streams[id]?.body = ByteBuffer()
        streams[id]?.refusal = error
        enqueueRequest(of: id)
    }

    /// Queues a request once nothing more of it is expected. Later calls for the same request have no effect.
    private func enqueueRequest(of id: HTTP2StreamID) {
        guard var stream = streams[id], stream.receivingSince != nil else { return }
        stream.receivingSince = nil
        stream.waitingSince = nil
        streams[id] = stream
        queue.append(id)
        dispatchQueued()
    }

    /// Whether the client accepts its responses and few enough requests are being answered.
    private var canDispatch: Bool {
        answering < limits.answers && unsent < limits.unsent && context?.channel.isWritable ?? false
    }

    /// Dispatches queued requests for as long as the client accepts its responses.
    private func dispatchQueued() {
        let count = queue.count
        while !queue.isEmpty, canDispatch { dispatchRequest(of: queue.removeFirst()) }
        if queue.count < count { reopenWindows() }
    }

    private func dispatchRequest(of id: HTTP2StreamID) {
        guard var stream = streams[id], let head = stream.head else { return }
        let (body, share) = (stream.body, stream.share)
        stream.head = nil
        stream.share = nil
        stream.body = ByteBuffer()
        streams[id] = stream
        arriving -= body.readableBytes
        if stream.refusal == nil { answeringBytes += body.readableBytes }
        answering += 1
        let request = FrontRequest(
            method: head.first(name: ":method") ?? "", target: head.first(name: ":path") ?? "/", fields: head,
            source: peer.source, certificate: peer.certificate)
        dispatch(
            Request(
                stream: id, head: request, body: stream.refusal.map { .failure($0) } ?? .success(body), share: share))
    }

    /// Opens the windows that no longer need to be held back.
    private func reopenWindows() {
        let free = held.filter { !mustWait($0.key) }
        if free.isEmpty { return }
        for (id, window) in free {
            held[id] = nil
            open(window, of: id)
        }
        flush()
    }

    /// Whether a body has to wait because too much data has arrived already. The oldest one continues once nothing is
    /// being answered, which guarantees progress. The whole connection waits only while complete requests are queued,
    /// since dispatching those is enough to free it.
    private func mustWait(_ id: HTTP2StreamID) -> Bool {
        if id == .rootStream { return arriving >= limits.arriving && !queue.isEmpty }
        guard arriving + answeringBytes >= limits.arriving, streams[id]?.head != nil else { return false }
        return answeringBytes > 0 || streams.contains { $0.key < id && $0.value.head != nil }
    }

    // MARK: Other events of the connection

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        switch event {
        case let event as StreamClosedEvent: close(event.streamID)
        case let event as NIOHTTP2WindowUpdatedEvent: take(event)
        case ChannelEvent.inputClosed: context.close(promise: nil)
        default: break
        }
        context.fireUserInboundEventTriggered(event)
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        dispatchQueued()
        context.fireChannelWritabilityChanged()
    }

    private func close(_ id: HTTP2StreamID) {
        guard let stream = streams.removeValue(forKey: id) else { return }
        held[id] = nil
        arriving -= stream.body.readableBytes
        unsent -= stream.unsent
        reopenWindows()
        dispatchQueued()
        for body in stream.whenEnded { body() }
    }

    private func take(_ event: NIOHTTP2WindowUpdatedEvent) {
        // The client has accepted data and wants more.
        if event.outboundWindowSize != nil, streams[event.streamID]?.waitingSince != nil {
            streams[event.streamID]?.waitingSince = now
        }
        guard let window = event.inboundWindowSize, window <= Self.fullWindow(of: event.streamID) / 2 else { return }
        if mustWait(event.streamID) {
            held[event.streamID] = window
        } else {
            open(window, of: event.streamID)
            flush()
        }
    }

    /// Sends a window update, so that the client continues.
    private func open(_ window: Int, of id: HTTP2StreamID) {
        send(.windowUpdate(windowSizeIncrement: Self.fullWindow(of: id) - window), on: id)
    }

    private static func fullWindow(of id: HTTP2StreamID) -> Int {
        id == .rootStream ? connectionWindow : streamWindow
    }

    /// A stream error concerns only its stream. Any other error ends the connection.
    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if error is NIOHTTP2Errors.StreamError { return }
        context.close(promise: nil)
    }

    private func resetStalledStreams(since began: NIODeadline) {
        if !hasReceivedRequest, now - began > limits.idleTimeout {
            context?.close(promise: nil)
            return
        }
        // A client that has been told to wait does not time out.
        let isHeld = held[.rootStream] != nil
        for (id, stream) in streams where stream.receivingSince != nil && (isHeld || held[id] != nil) {
            streams[id]?.waitingSince = now
        }
        let stalled = streams.filter { _, stream in
            stream.waitingSince.map { now - $0 > limits.patience } ?? false
                || stream.receivingSince.map { now - $0 > limits.arrival } ?? false
        }
        for id in stalled.keys { reset(id, .cancel) }
    }

    // MARK: Answers

    /// Records that the response to a request has been created, whether or not it was sent. Called once for each
    /// request that was dispatched.
    ///
    /// - Parameter length: The length of the request's body.
    func finishAnswer(toBodyOf length: Int) {
        answering -= 1
        answeringBytes -= length
        dispatchQueued()
        reopenWindows()
    }

    /// Sends everything written since the last flush.
    func flush() { context?.flush() }

    /// Sends a whole response. If there is no room for it, its stream is reset with the given reason.
    func respond(to id: HTTP2StreamID, _ head: HPACKHeaders, _ body: ByteBuffer, orReset reason: HTTP2ErrorCode) {
        var sent: EventLoopPromise<Void>?
        if unsent > 0 || body.readableBytes > Self.shortResponse {
            let share = responses.share(for: peer.client)
            guard share.takeResponse(body.readableBytes) else { return reset(id, reason) }
            let promise = eventLoop.makePromise(of: Void.self)
            promise.futureResult.whenComplete { _ in withExtendedLifetime(share) {} }
            sent = promise
        }
        begin(id, head, hasBody: true)
        write(body, of: id, isLast: true, sent)
    }

    /// Begins a response. A response without a body is then complete.
    func begin(_ id: HTTP2StreamID, _ head: HPACKHeaders, hasBody: Bool) {
        guard streams[id] != nil else { return }
        var head = head
        head.add(name: "date", value: date.text)
        head.add(name: "server", value: "corbel")
        send(.headers(.init(headers: head, endStream: !hasBody)), on: id)
    }

    /// Writes a piece of a body, and fulfils the promise once the client has room for it.
    func write(_ body: ByteBuffer, of id: HTTP2StreamID, isLast: Bool, _ promise: EventLoopPromise<Void>? = nil) {
        guard var stream = streams[id] else {
            promise?.fail(ChannelError.ioOnClosedChannel)
            return
        }
        stream.waitingSince = stream.waitingSince ?? now
        let length = body.readableBytes
        stream.unsent += length
        streams[id] = stream
        unsent += length
        var promise = promise
        // The last piece of a response to a complete request closes the stream, and `close` updates the counts.
        if !isLast || !stream.isRequestComplete {
            let sent = promise ?? eventLoop.makePromise()
            promise = sent
            sent.futureResult.assumeIsolated().whenSuccess { self.hasSent(length, to: id, isLast) }
        }
        send(.data(.init(data: .byteBuffer(body), endStream: isLast)), on: id, promise)
    }

    private func hasSent(_ length: Int, to id: HTTP2StreamID, _ isLast: Bool) {
        guard var stream = streams[id] else { return }
        stream.unsent -= length
        stream.waitingSince = stream.unsent > 0 ? now : nil
        streams[id] = stream
        unsent -= length
        dispatchQueued()
        // The client has its response, and need not send the rest (RFC 9113, section 8.1).
        if isLast, !stream.isRequestComplete { reset(id, .noError) }
    }

    /// Ends a stream before it is complete.
    func reset(_ id: HTTP2StreamID, _ reason: HTTP2ErrorCode) {
        guard streams[id] != nil else { return }
        send(.rstStream(reason), on: id)
        flush()
    }

    /// Calls `body` when the stream has ended, whichever side ended it.
    func whenEnded(_ id: HTTP2StreamID, _ body: @escaping @Sendable () -> Void) {
        if streams[id] == nil { body() } else { streams[id]?.whenEnded.append(body) }
    }

    private func send(
        _ payload: HTTP2Frame.FramePayload, on id: HTTP2StreamID, _ promise: EventLoopPromise<Void>? = nil
    ) {
        guard let context else {
            promise?.fail(ChannelError.ioOnClosedChannel)
            return
        }
        context.write(wrapOutboundOut(HTTP2Frame(streamID: id, payload: payload)), promise: promise)
    }
}

extension HPACKHeaders {
    /// The size as it counts towards the limit that an HTTP/2 peer sets for header lists (RFC 9113, section 6.5.2).
    var size: Int { reduce(0) { $0 + $1.name.utf8.count + $1.value.utf8.count + 32 } }
}
