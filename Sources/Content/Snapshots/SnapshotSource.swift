public import ContentStore
public import CorbelAPI
public import Effects
import OCI

/// Reads the archive of an EtcdSnapshot from where its status says it is.
public struct SnapshotSource: Sendable {
    private let hub: any ContentSource
    private let bucket: @Sendable (SnapshotBucket) async throws -> BucketSnapshots

    /// - Parameters:
    ///   - hub: The hub's registry.
    ///   - bucket: Opens a bucket. It is called only for a snapshot that is in one.
    public init(hub: any ContentSource, bucket: @escaping @Sendable (SnapshotBucket) async throws -> BucketSnapshots) {
        self.hub = hub
        self.bucket = bucket
    }

    /// Downloads the archive to `path`, whose directory must exist, and verifies it. An interrupted download resumes
    /// from `path.partial`.
    ///
    /// - Parameter progress: Receives the number of bytes so far.
    /// - Throws: `StatusError`: `invalid` if the snapshot is not stored or the archive has another digest, and
    ///   `notFound` if the archive is gone.
    public func download(
        _ snapshot: EtcdSnapshot, to path: String, files: any FileStore,
        progress: @Sendable (Int64) async -> Void = { _ in }
    ) async throws {
        guard snapshot.phase == .stored, let blob = snapshot.blob else {
            throw StatusError(
                .invalid, "the snapshot \(snapshot.name) is lost, or has not been copied off its host yet")
        }
        let partial = path + ".partial"
        var size = Int64(try await files.entry(at: partial)?.size ?? 0)
        if size < blob.size {
            let chunks = try await read(snapshot, blob.digest, from: size).limited(to: Int(blob.size - size))
            while let chunk = try await chunks.nextChunk() {
                try await files.appendLazily(partial, chunk, mode: 0o600)
                size += Int64(chunk.count)
                await progress(size)
            }
        }
        try await files.synchronize(partial)
        guard try await snapshot.isArchive(at: partial, files: files) else {
            try await files.remove(partial)
            throw StatusError(.invalid, "the archive of \(snapshot.name) is damaged: its digest is not \(blob.digest)")
        }
        try await files.rename(partial, to: path)
    }

    /// Returns the archive of a snapshot; `nil` unless it is stored.
    public func archive(of snapshot: EtcdSnapshot) -> ArchiveCopy? {
        guard snapshot.isRestorable, let blob = snapshot.blob else { return nil }
        return ArchiveCopy(location: snapshot.name, blob: blob) { try await read(snapshot, blob.digest, from: $0) }
    }

    private func read(_ snapshot: EtcdSnapshot, _ digest: Digest, from offset: Int64) async throws -> ByteStream {
        if let location = snapshot.bucket { return try await bucket(location).read(snapshot, from: offset) }
        return try await hub.readBlob(digest, in: .snapshot(snapshot.name, of: snapshot.namespace), from: offset)
    }
}
