import Digests
public import Effects
public import OCI
import Synchronization

extension FileReader {
    /// Returns the bytes of a file in a range of offsets; fewer if the file ends before.
    public func stream(_ path: String, range: Range<Int64> = 0..<Int64.max) -> ByteStream {
        let position = Mutex(range.lowerBound)
        return ByteStream(unfolding: {
            let offset = position.withLock { $0 }
            let chunk = try await self.read(path, at: offset, count: Int(min(range.upperBound - offset, 1 << 20)))
            position.withLock { $0 += Int64(chunk.count) }
            return chunk.isEmpty ? nil : chunk
        })
    }
}

extension Descriptor {
    /// Reads a stream to its end, and describes its bytes.
    public static func describing(_ stream: ByteStream, as type: MediaType) async throws -> Descriptor {
        var (hash, size) = (SHA256Digest(), Int64(0))
        for try await chunk in stream {
            hash.update(chunk)
            size += Int64(chunk.count)
        }
        try Task.checkCancellation()
        guard let digest = Digest(hash.prefixed) else { preconditionFailure("SHA-256 yields a valid digest") }
        return Descriptor(mediaType: type, digest: digest, size: size)
    }
}
