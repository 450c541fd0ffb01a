import ContentDistribution
import ContentStore
import CorbelAPI
import Digests
import Effects
import HostStateMachine
import HostStorage
import ImageFormat
import OCI
import Registry

/// Brings images of the operating system into the host's cache, and writes them to the inactive slot.
///
/// Images are processed in chunks, so memory use does not depend on their size.
struct ImageDownloader: Sendable {
    private static let repository = ContentItem.Area.systems.repository
    /// The size in bytes of the writes to a slot, each of which is flushed.
    private static let chunkSize = 1 << 20

    let cache: ContentCache
    let effects: HostEffects

    /// Returns once the cache has the image, and the host accepts it as one of this kind.
    func download(
        _ reference: String, digest text: String, kind: ImageHeader.Kind = .system,
        progress: @escaping @Sendable (Int) async -> Void
    ) async throws {
        let digest = try Self.digest(text)
        do {
            guard try await fetch(digest, progress: progress),
                let size = try await cache.registry.size(ofBlob: digest, in: Self.repository)
            else {
                throw HostFailure(
                    .notFound,
                    "the hub has no image \(digest); push it to its registry (docs/how-to/build-an-os-image.md)")
            }
            let bytes = ImageBytes(blob: digest, size: size, in: Self.repository, of: cache.registry)
            try await cache.transfer { try await cache.images.verify(bytes, as: kind) }
        } catch let error as StatusError {
            let kinds: [StatusError.Reason: HostFailure.Kind] = [
                .badRequest: .digestMismatch, .notAcceptable: .invalid,
            ]
            throw HostFailure(kinds[error.reason] ?? .network, "\(reference): \(error.message)")
        }
    }

    /// Returns whether the image exists.
    private func fetch(_ digest: Digest, progress: @escaping @Sendable (Int) async -> Void) async throws -> Bool {
        let item = ContentItem.blob(digest, .systems)
        if try await cache.contains(item) {
            if try await cache.transfer({ try await isIntact(digest) }) { return true }
            try await cache.registry.removeBlob(digest, in: Self.repository)
        }
        let fetch: @Sendable () async throws -> Bool = { try await cache.fetch(item) }
        let report: @Sendable () async throws -> Bool = {
            while true {
                try await effects.time.sleep(for: .seconds(1))
                if let percent = await cache.percent(of: item) { await progress(percent) }
            }
        }
        return try await firstResult(of: [fetch, report])
    }

    /// Whether an image has not been damaged since its download. After a power cut, the disk may be unable to read a
    /// file until it is written again.
    private func isIntact(_ digest: Digest) async throws -> Bool {
        var sum = SHA256Digest()
        do {
            try await forEachChunk(of: digest) { chunk, _ in sum.update(chunk) }
        } catch is StatusError {
            return false
        }
        return sum.prefixed == digest.description
    }

    func writeSlot(
        digest text: String, version: String, progress: @escaping @Sendable (Int) async -> Void
    ) async throws {
        let digest = try Self.digest(text)
        guard let size = try await cache.registry.size(ofBlob: digest, in: Self.repository) else {
            throw HostFailure(.notFound, "image \(digest) has not been downloaded")
        }
        let writer = try await effects.slots.openInactiveSlot(
            for: SlotImage(version: version, digest: text, byteCount: size))
        do {
            try await BackgroundPriority.run {
                try await forEachChunk(of: digest, from: try await writer.durableBytes()) { chunk, end in
                    try await writer.write(chunk)
                    await progress(Int(end * 100 / max(1, size)))
                }
                try await writer.finish()
            }
        } catch {
            await writer.close()
            // The registry reports the errors of the disk as those of a server.
            throw (error as? StatusError).map { HostFailure(.io, $0.message) } ?? error
        }
    }

    /// Calls `body` with each chunk of an image and its end offset. Checks for cancellation in between, since an image
    /// takes minutes and a shutdown leaves only seconds.
    private func forEachChunk(
        of digest: Digest, from start: Int64 = 0, _ body: (_ chunk: [UInt8], _ end: Int64) async throws -> Void
    ) async throws {
        let chunks = try await cache.registry.readBlob(digest, in: Self.repository, from: start)
        var offset = start
        while true {
            var gathered: [UInt8] = []
            while gathered.count < Self.chunkSize, let chunk = try await chunks.nextChunk() { gathered += chunk }
            try Task.checkCancellation()
            if gathered.isEmpty { return }
            offset += Int64(gathered.count)
            try await body(gathered, offset)
        }
    }

    static func digest(_ text: String) throws -> Digest {
        guard let digest = Digest(text) else { throw HostFailure(.invalid, "\"\(text)\" is not a SHA-256 digest") }
        return digest
    }
}
