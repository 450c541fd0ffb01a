/// A bidirectional byte stream, independent of its transport.
public struct ByteConnection: Sendable {
    /// The bytes from the peer, with backpressure. The stream ends when the peer closes the connection.
    public var received: AsyncThrowingStream<[UInt8], any Error>
    /// Sends bytes to the peer, and returns once there is room for more. Returns `false` if the peer has closed the
    /// connection; its earlier bytes still arrive in ``received``.
    public var send: @Sendable ([UInt8]) async throws -> Bool

    public init(
        received: AsyncThrowingStream<[UInt8], any Error>, send: @escaping @Sendable ([UInt8]) async throws -> Bool
    ) {
        self.received = received
        self.send = send
    }
}

extension ByteConnection {
    /// The most bytes that the hub relays at a time.
    public static let chunkLimit = 64 << 10

    /// Sends any number of bytes. Returns `false` if the peer has closed the connection.
    @discardableResult
    public func sendAll(_ bytes: some RandomAccessCollection<UInt8>) async throws -> Bool {
        var rest = bytes[...]
        while !rest.isEmpty {
            guard try await send(Array(rest.prefix(Self.chunkLimit))) else { return false }
            rest = rest.dropFirst(Self.chunkLimit)
        }
        return true
    }

    /// Sends the chunks of a stream, until the stream ends or the peer closes the connection.
    public func send(contentsOf stream: AsyncThrowingStream<[UInt8], any Error>) async throws {
        for try await chunk in stream {
            guard try await sendAll(chunk) else { return }
        }
    }

    /// Drops what the peer sends, and returns when it has closed the connection.
    public func waitUntilClosed() async throws { for try await _ in received { continue } }
}
