public import ContentStore
import CorbelAPI
public import Effects
import Synchronization

/// Storage in an S3-compatible bucket, which several hubs can share.
///
/// An upload is a directory of numbered parts, so that any hub can continue it. The server joins them into the blob.
public struct S3Storage: ObjectStorage {
    /// The size of all parts but the last. An object can be joined from 10,000 parts.
    private static let partSize = 8 << 20
    private static let partLimit = 10_000

    private let bucket: S3Bucket

    public init(_ location: S3Location, credentials: AWSCredentials, http: any HTTPClient, time: any TimeSource) {
        bucket = S3Bucket(location: location, credentials: credentials, http: http, time: time)
    }

    public var isShared: Bool { true }

    public func file(_ key: String) async throws -> StoredFile? {
        // Unlike a response to HEAD, a list tells a missing bucket from a missing object.
        try await bucket.list(key, onlyFirst: true).first { $0.key == key }
    }

    public func files(below directory: String) async throws -> [StoredFile] { try await bucket.list(directory + "/") }

    /// Returns the files whose keys start with `prefix`, sorted by key.
    public func files(startingWith prefix: String) async throws -> [StoredFile] { try await bucket.list(prefix) }

    public func read(_ key: String, from offset: Int64) async throws -> ByteStream {
        try await bucket.read(key, from: offset)
    }

    public func write(_ key: String, _ bytes: [UInt8]) async throws { try await bucket.send("PUT", key, body: bytes) }

    public func remove(_ key: String) async throws { try await bucket.send("DELETE", key) }

    public func size(ofUpload key: String) async throws -> Int64? {
        let parts = try await files(below: key)
        return parts.isEmpty ? nil : parts.reduce(0) { $0 + $1.size }
    }

    public func readUpload(_ key: String, from offset: Int64) async throws -> ByteStream {
        let size = try await size(ofUpload: key) ?? 0
        let position = Mutex(offset)
        return ByteStream(unfolding: {
            let start = position.withLock { $0 }
            guard start < size else { return nil }
            let (index, skipped) = Int(start).quotientAndRemainder(dividingBy: Self.partSize)
            let chunk = Array((try await bytes(Self.part(index, of: key)) ?? []).dropFirst(skipped))
            position.withLock { $0 += Int64(chunk.count) }
            return chunk.isEmpty ? nil : chunk
        })
    }

    public func append(_ chunks: ByteStream, toUpload key: String) async throws {
        let parts = try await files(below: key)
        if parts.isEmpty { try await write(Self.part(0, of: key), []) }
        guard let first = try await chunks.nextChunk() else { return }
        var index = max(0, parts.count - 1)
        var pending = (try await bytes(Self.part(index, of: key)) ?? []) + first
        while true {
            while pending.count > Self.partSize {
                try await write(Self.part(index, of: key), Array(pending.prefix(Self.partSize)))
                pending.removeFirst(Self.partSize)
                index += 1
                guard index < Self.partLimit else {
                    throw StatusError(.requestEntityTooLarge, "a blob in a bucket may have at most 78 GiB")
                }
            }
            guard let chunk = try await chunks.nextChunk() else { break }
            pending += chunk
        }
        try await write(Self.part(index, of: key), pending)
    }

    public func commitUpload(_ key: String, as target: String) async throws {
        let parts = try await files(below: key).map(\.key)
        if parts.count > 1 {
            try await bucket.concatenate(parts, as: target)
        } else if let content = try await bytes(Self.part(0, of: key)) {
            try await write(target, content)
        } else {
            throw StatusError(.conflict, "the upload was cancelled: start it again")
        }
        try await removeUpload(key)
    }

    public func removeUpload(_ key: String) async throws {
        // From the end, so that what an interruption leaves is still the start of the upload.
        for part in try await files(below: key).reversed() { try await remove(part.key) }
    }

    /// Returns the key of a part. Keys sort like their numbers, because all have five digits.
    private static func part(_ index: Int, of upload: String) -> String { "\(upload)/\(partLimit + index)" }
}
