import Effects
import NIOCore
import NIOPosix
import Synchronization
import TestSupport
import Testing

@testable import Networking

@Suite("SocketRelay", .timeLimit(.minutes(1)))
struct SocketRelayTests {
    private typealias Pieces = AsyncThrowingStream<[UInt8], any Error>

    private let balancer = TCPBalancer(time: ManualClock())

    @Test("A client reaches a server, and gets all that the server has sent before it closed")
    func relaysBothDirections() async throws {
        let count = 1 << 20
        let (question, toServer) = Pieces.makeStream()
        let (response, toClient) = Pieces.makeStream()
        let talk: @Sendable (Socket) async throws -> Void = { socket in
            try await socket.executeThenClose { inbound, _ in
                var input = inbound.makeAsyncIterator()
                let first = try await input.next().map { String(buffer: $0) }
                #expect(first == "question")
                for _ in 0..<4 { try await socket.channel.writeAndFlush(ByteBuffer(repeating: 7, count: count)).get() }
            }
        }
        let nearSide = ByteConnection(received: response) { bytes in
            toServer.yield(bytes)
            return true
        }
        let farSide = ByteConnection(received: question) { bytes in
            toClient.yield(bytes)
            return true
        }
        try await Loopback.serve(talk) { server in
            async let served: Void = balancer.forward(farSide, to: server)
            async let received = Self.exchange("question", over: { nearSide })
            try await served
            toClient.finish()
            #expect(try await received.utf8.count == 4 * count)
        }
    }

    /// Sends a text over a connection as a client, and returns the response.
    private static func exchange(
        _ text: String, over open: @escaping @Sendable () async throws -> ByteConnection
    ) async throws -> String {
        try await SocketRelay.accept(open) { port in
            try await Loopback.connect(to: SocketEndpoint(host: "127.0.0.1", port: port)) { client in
                try await client.send(text)
                return await client.receiveAll()
            }
        }
    }

    @Test("A client gets the last bytes of a connection that no longer accepts any")
    func deliversBytesAfterPeerCloses() async throws {
        let (response, toClient) = Pieces.makeStream()
        let connection = ByteConnection(received: response) { _ in
            toClient.yield(Array("bye".utf8))
            toClient.finish()
            return false
        }
        #expect(try await Self.exchange("anyone there?", over: { connection }) == "bye")
    }

    @Test("A client is disconnected if the other side cannot be reached")
    func disconnectsClientIfOpenFails() async throws {
        let open: @Sendable () async throws -> ByteConnection = { throw EffectError(.ioError, "no host") }
        let received = try await SocketRelay.accept(open) { port in
            try await Loopback.connect(to: SocketEndpoint(host: "127.0.0.1", port: port)) { await $0.receiveAll() }
        }
        #expect(received == "")
    }

    @Test("A socket that its peer has closed at once throws instead of crashing the process")
    func closedSocketThrows() async throws {
        let (nothing, _) = Pieces.makeStream()
        let connection = ByteConnection(received: nothing) { _ in true }
        let server = try await ServerBootstrap(group: .singletonMultiThreadedEventLoopGroup)
            .bind(host: "127.0.0.1", port: 0).get()
        let channel = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
            .connect(host: "127.0.0.1", port: server.localAddress?.port ?? 0).get()
        channel.close(promise: nil)
        try await channel.closeFuture.get()
        await #expect(throws: ChannelError.self) { try await SocketRelay.relay(channel) { connection } }
        try await server.close()
    }

    @Test("The other side is opened for a few clients at a time")
    func limitsConcurrentOpens() async throws {
        let clients = 40
        let counts = Mutex((connected: 0, open: 0, most: 0))
        let open: @Sendable () async throws -> ByteConnection = {
            counts.withLock { counts in
                counts.open += 1
                counts.most = max(counts.most, counts.open)
            }
            // None of them ends before all clients are there. The last ones may need a moment to be accepted.
            try await until { counts.withLock { $0.connected } == clients }
            for _ in 0..<1000 { await Task.yield() }
            counts.withLock { $0.open -= 1 }
            throw EffectError(.ioError, "no host")
        }
        let arrive: @Sendable () -> Void = { counts.withLock { $0.connected += 1 } }
        try await SocketRelay.accept(open) { port in
            try await withThrowingDiscardingTaskGroup { group in
                for _ in 0..<clients {
                    group.addTask {
                        _ = try await Loopback.connect(to: SocketEndpoint(host: "127.0.0.1", port: port)) { client in
                            arrive()
                            return await client.receiveAll()
                        }
                    }
                }
            }
        }
        let most = counts.withLock { $0.most }
        #expect((1...16).contains(most))
    }

    @Test("A server is not connected before there is something to send")
    func dialsOnFirstBytes() async throws {
        let (nothing, end) = Pieces.makeStream()
        end.finish()
        let connection = ByteConnection(received: nothing) { _ in true }
        // Connecting would fail.
        try await Loopback.withUnusedEndpoint { try await balancer.forward(connection, to: $0) }
    }
}
