import Effects
import Logging
import NIOCore
import NIOPosix
import Synchronization
import TestSupport
import Testing

@testable import HTTPServer

@Suite("Shedding of new connections", .timeLimit(.minutes(1)))
struct SheddingTests {
    private final class Starts: Sendable {
        let addresses = Mutex<[String]>([])
    }

    private let clock = ManualClock()

    private func makeQueue(capacity: Int) -> HandshakeQueue {
        HandshakeQueue(width: 1, capacity: capacity, time: clock, logger: Logger(label: "test"))
    }

    @Test(
        "Addresses take turns, and connections beyond an address's share or the timeout never start",
        arguments: [(3, ["a", "b", "a", "a"]), (5, ["a"])] as [(Int, [String])])
    func admitsFairlyAndSheds(seconds: Int, expected: [String]) async {
        let (queue, starts, idle) = (makeQueue(capacity: 6), Starts(), Signal())
        func started() -> [String] { starts.addresses.withLock { $0 } }
        await withTaskGroup(of: Void.self) { group in
            for (index, address) in ["a", "a", "a", "a", "b"].enumerated() {
                group.addTask {
                    _ = await queue.admit(from: address) {
                        starts.addresses.withLock { $0.append(address) }
                        await idle.wait()
                    }
                }
                while started().count + queue.waitingCount + queue.shedCount <= index { await Task.yield() }
            }
            clock.pass(.seconds(seconds))
            idle.send()
        }
        #expect(started() == expected)
        #expect(queue.shedCount == 5 - expected.count)
    }

    @Test("A connection that is shed is closed")
    func closesShedConnection() async throws {
        let queue = makeQueue(capacity: 0)
        try await RunningServer.with(handshakes: queue) { server in
            try await Self.connect(to: server, sending: [22]).closeFuture.get()
        }
        #expect(queue.shedCount == 1)
    }

    @Test("A client that stalls before or in its handshake holds no permit", arguments: [[], [22]] as [[UInt8]])
    func stalledClientHoldsNoPermit(bytes: [UInt8]) async throws {
        try await RunningServer.with(handshakes: makeQueue(capacity: 10)) { server in
            let stalled = try await Self.connect(to: server, sending: bytes)
            _ = try await server.curl("/version", [])
            #expect(stalled.isActive)
            stalled.close(promise: nil)
        }
    }

    private static func connect(to server: RunningServer, sending bytes: [UInt8]) async throws -> any Channel {
        let channel = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
            .connect(host: "127.0.0.1", port: server.port).get()
        channel.writeAndFlush(ByteBuffer(bytes: bytes), promise: nil)
        return channel
    }
}
