import APIServer
import Effects
import EffectsLinux
import NIOCore
import NIOPosix
import Synchronization
import Testing

@Suite("Server shutdown", .timeLimit(.minutes(3)))
struct ShutdownTests {
    /// Responds to everything with an image that a slow client needs days to read.
    private struct Images: RequestHandler {
        let reads: AsyncStream<Void>.Continuation

        func handle(_ request: APIRequest) async -> APIResponse {
            .content(
                .init(contentType: "application/octet-stream", length: 1 << 40) { _ in
                    reads.yield()
                    return [UInt8](repeating: 0, count: 1 << 20)
                })
        }
    }

    @Test("A client that reads its response slowly does not delay the shutdown")
    func slowClientDoesNotDelayShutdown() async throws {
        let (reads, reading) = AsyncStream.makeStream(of: Void.self)
        let (ports, listening) = AsyncStream.makeStream(of: Int.self)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                for await port in ports {
                    let arguments = ["-sS", "--insecure", "--http2", "--limit-rate", "1k", "-o", "/dev/null"]
                    let command = Command(
                        "curl", arguments + ["https://127.0.0.1:\(port)/"], environment: Command.plainEnvironment,
                        workingDirectory: "/", input: [], timeout: .seconds(150))
                    _ = try await SubprocessRunner().run(command)
                }
            }
            let clock = ContinuousClock()
            let start = Mutex(clock.now)
            try await RunningServer.with(Images(reads: reading)) { server in
                listening.yield(server.port)
                listening.finish()
                for await _ in reads { break }
                start.withLock { $0 = clock.now }
            }
            let time = start.withLock { clock.now - $0 }
            // A client that reads nothing is disconnected after a minute. The shutdown must not wait for that.
            #expect(time < .seconds(45))
            group.cancelAll()
        }
    }

    @Test("A client that never starts its handshake does not delay the shutdown")
    func pendingHandshakeDoesNotDelayShutdown() async throws {
        let clock = ContinuousClock()
        let start = Mutex(clock.now)
        let idleChannel = Mutex<(any Channel)?>(nil)
        try await RunningServer.with { server in
            let client = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
                .connect(host: "127.0.0.1", port: server.port).get()
            idleChannel.withLock { $0 = client }
            // Connections are accepted in order, so the server has accepted the idle one once it responds on another.
            _ = try await server.curl("/version", [])
            start.withLock { $0 = clock.now }
        }
        // A handshake may take a minute.
        #expect(start.withLock { clock.now - $0 } < .seconds(45))
        try await idleChannel.withLock(\.self)?.closeFuture.get()
    }
}
