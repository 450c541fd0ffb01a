import Effects
import Glibc
import NIOCore
import NIOPosix
import TestSupport

@testable import Networking

typealias Inbound = NIOAsyncChannelInboundStream<ByteBuffer>
typealias Outbound = NIOAsyncChannelOutboundWriter<ByteBuffer>
typealias Socket = NIOAsyncChannel<ByteBuffer, ByteBuffer>

/// Real sockets for tests, on the loopback interface.
enum Loopback {
    private static let halfClosing = Socket.Configuration(isOutboundHalfClosureEnabled: true)

    private static func socket(_ channel: any Channel) -> EventLoopFuture<Socket> {
        channel.eventLoop.makeCompletedFuture {
            try Socket(wrappingChannelSynchronously: channel, configuration: halfClosing)
        }
    }

    /// A server that stops drops the sockets that it has accepted and not yet handled, and SwiftNIO ends the process
    /// if one is released while it is open. So each is kept until it is closed, at the latest with its listener.
    private static func accepted(_ channel: any Channel) -> EventLoopFuture<Socket> {
        socket(channel).map { socket in
            channel.closeFuture.whenComplete { _ in withExtendedLifetime(socket) {} }
            channel.parent?.closeFuture.whenComplete { _ in channel.close(promise: nil) }
            return socket
        }
    }

    /// Runs a server while `body` runs.
    ///
    /// - Parameter sharesPort: Whether it listens as `kube-apiserver --permit-port-sharing` does: on all addresses,
    ///   with `SO_REUSEPORT`.
    static func serve(
        port: Int = 0, sharesPort: Bool = false, _ handle: @escaping @Sendable (Socket) async throws -> Void,
        during body: (SocketEndpoint) async throws -> Void
    ) async throws {
        let reusePort = ChannelOptions.Types.SocketOption(level: .socket, name: .init(rawValue: SO_REUSEPORT))
        let server = try await ServerBootstrap(group: .singletonMultiThreadedEventLoopGroup)
            .serverChannelOption(reusePort, value: sharesPort ? 1 : 0)
            .serverChannelOption(.backlog, value: 1024)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .bind(host: sharesPort ? "0.0.0.0" : "127.0.0.1", port: port, childChannelInitializer: accepted)
        let endpoint = SocketEndpoint(host: "127.0.0.1", port: server.channel.localAddress?.port ?? 0)
        try await server.executeThenClose { sockets in
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    await withDiscardingTaskGroup { connections in
                        do {
                            for try await socket in sockets {
                                // Some tests break connections on purpose, which the client notices.
                                connections.addTask { try? await handle(socket) }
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

    /// Runs a server that sends its name, and then echoes its input until that ends.
    static func serve(
        _ name: String, port: Int = 0, sharesPort: Bool = false, during body: (SocketEndpoint) async throws -> Void
    ) async throws {
        try await serve(
            port: port, sharesPort: sharesPort,
            { socket in
                try await socket.executeThenClose { inbound, outbound in
                    try await outbound.write(ByteBuffer(string: name))
                    for try await bytes in inbound { try await outbound.write(bytes) }
                    outbound.finish()
                }
            }, during: body)
    }

    static func connect<Value: Sendable>(
        to endpoint: SocketEndpoint, _ body: (inout Conversation) async throws -> Value
    ) async throws -> Value {
        let client = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
            .channelOption(.allowRemoteHalfClosure, value: true)
            .connect(host: endpoint.host, port: endpoint.port, channelInitializer: socket)
        return try await client.executeThenClose { inbound, outbound in
            var conversation = Conversation(input: inbound.makeAsyncIterator(), output: outbound)
            return try await body(&conversation)
        }
    }

    /// Runs `body` with an endpoint where nobody listens, unless `body` does.
    static func withUnusedEndpoint(_ body: (SocketEndpoint) async throws -> Void) async throws {
        try await LoopbackPorts.with(1) { try await body(SocketEndpoint(host: "127.0.0.1", port: $0[0])) }
    }
}

/// The client's side of a connection.
struct Conversation {
    var input: Inbound.AsyncIterator
    let output: Outbound

    func send(_ text: String) async throws { try await output.write(ByteBuffer(string: text)) }

    func send(count: Int, of byte: UInt8) async throws {
        try await output.write(ByteBuffer(repeating: byte, count: count))
    }

    /// Reads until `count` bytes have arrived, or until the end.
    mutating func receive(_ count: Int) async throws -> String {
        var received = ByteBuffer()
        while received.readableBytes < count, var bytes = try await input.next() { received.writeBuffer(&bytes) }
        return String(buffer: received)
    }

    /// Reads the next bytes, or nothing if the connection ends.
    mutating func receiveOnce() async -> String {
        do {
            return try await input.next().map { String(buffer: $0) } ?? ""
        } catch {
            return ""
        }
    }

    /// Reads until the end. A broken connection has ended, too.
    mutating func receiveAll() async -> String {
        var received = ByteBuffer()
        do {
            while var bytes = try await input.next() { received.writeBuffer(&bytes) }
        } catch {
            return String(buffer: received)
        }
        return String(buffer: received)
    }
}

/// A listener that accepts no connections. Its queue is full, so that attempts to connect get no response.
final class UnresponsiveListener: Sendable {
    let endpoint: SocketEndpoint
    private let descriptors: [CInt]

    init() {
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        let listener = Glibc.socket(AF_INET, CInt(SOCK_STREAM.rawValue), 0)
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        withUnsafeMutablePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                _ = bind(listener, $0, length)
                _ = listen(listener, 0)
                _ = getsockname(listener, $0, &length)
            }
        }
        var descriptors = [listener]
        for _ in 0..<3 {
            let filler = Glibc.socket(AF_INET, CInt(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue), 0)
            withUnsafePointer(to: &address) { pointer in
                pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                    _ = Glibc.connect(filler, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
                }
            }
            descriptors.append(filler)
        }
        self.descriptors = descriptors
        endpoint = SocketEndpoint(host: "127.0.0.1", port: Int(UInt16(bigEndian: address.sin_port)))
    }

    deinit { for descriptor in descriptors { _ = Glibc.close(descriptor) } }
}
