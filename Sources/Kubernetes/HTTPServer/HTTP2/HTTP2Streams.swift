import APIServer
import CorbelAPI
import NIOCore
import NIOHPACK
import NIOHTTP2

/// The streams of one HTTP/2 connection. Assembles whole requests, dispatches them, and sends their responses.
///
/// SwiftNIO implements the protocol. It would also create a channel with its own pipeline for each stream, which
/// costs more than most requests do (`docs/decisions/fleet-index.md`).
final class HTTP2Streams: ChannelInboundHandler {
    typealias InboundIn = HTTP2Frame
    typealias OutboundOut = HTTP2Frame

    struct Limits {
        /// The maximum length of a body.
        var body: Int
        /// The number of buffered bytes of request bodies at which flow control admits only the oldest body. Above
        /// twice that number, the other streams are refused. Twice that number is also one client's limit in
        /// ``MemoryBudget``, so flow control slows a single connection down before any of its requests is rejected.
        var bufferedBytes = 8 << 20
        /// The time within which a body must arrive, so that a client that sends very slowly does not hold memory
        /// forever.
        var bodyTimeout = TimeAmount.minutes(10)
        /// The number of requests handled concurrently. Queued requests have no task yet, which saves most of their
        /// memory. Other servers do not even accept more requests at a time on a connection.
        var concurrentRequests = 50
        /// The number of unsent response bytes at which no further request is dispatched. It is half of one client's
        /// limit in ``MemoryBudget``, so a single connection waits before any of its responses is dropped.
        var unsentBytes = 8 << 20
        /// How long a client may stall while it sends a request or reads a response.
        var stallTimeout: TimeAmount
        /// How long a connection may stay open without ever receiving a request.
        var idleTimeout: TimeAmount
    }

    /// A request whose body has arrived, or is not read.
    struct Request {
        var stream: HTTP2StreamID
        var head: RequestHead
        var body: Result<ByteBuffer, StatusError>
        /// Reserves memory for the request for as long as this value exists.
        var reservation: MemoryBudget.Reservation?
        /// Whether the handler reads the body with ``HTTP2Streams/readBody(of:_:)``.
        var isStreamed = false

        /// The number of bytes in the body; 0 if the body is not read.
        var bodyLength: Int {
            if case .success(let bytes) = body { bytes.readableBytes } else { 0 }
        }
    }

    private struct Stream {
        /// The parts of the request that have arrived, until it is dispatched.
        var head: HPACKHeaders?
        var reservation: MemoryBudget.Reservation?
        var body = ByteBuffer()
        /// Why the body is not read.
        var bodyError: StatusError?
        /// When the request started to arrive; `nil` once it is complete or its body is rejected.
        var receivingSince: NIODeadline?
        /// Whether the client has sent everything that it has to send.
        var isRequestComplete = false
        /// When the client last made progress; `nil` while the server is not waiting for the client.
        var waitingSince: NIODeadline?
        /// The number of response bytes that the client has yet to accept.
        var unsent = 0
        var whenEnded: [@Sendable () -> Void] = []
        /// Takes the place of `body` in a request to the registry.
        var streamedBody: HTTP2StreamedBody?

        var canStall: Bool { waitingSince != nil || receivingSince != nil || unsent > 0 }

        func end() {
            streamedBody?.reader?(.failure(.bodyInterrupted))
            for body in whenEnded { body() }
        }
    }

    /// How much a client may send on a stream before it needs a window update. HTTP/2's default is one byte less than
    /// the chunks in which users and hosts exchange data through the hub, so each would take two round trips.
    static let streamWindow = 64 << 10
    /// How much a client may send on all streams together before it needs a window update. Half of it fits a chunk on
    /// each of the sixteen connections that a host offers to users. It reserves no memory: data counts towards the
    /// budget only when it arrives.
    private static let connectionWindow = 32 * streamWindow
    /// The window with which every connection starts. Settings do not change it (RFC 9113, section 6.9.2).
    private static let initialConnectionWindow = 65_535
    /// A response up to this length needs no reservation if the connection has no other unsent data, so that health
    /// checks always get through.
    private static let shortResponse = 4 << 10

    private let eventLoop: any EventLoop
    private let limits: Limits
    private let requestBudget: MemoryBudget
    private let responseBudget: MemoryBudget
    private let peer: Peer
    private let dispatch: (Request) -> Void
    private let onFinish: () -> Void
    private var date = HTTPDate()
    private var streams: [HTTP2StreamID: Stream] = [:]
    /// The number of bytes in the bodies of requests that have not been dispatched yet.
    private var bufferedBytes = 0
    /// The current windows of the streams whose window updates are deferred. `.rootStream` stands for the connection.
    private var deferredWindows: [HTTP2StreamID: Int] = [:]
    /// The complete requests that wait to be dispatched. Some of their streams may have been closed meanwhile.
    private var queue = CircularBuffer<HTTP2StreamID>()
    /// The number of requests that are being handled, and the number of bytes in their bodies.
    private var activeRequests = 0
    private var activeBodyBytes = 0
    /// The number of response bytes that the client has yet to accept.
    private var unsent = 0
    /// When the connection was opened; `nil` once it has had a request.
    private var unusedSince: NIODeadline?
    private var sweep: Scheduled<Void>?
    private var context: ChannelHandlerContext?

    /// - Parameters:
    ///   - requestBudget: The budget for the requests of all connections.
    ///   - responseBudget: The budget for the responses of all connections.
    ///   - dispatch: Called with each request.
    ///   - onFinish: Called when there will be no more requests.
    init(
        on eventLoop: any EventLoop, _ limits: Limits, requestBudget: MemoryBudget, responseBudget: MemoryBudget,
        peer: Peer,
        dispatch: @escaping (Request) -> Void, onFinish: @escaping () -> Void
    ) {
        self.eventLoop = eventLoop
        self.limits = limits
        self.requestBudget = requestBudget
        self.responseBudget = responseBudget
        self.peer = peer
        self.dispatch = dispatch
        self.onFinish = onFinish
    }

    private var now: NIODeadline { eventLoop.now }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        unusedSince = now
        scheduleSweep()
        sendWindowUpdate(from: Self.initialConnectionWindow, on: .rootStream)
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
        let remaining = streams
        streams = [:]
        for stream in remaining.values { stream.end() }
        onFinish()
    }

    // MARK: Requests

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let frame = unwrapInboundIn(data)
        switch frame.payload {
        case .headers(let headers): receive(headers, of: frame.streamID)
        case .data(let data): receive(data, of: frame.streamID)
        default: break
        }
    }

    private func receive(_ headers: HTTP2Frame.FramePayload.Headers, of id: HTTP2StreamID) {
        // Trailer fields may follow the body. They are ignored.
        if streams[id] == nil {
            unusedSince = nil
            if !headers.endStream { scheduleSweep() }
            let now = now
            let reservation = requestBudget.reservation(for: peer.client)
            streams[id] = Stream(
                head: headers.headers, reservation: reservation, receivingSince: now, waitingSince: now)
            // A request that can be dispatched at once reserves nothing, so that health checks always get through.
            let isNext = headers.endStream && queue.isEmpty && canDispatch
            if !isNext, !reservation.reserve(headers.headers.size) {
                // The client may retry: nothing has been done.
                reset(id, .refusedStream)
                return
            }
            if !headers.endStream, RequestHead.isStreamed(headers.headers.first(name: ":path") ?? "", headers.headers) {
                startStreamedBody(of: id)
            }
        }
        if headers.endStream { completeRequest(id) }
    }

    private func receive(_ data: HTTP2Frame.FramePayload.Data, of id: HTTP2StreamID) {
        guard case .byteBuffer(let bytes) = data.data else { return }
        if streams[id]?.streamedBody == nil {
            receive(bytes, of: id, isLast: data.endStream)
        } else {
            streams[id]?.streamedBody?.append(bytes, padding: data.paddingBytes.map { $0 + 1 } ?? 0)
            if !data.endStream { serveReader(of: id) }
        }
        if data.endStream { completeRequest(id) }
    }

    private func receive(_ bytes: ByteBuffer, of id: HTTP2StreamID, isLast: Bool) {
        guard var stream = streams[id], stream.receivingSince != nil else { return }
        guard stream.reservation?.reserve(bytes.readableBytes) ?? true else {
            rejectBody(of: id, because: .requestBudgetExhausted)
            return
        }
        bufferedBytes += bytes.readableBytes
        streams[id] = nil
        stream.body.writeImmutableBuffer(bytes)
        stream.waitingSince = now
        streams[id] = stream
        if stream.body.readableBytes > limits.body {
            rejectBody(of: id, because: .bodyTooLarge(limit: limits.body))
        } else if !isLast, bufferedBytes > 2 * limits.bufferedBytes, mustWait(id) {
            // The client may retry: nothing has been done.
            reset(id, .refusedStream)
        }
    }

    private func completeRequest(_ id: HTTP2StreamID) {
        streams[id]?.isRequestComplete = true
        serveReader(of: id)
        enqueueRequest(of: id)
    }

    /// Queues a request to be handled without its body. The client need not send the rest.
    private func rejectBody(of id: HTTP2StreamID, because error: StatusError) {
        bufferedBytes -= streams[id]?.body.readableBytes ?? 0
        streams[id]?.body = ByteBuffer()
        streams[id]?.bodyError = error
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

    /// Whether the client accepts its responses and few enough requests are being handled.
    private var canDispatch: Bool {
        activeRequests < limits.concurrentRequests && unsent < limits.unsentBytes
            && context?.channel.isWritable ?? false
    }

    /// Dispatches queued requests for as long as the client accepts its responses.
    private func dispatchQueued() {
        let count = queue.count
        while !queue.isEmpty, canDispatch { dispatchRequest(of: queue.removeFirst()) }
        if queue.count < count { reopenWindows() }
    }

    private func dispatchRequest(of id: HTTP2StreamID) {
        guard var stream = streams[id], let head = stream.head else { return }
        let (body, reservation) = (stream.body, stream.reservation)
        stream.head = nil
        stream.reservation = nil
        stream.body = ByteBuffer()
        streams[id] = stream
        bufferedBytes -= body.readableBytes
        if stream.bodyError == nil { activeBodyBytes += body.readableBytes }
        activeRequests += 1
        let request = RequestHead(
            method: head.first(name: ":method") ?? "", target: head.first(name: ":path") ?? "/", fields: head,
            source: peer.source, certificate: peer.certificate)
        dispatch(
            Request(
                stream: id, head: request, body: stream.bodyError.map { .failure($0) } ?? .success(body),
                reservation: reservation, isStreamed: stream.streamedBody != nil))
    }

    /// Sends the deferred window updates that no longer have to wait.
    private func reopenWindows() {
        let ready = deferredWindows.filter { !mustWait($0.key) }
        if ready.isEmpty { return }
        for (id, window) in ready {
            deferredWindows[id] = nil
            sendWindowUpdate(from: window, on: id)
        }
        flush()
    }

    /// Whether a body has to wait because too much data has arrived already. The oldest body continues once no other
    /// body is being handled, which guarantees progress. The whole connection waits only while complete requests are
    /// queued, since dispatching those is enough to free it.
    private func mustWait(_ id: HTTP2StreamID) -> Bool {
        if id == .rootStream { return bufferedBytes >= limits.bufferedBytes && !queue.isEmpty }
        guard bufferedBytes + activeBodyBytes >= limits.bufferedBytes, streams[id]?.head != nil else { return false }
        return activeBodyBytes > 0 || streams.contains { $0.key < id && $0.value.head != nil }
    }

    // MARK: Streamed bodies

    /// Queues a request at once. Its client waits after the initial window until the handler reads.
    private func startStreamedBody(of id: HTTP2StreamID) {
        let reservation = requestBudget.reservation(for: peer.client)
        guard reservation.reserve(Self.streamWindow) else {
            streams[id]?.receivingSince = nil
            return reset(id, .refusedStream)
        }
        streams[id]?.streamedBody = HTTP2StreamedBody(reservation: reservation)
        enqueueRequest(of: id)
    }

    /// Calls `reader` once, when the next chunk of a streamed body has arrived or the stream has ended.
    func readBody(of id: HTTP2StreamID, _ reader: @escaping HTTP2StreamedBody.Reader) {
        guard streams[id]?.streamedBody != nil else { return reader(.failure(.bodyInterrupted)) }
        streams[id]?.streamedBody?.reader = reader
        serveReader(of: id)
    }

    /// Passes a chunk to a waiting reader, and lets the client send as much again.
    private func serveReader(of id: HTTP2StreamID) {
        guard streams[id]?.streamedBody?.reader != nil, let isComplete = streams[id]?.isRequestComplete else { return }
        streams[id]?.streamedBody?.deliver(isComplete: isComplete)
        // The client only has to make progress while the handler waits for it.
        let waitingSince = streams[id]?.streamedBody?.reader == nil ? nil : now
        streams[id]?.waitingSince = waitingSince
        scheduleSweep()
        guard !isComplete, let credit = streams[id]?.streamedBody?.credit, credit > 0 else { return }
        streams[id]?.streamedBody?.credit = 0
        send(.windowUpdate(windowSizeIncrement: credit), on: id)
        flush()
    }

    // MARK: Other events of the connection

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        switch event {
        case let event as StreamClosedEvent: close(event.streamID)
        case let event as NIOHTTP2WindowUpdatedEvent: windowUpdated(event)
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
        deferredWindows[id] = nil
        bufferedBytes -= stream.body.readableBytes
        unsent -= stream.unsent
        reopenWindows()
        dispatchQueued()
        stream.end()
    }

    private func windowUpdated(_ event: NIOHTTP2WindowUpdatedEvent) {
        // The client has accepted data and wants more.
        if event.outboundWindowSize != nil, streams[event.streamID]?.waitingSince != nil {
            streams[event.streamID]?.waitingSince = now
        }
        guard let window = event.inboundWindowSize, window <= Self.fullWindow(of: event.streamID) / 2,
            streams[event.streamID]?.streamedBody == nil
        else { return }
        if mustWait(event.streamID) {
            deferredWindows[event.streamID] = window
        } else {
            sendWindowUpdate(from: window, on: event.streamID)
            flush()
        }
    }

    /// Sends a window update, so that the client continues.
    private func sendWindowUpdate(from window: Int, on id: HTTP2StreamID) {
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

    /// Checks the timeouts periodically, for as long as the server waits for the client. An idle watch needs no timer.
    private func scheduleSweep() {
        guard sweep == nil, context != nil else { return }
        // On whole seconds, the sweeps of many connections wake the event loop only once.
        let second: UInt64 = 1_000_000_000
        let due = now + TimeAmount.nanoseconds(max(1, limits.stallTimeout.nanoseconds / 4))
        let seconds: UInt64 = (due.uptimeNanoseconds + second - 1) / second
        let this = NIOLoopBound(self, eventLoop: eventLoop)
        sweep = eventLoop.scheduleTask(deadline: .uptimeNanoseconds(seconds * second)) { this.value.runSweep() }
    }

    private func runSweep() {
        sweep = nil
        resetStalledStreams()
        if unusedSince != nil || streams.values.contains(where: \.canStall) { scheduleSweep() }
    }

    private func resetStalledStreams() {
        if let unusedSince, now - unusedSince > limits.idleTimeout {
            context?.close(promise: nil)
            return
        }
        // A client that waits for a window update does not time out.
        let isConnectionDeferred = deferredWindows[.rootStream] != nil
        for (id, stream) in streams
        where stream.receivingSince != nil && (isConnectionDeferred || deferredWindows[id] != nil) {
            streams[id]?.waitingSince = now
        }
        let stalled = streams.filter { _, stream in
            stream.waitingSince.map { now - $0 > limits.stallTimeout } ?? false
                || stream.receivingSince.map { now - $0 > limits.bodyTimeout } ?? false
        }
        for id in stalled.keys { reset(id, .cancel) }
    }

    // MARK: Responses

    /// Records that the response to a request has been created, whether or not it was sent. Called once for each
    /// request that was dispatched.
    ///
    /// - Parameter length: The length of the request's body.
    func finishRequest(bodyLength length: Int) {
        activeRequests -= 1
        activeBodyBytes -= length
        dispatchQueued()
        reopenWindows()
    }

    /// Sends everything written since the last flush.
    func flush() { context?.flush() }

    /// Sends a whole response. If it exceeds the budget, its stream is reset with `reason`.
    func respond(to id: HTTP2StreamID, _ head: HPACKHeaders, _ body: ByteBuffer, orReset reason: HTTP2ErrorCode) {
        if body.readableBytes == 0, streams[id]?.isRequestComplete == true {
            return writeHead(id, head, hasBody: false)
        }
        var sent: EventLoopPromise<Void>?
        if unsent > 0 || body.readableBytes > Self.shortResponse {
            let reservation = responseBudget.reservation(for: peer.client)
            guard reservation.reserveResponse(body.readableBytes) else { return reset(id, reason) }
            let promise = eventLoop.makePromise(of: Void.self)
            promise.futureResult.whenComplete { _ in withExtendedLifetime(reservation) {} }
            sent = promise
        }
        writeHead(id, head, hasBody: true)
        write(body, of: id, isLast: true, sent)
    }

    /// Starts a response. A response without a body is then complete.
    func writeHead(_ id: HTTP2StreamID, _ head: HPACKHeaders, hasBody: Bool) {
        guard streams[id] != nil else { return }
        var head = head
        // Old dates would fill the connection's HPACK table.
        head.add(name: "date", value: date.text, indexing: .nonIndexable)
        send(.headers(.init(headers: head, endStream: !hasBody)), on: id)
    }

    /// Writes a chunk of a body, and fulfils the promise once flow control has let it through.
    func write(_ body: ByteBuffer, of id: HTTP2StreamID, isLast: Bool, _ promise: EventLoopPromise<Void>? = nil) {
        guard var stream = streams[id] else {
            promise?.fail(ChannelError.ioOnClosedChannel)
            return
        }
        stream.waitingSince = stream.waitingSince ?? now
        scheduleSweep()
        let length = body.readableBytes
        stream.unsent += length
        streams[id] = stream
        unsent += length
        var promise = promise
        // The last chunk of a response to a complete request closes the stream, and `close` updates the counts.
        if !isLast || !stream.isRequestComplete {
            let sent = promise ?? eventLoop.makePromise()
            promise = sent
            sent.futureResult.assumeIsolated().whenSuccess { self.didSend(length, to: id, isLast) }
        }
        send(.data(.init(data: .byteBuffer(body), endStream: isLast)), on: id, promise)
    }

    private func didSend(_ length: Int, to id: HTTP2StreamID, _ isLast: Bool) {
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
