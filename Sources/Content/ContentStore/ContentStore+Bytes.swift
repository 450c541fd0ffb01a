import APICore
public import OCI

extension ContentSource {
    /// Returns a whole blob, verified.
    ///
    /// - Parameter limit: The largest size to accept, in bytes.
    /// - Throws: `notFound`, `requestEntityTooLarge`, or `internalError` if the blob is damaged.
    public func bytes(ofBlob digest: Digest, in repository: Repository, limit: Int) async throws -> [UInt8] {
        var bytes: [UInt8] = []
        for try await chunk in try await readBlob(digest, in: repository, from: 0) {
            bytes += chunk
            guard bytes.count <= limit else {
                throw StatusError(.requestEntityTooLarge, "the blob \(digest) has more than \(limit) bytes")
            }
        }
        // If its reader is cancelled, a stream ends early and without an error.
        try Task.checkCancellation()
        guard Digest(of: bytes) == digest else { throw StatusError(.internalError, "the blob \(digest) is damaged") }
        return bytes
    }
}

extension ContentStore {
    /// Stores `bytes` as a blob, and returns its descriptor.
    @discardableResult
    public func writeBlob(_ bytes: [UInt8], as type: MediaType, in repository: Repository) async throws -> Descriptor {
        let blob = Descriptor(mediaType: type, of: bytes)
        try await writeBlob(blob, in: repository) { offset in
            ByteStream { continuation in
                continuation.yield(Array(bytes.dropFirst(Int(offset))))
                continuation.finish()
            }
        }
        return blob
    }
}
