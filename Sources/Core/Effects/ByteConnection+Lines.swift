public import APICore
import Synchronization

/// Messages on a connection, each a line of JSON.
extension ByteConnection {
    private static let lineLimit = 4 << 20

    public func send(line: JSONValue) async throws { try await sendAll(line.encoded + [0x0A]) }

    /// Sends the message for an error, which the peer's ``lines()`` throws.
    public func send(failure: any Error) async throws {
        try await send(line: ["error": .string((failure as? StatusError)?.message ?? "\(failure)")])
    }

    /// Returns the peer's messages. Call it once. The stream throws a `StatusError` for a failure of the peer.
    public func lines() -> AsyncThrowingStream<JSONValue, any Error> {
        let buffer = Mutex<[UInt8]>([])
        return AsyncThrowingStream(unfolding: { [received] in
            var chunks = received.makeAsyncIterator()
            var bytes = buffer.withLock { $0 }
            while !bytes.contains(0x0A) {
                guard let chunk = try await chunks.next() else { return nil }
                bytes += chunk
                guard bytes.count <= Self.lineLimit else {
                    throw StatusError(.requestEntityTooLarge, "a message has more than \(Self.lineLimit) bytes")
                }
            }
            let line = Array(bytes.prefix { $0 != 0x0A })
            buffer.withLock { [bytes] in $0 = Array(bytes.dropFirst(line.count + 1)) }
            let message = try JSONValue(parsing: line)
            if let text = message["error"]?.stringValue { throw StatusError(.serviceUnavailable, text) }
            return message
        })
    }

    /// Returns the peer's only message.
    public func onlyLine() async throws -> JSONValue {
        for try await line in lines() { return line }
        throw StatusError(.gone, "the connection has ended without a response; try again")
    }
}
