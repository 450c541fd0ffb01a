import Synchronization

/// The bytes of a blob in chunks. The next chunk is only produced when it is requested.
public typealias ByteStream = AsyncThrowingStream<[UInt8], any Error>

extension AsyncThrowingStream where Element == [UInt8], Failure == any Error {
    /// A stream without bytes.
    public static var empty: Self { Self { $0.finish() } }

    /// Returns the next chunk that is not empty; `nil` at the end. All iterators of a stream share their position.
    public func nextChunk() async throws -> [UInt8]? {
        for try await chunk in self where !chunk.isEmpty { return chunk }
        try Task.checkCancellation()
        return nil
    }

    /// Returns a stream that ends after `count` bytes at the latest.
    public func limited(to count: Int) -> ByteStream {
        let remaining = Mutex(count)
        return ByteStream(unfolding: {
            let limit = remaining.withLock { $0 }
            // Also at the limit: a response that is not read to its end takes its connection with it.
            guard let chunk = try await self.nextChunk(), limit > 0 else { return nil }
            remaining.withLock { $0 -= chunk.count }
            return chunk.count <= limit ? chunk : Array(chunk[..<limit])
        })
    }
}
