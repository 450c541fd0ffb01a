import Effects
import EffectsLinux
import NIOCore
import NIOPosix
import Networking
import Synchronization
import Testing

@Suite("A server behind an HTTP proxy", .timeLimit(.minutes(1)))
struct ProxyTests {
    private typealias Socket = NIOAsyncChannel<ByteBuffer, ByteBuffer>

    @Test("The client speaks TLS with the server, through a tunnel of the proxy")
    func connectsThroughTunnel() async throws {
        let received = Mutex<[String]>([])
        try await RunningServer.with { server in
            let certificate = try await LinuxFiles().read(server.directory + "/cert.pem", limit: 1 << 16)
            try await Self.proxy(to: server.port, onConnect: { line in received.withLock { $0.append(line) } }) {
                proxy in
                // The proxy shares its threads with the other tests.
                let httpClient = try TLSHTTPClient(
                    .init(caBundle: certificate, proxy: proxy), connectTimeout: .seconds(60))
                // Each uses its own connection: HTTP/2, and HTTP/1.1 for bulk transfers.
                for isBulk in [false, true] {
                    let request = HTTPRequest("GET", "https://localhost:\(server.port)/version", isBulk: isBulk)
                    #expect(try await httpClient.send(request, limit: 1 << 20).status == 200)
                }
                await httpClient.shutdown()
            }
            let lines = received.withLock { $0 }
            #expect(lines == Array(repeating: "CONNECT localhost:\(server.port) HTTP/1.1", count: 2))
        }
    }

    /// Runs a proxy that connects every client to one port of this machine.
    private static func proxy(
        to port: Int, onConnect: @escaping @Sendable (String) -> Void, _ body: (SocketEndpoint) async throws -> Void
    ) async throws {
        let server = try await ServerBootstrap(group: .singletonMultiThreadedEventLoopGroup)
            .bind(host: "127.0.0.1", port: 0, childChannelInitializer: socket)
        let endpoint = SocketEndpoint(host: "127.0.0.1", port: server.channel.localAddress?.port ?? 0)
        try await server.executeThenClose { clients in
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    await withDiscardingTaskGroup { connections in
                        // The client notices a broken connection.
                        do {
                            for try await client in clients {
                                connections.addTask { try? await relay(client, to: port, onConnect: onConnect) }
                            }
                        } catch { connections.cancelAll() }
                        connections.cancelAll()
                    }
                }
                try await body(endpoint)
                group.cancelAll()
            }
        }
    }

    private static func socket(_ channel: any Channel) -> EventLoopFuture<Socket> {
        channel.eventLoop.makeCompletedFuture {
            let socket = try Socket(wrappingChannelSynchronously: channel)
            // A proxy that stops drops the clients it has not handled. Releasing an open socket crashes the process.
            channel.closeFuture.whenComplete { _ in withExtendedLifetime(socket) {} }
            return socket
        }
    }

    /// Accepts the client's `CONNECT`, and then relays bytes in both directions.
    private static func relay(
        _ client: Socket, to port: Int, onConnect: @escaping @Sendable (String) -> Void
    ) async throws {
        try await client.executeThenClose { fromClient, toClient in
            let server = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
                .connect(host: "127.0.0.1", port: port, channelInitializer: socket)
            try await server.executeThenClose { fromServer, toServer in
                try await withThrowingTaskGroup(of: Void.self) { group in
                    group.addTask { for try await bytes in fromServer { try await toClient.write(bytes) } }
                    var head: String? = ""
                    for try await bytes in fromClient {
                        guard let received = head else {
                            try await toServer.write(bytes)
                            continue
                        }
                        let text = received + String(buffer: bytes)
                        head = text
                        // The client sends nothing more before it gets a response.
                        guard text.hasSuffix("\r\n\r\n") else { continue }
                        onConnect(String(text.prefix { $0 != "\r\n" }))
                        head = nil
                        try await toClient.write(ByteBuffer(string: "HTTP/1.1 200 Connection established\r\n\r\n"))
                    }
                    group.cancelAll()
                }
            }
        }
    }
}
