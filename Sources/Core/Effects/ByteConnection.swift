/// A connection over which bytes pass in both directions, whatever carries them.
public struct ByteConnection: Sendable {
    /// What the other side sends, at the pace at which it is read. Ends once the other side has closed the connection.
    public var received: AsyncThrowingStream<[UInt8], any Error>
    /// Sends bytes to the other side, and returns once there is room for more. Returns `false` if the other side has
    /// closed the connection; what it has sent before is still received.
    public var send: @Sendable ([UInt8]) async throws -> Bool

    public init(
        received: AsyncThrowingStream<[UInt8], any Error>, send: @escaping @Sendable ([UInt8]) async throws -> Bool
    ) {
        self.received = received
        self.send = send
    }
}
