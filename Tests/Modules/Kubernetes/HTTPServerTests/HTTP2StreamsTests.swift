import CorbelAPI
import NIOCore
import NIOEmbedded
import NIOHPACK
import NIOHTTP2
import Synchronization
import Testing

@testable import HTTPServer

@Suite("HTTP/2 streams")
struct HTTP2StreamsTests {
    /// A connection in virtual time whose client sends frames.
    private final class Connection {
        private final class Recorder {
            var requests: [HTTP2Streams.Request] = []
            var hasEnded = false
        }

        private let recorder = Recorder()
        let streams: HTTP2Streams
        let channel: EmbeddedChannel

        var requests: [HTTP2Streams.Request] { recorder.requests }
        var hasEnded: Bool { recorder.hasEnded }

        init(
            bufferedBytes: Int = 1 << 20, concurrentRequests: Int = 50,
            budget: MemoryBudget = MemoryBudget(bytes: 1 << 20, bodyLimit: 1000),
            responses: MemoryBudget = MemoryBudget(bytes: 1 << 20, bodyLimit: 1000),
            peer: Peer = Peer(source: "192.0.2.1")
        ) throws {
            let loop = EmbeddedEventLoop()
            streams = HTTP2Streams(
                on: loop,
                .init(
                    body: 1000, bufferedBytes: bufferedBytes, concurrentRequests: concurrentRequests, unsentBytes: 1000,
                    stallTimeout: .seconds(60),
                    idleTimeout: .seconds(120)),
                requestBudget: budget, responseBudget: responses, peer: peer,
                dispatch: { [recorder] in recorder.requests.append($0) },
                onFinish: { [recorder] in recorder.hasEnded = true })
            channel = EmbeddedChannel(handler: streams, loop: loop)
            try channel.connect(to: SocketAddress(ipAddress: "192.0.2.1", port: 1)).wait()
            // Every connection starts with an update of its window.
            _ = try sent()
        }

        func request(_ id: HTTP2StreamID, path: String = "/api?a=b", ends: Bool = true) throws {
            let head: HPACKHeaders = [":method": "POST", ":path": path, "accept": "*/*"]
            try receive(.headers(.init(headers: head, endStream: ends)), on: id)
        }

        func send(_ length: Int, on id: HTTP2StreamID, ends: Bool) throws {
            let bytes = ByteBuffer(repeating: UInt8(ascii: "x"), count: length)
            try receive(.data(.init(data: .byteBuffer(bytes), endStream: ends)), on: id)
        }

        private func receive(_ payload: HTTP2Frame.FramePayload, on id: HTTP2StreamID) throws {
            try channel.writeInbound(HTTP2Frame(streamID: id, payload: payload))
        }

        /// Releases the requests, as a handler does once it has responded.
        func releaseRequests() { recorder.requests = [] }

        /// Responds to a request. The client accepts the response once the streams are flushed.
        func respond(to id: HTTP2StreamID, length: Int) {
            let body = ByteBuffer(repeating: 0, count: length)
            streams.respond(to: id, [":status": "200"], body, orReset: .refusedStream)
        }

        func fire(_ event: any Sendable) { channel.pipeline.fireUserInboundEventTriggered(event) }

        func advanceTime(_ time: TimeAmount) { channel.embeddedEventLoop.advanceTime(by: time) }

        /// Returns the frames sent since the last call, as text.
        func sent() throws -> [String] {
            var sent: [String] = []
            while let frame = try channel.readOutbound(as: HTTP2Frame.self) {
                sent.append("\(Int(frame.streamID)) \(Self.describe(frame.payload))")
            }
            return sent
        }

        private static func describe(_ payload: HTTP2Frame.FramePayload) -> String {
            switch payload {
            case .headers(let headers):
                (headers.headers.first(name: ":status") ?? "") + (headers.endStream ? " end" : "")
            case .data(let data): "\(data.data.readableBytes) bytes" + (data.endStream ? " end" : "")
            case .rstStream(.noError): "reset without an error"
            case .rstStream(let reason): "reset: \(reason)"
            case .windowUpdate(let increment): "window +\(increment)"
            default: "something else"
            }
        }
    }

    @Test("The client of a streamed body may only send more when the handler reads, and the handler learns of a reset")
    func streamedBodyAppliesBackpressure() throws {
        let connection = try Connection()
        let chunks = Mutex<[Int?]>([])
        let reader: HTTP2StreamedBody.Reader = { chunk in chunks.withLock { $0.append(try? chunk.get().count) } }
        try connection.request(1, path: "/v2/a/blobs/uploads/", ends: false)
        #expect(connection.requests.map(\.isStreamed) == [true])
        try connection.send(64 << 10, on: 1, ends: false)
        connection.fire(NIOHTTP2WindowUpdatedEvent(streamID: 1, inboundWindowSize: 0, outboundWindowSize: nil))
        connection.advanceTime(.seconds(100))
        #expect(try connection.sent().isEmpty)
        connection.streams.readBody(of: 1, reader)
        #expect(try connection.sent() == ["1 window +\(HTTP2StreamedBody.window - (64 << 10))"])
        try connection.send(448 << 10, on: 1, ends: false)
        try connection.send(1000, on: 1, ends: false)
        #expect(try connection.sent() == ["1 window +\(512 << 10)"])
        connection.streams.readBody(of: 1, reader)
        connection.fire(StreamClosedEvent(streamID: 1, reason: .cancel))
        #expect(chunks.withLock { $0 } == [512 << 10, nil])
    }

    @Test("A request is dispatched once, when it is complete")
    func dispatchesCompleteRequestOnce() throws {
        let connection = try Connection()
        try connection.request(1, ends: false)
        try connection.send(300, on: 1, ends: false)
        #expect(connection.requests.isEmpty)
        try connection.send(200, on: 1, ends: true)
        let request = try #require(connection.requests.first)
        #expect(try request.body.get().readableBytes == 500)
        #expect(request.head.method == "POST" && request.head.target == "/api?a=b")
        #expect(request.head.fields.first(name: "accept") == "*/*" && request.head.source == "192.0.2.1")
        #expect(connection.requests.count == 1)
    }

    @Test("A body that is too long is dispatched as an error, and the client need not send the rest")
    func rejectsOversizedBody() throws {
        let connection = try Connection()
        try connection.request(1, ends: false)
        for _ in 0..<5 { try connection.send(600, on: 1, ends: false) }
        #expect(connection.requests.count == 1)
        #expect(throws: StatusError.self) { try connection.requests.first?.body.get() }
        connection.streams.writeHead(1, [":status": "413"], hasBody: true)
        connection.streams.write(ByteBuffer(string: "no"), of: 1, isLast: true)
        connection.streams.flush()
        #expect(try connection.sent() == ["1 413", "1 2 bytes end", "1 reset without an error"])
    }

    @Test("A stream is reset if its client stops during the request, or does not read the response")
    func resetsStalledStreams() throws {
        let connection = try Connection()
        try connection.request(1, ends: false)
        connection.advanceTime(.seconds(50))
        try connection.send(10, on: 1, ends: false)
        try connection.request(3)
        connection.streams.writeHead(3, [":status": "200"], hasBody: true)
        connection.streams.write(ByteBuffer(string: "yes"), of: 3, isLast: true)
        // A watch without events does not wait for its client.
        try connection.request(5)
        connection.streams.writeHead(5, [":status": "200"], hasBody: true)
        connection.streams.flush()
        #expect(try connection.sent() == ["3 200", "3 3 bytes end", "5 200"])
        connection.advanceTime(.seconds(60))
        #expect(try connection.sent().isEmpty)
        connection.advanceTime(.seconds(15))
        #expect(try connection.sent().sorted().map { $0.prefix(7) } == ["1 reset", "3 reset"])
    }

    @Test("A client that stalls after a long idle time still times out", arguments: [true, false])
    func resetsStalledStreamAfterIdleTime(inRequest: Bool) throws {
        let connection = try Connection()
        try connection.request(1)
        connection.advanceTime(.hours(1))
        if inRequest { try connection.request(3, ends: false) } else { connection.respond(to: 1, length: 1) }
        connection.advanceTime(.seconds(75))
        #expect(try connection.sent().last?.hasPrefix(inRequest ? "3 reset" : "1 reset") == true)
    }

    @Test("An empty response is one frame")
    func sendsEmptyResponseInOneFrame() throws {
        let connection = try Connection()
        try connection.request(1)
        connection.respond(to: 1, length: 0)
        connection.streams.flush()
        #expect(try connection.sent() == ["1 200 end"])
    }

    @Test("A connection that never has a request is closed, and others stay open")
    func closesUnusedConnection() throws {
        let (unused, used) = (try Connection(), try Connection())
        try used.request(1)
        for connection in [unused, used] { connection.advanceTime(.seconds(100)) }
        #expect(unused.channel.isActive)
        for connection in [unused, used] { connection.advanceTime(.seconds(100)) }
        #expect(!unused.channel.isActive && unused.hasEnded)
        #expect(used.channel.isActive)
    }

    @Test("Window updates follow the data; if too much is buffered, only the oldest body continues")
    func defersWindowUpdates() throws {
        let connection = try Connection(bufferedBytes: 1000)
        func shrink(_ id: HTTP2StreamID, to window: Int) {
            connection.fire(NIOHTTP2WindowUpdatedEvent(streamID: id, inboundWindowSize: window, outboundWindowSize: 1))
        }
        for id in [1, 3] as [HTTP2StreamID] {
            try connection.request(id, ends: false)
            try connection.send(600, on: id, ends: false)
        }
        shrink(1, to: 60_000)
        #expect(try connection.sent().isEmpty)
        shrink(3, to: 20_000)
        #expect(try connection.sent().isEmpty)
        shrink(1, to: 30_000)
        shrink(.rootStream, to: 10_000)
        #expect(try connection.sent() == ["1 window +35536", "0 window +2087152"])
        // No stream is reset because it had to wait.
        for _ in 0..<3 {
            connection.advanceTime(.seconds(30))
            try connection.send(1, on: 1, ends: false)
        }
        #expect(try connection.sent().isEmpty)
        // A request that is being handled still counts.
        try connection.send(0, on: 1, ends: true)
        #expect(try connection.requests.count == 1 && connection.sent().isEmpty)
        connection.streams.finishRequest(bodyLength: 603)
        #expect(try connection.sent() == ["3 window +45536"])
    }

    @Test("A host can send 64 KiB for each of sixteen users at once, without waiting for a window update")
    func initialWindowFitsSixteenChunks() throws {
        let (chunk, count) = (ByteBuffer(repeating: 0, count: 64 << 10), 16)
        var lengths: [Int] = []
        let loop = EmbeddedEventLoop()
        let budget = MemoryBudget(bytes: 64 << 20, bodyLimit: chunk.readableBytes)
        let streams = HTTP2Streams(
            on: loop, .init(body: chunk.readableBytes, stallTimeout: .seconds(60), idleTimeout: .seconds(120)),
            requestBudget: budget, responseBudget: budget, peer: Peer(source: "192.0.2.1"),
            dispatch: { lengths.append($0.bodyLength) }, onFinish: {})
        let server = EmbeddedChannel(loop: loop)
        let client = EmbeddedChannel(handler: NIOHTTP2Handler(mode: .client), loop: loop)
        for channel in [server, client] {
            try channel.connect(to: SocketAddress(ipAddress: "192.0.2.1", port: 1)).wait()
        }
        try server.pipeline.syncOperations.addHandlers([HTTP2Connection.protocolHandler(), streams])
        func deliver(from source: EmbeddedChannel, to destination: EmbeddedChannel) throws {
            while case .byteBuffer(let bytes)? = try source.readOutbound(as: IOData.self) {
                try destination.writeInbound(bytes)
            }
        }
        try deliver(from: client, to: server)
        try deliver(from: server, to: client)
        let head: HPACKHeaders = [":method": "POST", ":scheme": "https", ":authority": "hub", ":path": "/"]
        for number in 0..<count {
            // Like AsyncHTTPClient, which ends a request with an empty frame.
            let payloads: [HTTP2Frame.FramePayload] = [
                .headers(.init(headers: head)), .data(.init(data: .byteBuffer(chunk))),
                .data(.init(data: .byteBuffer(ByteBuffer()), endStream: true)),
            ]
            for payload in payloads {
                client.write(HTTP2Frame(streamID: HTTP2StreamID(2 * number + 1), payload: payload), promise: nil)
            }
        }
        client.flush()
        try deliver(from: client, to: server)
        #expect(lengths == Array(repeating: chunk.readableBytes, count: count))
    }

    @Test("If far too much is buffered, newer streams are refused and their memory is released")
    func refusesStreamsOverBufferLimit() throws {
        let connection = try Connection(bufferedBytes: 1000)
        for id in [1, 3, 5, 7] as [HTTP2StreamID] {
            try connection.request(id, ends: false)
            try connection.send(600, on: id, ends: false)
        }
        #expect(try connection.sent().map { $0.prefix(7) } == ["7 reset"])
        connection.fire(StreamClosedEvent(streamID: 7, reason: .refusedStream))
        // The first stream is not refused, and neither is a complete request.
        try connection.send(300, on: 1, ends: false)
        try connection.send(300, on: 3, ends: true)
        try connection.send(0, on: 1, ends: true)
        #expect(try connection.sent().isEmpty)
        #expect(try connection.requests.map { try $0.body.get().readableBytes } == [900, 900])
    }

    @Test("All connections share the request budget; anonymous clients get half of it, and 429 beyond that")
    func connectionsShareBudget() throws {
        let budget = MemoryBudget(bytes: 4000, bodyLimit: 1000)
        let anonymousClients = [try Connection(budget: budget), try Connection(budget: budget)]
        for client in anonymousClients {
            try client.request(1, ends: false)
            try client.send(950, on: 1, ends: false)
        }
        #expect(anonymousClients[0].requests.isEmpty)
        let refused = try #require(anonymousClients[1].requests.first)
        let error = #expect(throws: StatusError.self) { try refused.body.get() }
        #expect(error?.reason == .tooManyRequests && error?.retryAfter != nil)
        // Further data of this request is discarded.
        try anonymousClients[1].send(950, on: 1, ends: true)
        #expect(anonymousClients[1].requests.count == 1 && budget.reservedBytes < 2000)
        let host = try Connection(budget: budget, peer: TestCertificates().peer("host-1"))
        try host.request(1, ends: false)
        try host.send(950, on: 1, ends: true)
        #expect(try host.requests.first?.body.get().readableBytes == 950)
    }

    @Test("One host gets a small part of the budget, over any number of connections and certificates")
    func limitsOneHostAcrossConnections() throws {
        let budget = MemoryBudget(bytes: 64_000, bodyLimit: 1000)
        let certificates = try TestCertificates()
        // The thief renews the certificate for each connection.
        let stolen = try (0..<9).map { _ in try Connection(budget: budget, peer: certificates.peer("host-1")) }
        for connection in stolen {
            try connection.request(1, ends: false)
            try connection.send(950, on: 1, ends: false)
        }
        #expect(stolen[0].requests.isEmpty)
        #expect(throws: StatusError.self) { try #require(stolen[8].requests.first).body.get() }
        let host = try Connection(budget: budget, peer: certificates.peer("host-2"))
        try host.request(1, ends: false)
        try host.send(950, on: 1, ends: true)
        #expect(try host.requests.first?.body.get().readableBytes == 950)
    }

    @Test("The reservation of a request is released after its response, its reset, or the end of its connection")
    func releasesReservation() throws {
        let budget = MemoryBudget(bytes: 4000, bodyLimit: 1000)
        let connection = try Connection(budget: budget)
        try connection.request(1, ends: false)
        try connection.send(500, on: 1, ends: true)
        #expect(budget.reservedBytes > 500)
        // A watch continues without its request.
        connection.streams.writeHead(1, [":status": "200"], hasBody: true)
        connection.releaseRequests()
        #expect(budget.reservedBytes == 0)
        try connection.request(3, ends: false)
        try connection.send(500, on: 3, ends: false)
        #expect(budget.reservedBytes > 500)
        connection.fire(StreamClosedEvent(streamID: 3, reason: .cancel))
        #expect(budget.reservedBytes == 0)
        try connection.request(5, ends: false)
        #expect(budget.reservedBytes > 0)
        _ = try connection.channel.finish()
        #expect(budget.reservedBytes == 0)
    }

    @Test("Only queued requests need a reservation, and they are refused without one")
    func queuedRequestsNeedReservation() throws {
        let budget = MemoryBudget(bytes: 400, bodyLimit: 1000)
        let connection = try Connection(concurrentRequests: 1, budget: budget)
        try connection.request(1)
        #expect(connection.requests.count == 1 && budget.reservedBytes == 0)
        try connection.request(3)
        #expect(try connection.sent().isEmpty)
        try connection.request(5)
        #expect(try connection.sent().map { $0.prefix(7) } == ["5 reset"])
    }

    @Test("A request whose body arrives far too slowly is reset")
    func resetsSlowBody() throws {
        let connection = try Connection()
        try connection.request(1, ends: false)
        for _ in 0..<12 {
            try connection.send(1, on: 1, ends: false)
            connection.advanceTime(.seconds(50))
        }
        #expect(try connection.sent().isEmpty)
        try connection.send(1, on: 1, ends: false)
        connection.advanceTime(.seconds(20))
        #expect(try connection.sent().map { $0.prefix(7) } == ["1 reset"])
    }

    @Test("Requests wait while the client does not read its responses")
    func unreadResponsesPauseDispatch() throws {
        let connection = try Connection()
        try connection.request(1)
        connection.streams.writeHead(1, [":status": "200"], hasBody: true)
        connection.streams.write(ByteBuffer(repeating: 0, count: 1200), of: 1, isLast: false)
        connection.streams.finishRequest(bodyLength: 0)
        try connection.request(3)
        #expect(connection.requests.count == 1)
        connection.streams.flush()
        #expect(connection.requests.count == 2)
        connection.channel.isWritable = false
        try connection.request(5)
        #expect(connection.requests.count == 2)
        connection.channel.isWritable = true
        connection.channel.pipeline.fireChannelWritabilityChanged()
        #expect(connection.requests.map(\.stream) == [1, 3, 5])
    }

    @Test("A client that reads none of its responses gets only short ones, one on each of its other connections")
    func unreadResponsesLimitOtherConnections() throws {
        // A client gets 4000 bytes, and the same again for short responses. The last response may exceed that.
        let responses = MemoryBudget(bytes: 64_000, bodyLimit: 1000)
        let connections = try (0..<4).map { _ in try Connection(responses: responses) }
        for connection in connections { for id in [1, 3] as [HTTP2StreamID] { try connection.request(id) } }
        for connection in connections.prefix(3) { connection.respond(to: 1, length: 5000) }
        #expect(try connections[2].sent().map { $0.prefix(7) } == ["1 reset"])
        connections[3].respond(to: 1, length: 100)
        connections[3].respond(to: 3, length: 100)
        #expect(try connections[3].sent().map { $0.prefix(7) } == ["1 200", "1 100 b", "3 reset"])
        // A response that has been read releases its reservation.
        connections[0].streams.flush()
        #expect(try connections[0].sent() == ["1 200", "1 5000 bytes end"] && responses.reservedBytes == 5000)
        connections[2].respond(to: 3, length: 5000)
        connections[2].streams.flush()
        #expect(try connections[2].sent() == ["3 200", "3 5000 bytes end"])
        connections[1].streams.flush()
        #expect(responses.reservedBytes == 0)
    }

    @Test("Queued requests count towards the limit for buffered data, and are handled in order")
    func dispatchesQueuedRequestsInOrder() throws {
        let connection = try Connection(bufferedBytes: 1000, concurrentRequests: 1)
        for id in [1, 3, 5] as [HTTP2StreamID] {
            try connection.request(id, ends: false)
            try connection.send(600, on: id, ends: true)
        }
        connection.fire(NIOHTTP2WindowUpdatedEvent(streamID: .rootStream, inboundWindowSize: 1, outboundWindowSize: 1))
        #expect(connection.requests.map(\.stream) == [1])
        #expect(try connection.sent().isEmpty)
        connection.streams.finishRequest(bodyLength: 600)
        #expect(connection.requests.map(\.stream) == [1, 3])
        #expect(try connection.sent() == ["0 window +2097151"])
        // A request that was cancelled meanwhile is skipped.
        try connection.request(7)
        connection.fire(StreamClosedEvent(streamID: 5, reason: .cancel))
        connection.streams.finishRequest(bodyLength: 600)
        #expect(connection.requests.map(\.stream) == [1, 3, 7])
    }

    @Test("Observers of a stream are notified of its end, and nothing is sent after it")
    func notifiesObserversOfStreamEnd() throws {
        let connection = try Connection()
        let notified = EmbeddedEventLoop().makePromise(of: Void.self)
        try connection.request(1)
        connection.streams.whenEnded(1) { notified.succeed() }
        connection.fire(StreamClosedEvent(streamID: 1, reason: .cancel))
        try notified.futureResult.wait()
        let late = connection.channel.eventLoop.makePromise(of: Void.self)
        connection.streams.write(ByteBuffer(string: "late"), of: 1, isLast: false, late)
        #expect(throws: ChannelError.self) { try late.futureResult.wait() }
        #expect(try connection.sent().isEmpty)
        // An observer that is added after the end is notified at once.
        let again = EmbeddedEventLoop().makePromise(of: Void.self)
        connection.streams.whenEnded(1) { again.succeed() }
        try again.futureResult.wait()
    }
}
