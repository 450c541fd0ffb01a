public import ContentStore
import CorbelAPI
import Digests
import Effects
public import OCI
import Storage
import Synchronization

// Bytes get the name of a blob only after they have been hashed and flushed, so no crash leaves a damaged blob.
extension Registry {
    /// Stores a blob unless it exists. In a directory, an interrupted write resumes, also after a restart. Concurrent
    /// writes of one blob read it once.
    ///
    /// - Throws: `badRequest` if the bytes have another size or digest, `requestEntityTooLarge` if the disk is full.
    public func writeBlob(
        _ blob: Descriptor, in repository: Repository, read: @Sendable (_ offset: Int64) async throws -> ByteStream
    ) async throws {
        let key = StorageKey.upload(storage.isShared ? random.uuid() : blob.digest.hexadecimal, in: repository)
        try await uploads.exclusively(key) {
            if try await retain(blob.digest, in: repository) { return }
            let offset = try await storage.size(ofUpload: key) ?? 0
            let chunks: ByteStream = offset > 0 && offset >= blob.size ? .empty : try await read(offset)
            let progress = try await append(chunks, toUpload: key, at: offset, limit: blob.size)
            guard progress.count == blob.size else {
                try await discardUpload(key)
                throw StatusError(.badRequest, "the blob \(blob.digest) has \(progress.count) bytes, not \(blob.size)")
            }
            try await commitUpload(key, progress, as: blob.digest, in: repository)
        }
    }

    /// Appends `bytes` to the upload `id` if that has `offset` bytes, and stores the blob once it is complete. Unlike
    /// `writeBlob`, it needs the bytes even if the blob exists, so the sender proves that it has them.
    ///
    /// - Returns: The size of the upload, which is that of the blob once it is stored.
    /// - Throws: `badRequest` if the bytes have another size or digest.
    public func append(
        _ bytes: [UInt8], at offset: Int64, toUpload id: String, of blob: Descriptor, in repository: Repository
    ) async throws -> Int64 {
        let key = StorageKey.upload(id, in: repository)
        return try await uploads.exclusively(key) {
            let size = try await storage.size(ofUpload: key) ?? 0
            let chunks = ByteStream { continuation in
                if offset == size { continuation.yield(bytes) }
                continuation.finish()
            }
            let progress = try await append(chunks, toUpload: key, at: size, limit: blob.size)
            if progress.count == blob.size { try await commitUpload(key, progress, as: blob.digest, in: repository) }
            return progress.count
        }
    }

    /// Appends to an upload that has `offset` bytes. The caller holds its lock.
    ///
    /// - Parameter limit: The size at which the upload is discarded.
    /// - Returns: The hash of the whole upload.
    func append(
        _ chunks: ByteStream, toUpload key: String, at offset: Int64, limit: Int64 = .max
    ) async throws -> Uploads.Progress {
        let progress = Mutex(try await hash(ofUpload: key, size: offset))
        let hashed = ByteStream(unfolding: {
            guard let chunk = try await chunks.nextChunk() else { return nil }
            let count = progress.withLock { progress in
                progress.add(chunk)
                return progress.count
            }
            guard count <= limit else { throw StatusError(.badRequest, "the blob has more than \(limit) bytes") }
            return chunk
        })
        do {
            try await storage.append(hashed, toUpload: key)
        } catch let error as StatusError where [.requestEntityTooLarge, .badRequest].contains(error.reason) {
            // On a full disk, the space is needed more than the bytes.
            try await discardUpload(key)
            throw error
        }
        let result = progress.withLock { $0 }
        uploads[key] = result
        return result
    }

    /// Returns the hash of an upload. It reads the bytes that an interrupted request or another process has appended.
    private func hash(ofUpload key: String, size: Int64) async throws -> Uploads.Progress {
        var progress = uploads[key].flatMap { $0.count <= size ? $0 : nil } ?? Uploads.Progress()
        guard progress.count < size else { return progress }
        do {
            let chunks = try await storage.readUpload(key, from: progress.count)
            while let chunk = try await chunks.nextChunk() { progress.add(chunk) }
        } catch let error as StatusError where !storage.isShared {
            // After a power cut, a disk may be unable to read a file until it is written again.
            try await discardUpload(key)
            throw error
        }
        return progress
    }

    /// Turns an upload into a blob if it has the digest. The upload is gone afterwards in any case.
    func commitUpload(
        _ key: String, _ progress: Uploads.Progress, as digest: Digest, in repository: Repository
    ) async throws {
        do {
            guard progress.hash.prefixed == digest.description else {
                throw StatusError(.badRequest, "the content has the digest \(progress.hash.prefixed), not \(digest)")
            }
            guard try await storage.size(ofUpload: key) == progress.count else {
                throw StatusError(.conflict, "the upload of \(digest) expired or was changed: start it again")
            }
            try await storage.commitUpload(key, as: StorageKey.blob(digest, in: repository))
            uploads[key] = nil
        } catch {
            // After a failed flush, a second one may succeed although bytes are lost.
            try await discardUpload(key)
            throw error
        }
        // The file has the time of its last byte, which may be long ago.
        if !storage.isShared { try await retain(digest, in: repository) }
    }

    func discardUpload(_ key: String) async throws {
        uploads[key] = nil
        try await storage.removeUpload(key)
    }
}
