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
