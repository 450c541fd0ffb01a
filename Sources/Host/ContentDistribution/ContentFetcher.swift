import ContentStore
import CorbelAPI
import Effects
import ImageFormat
import OCI
public import Registry
import Synchronization

/// Copies an item from its ``ContentSources`` into the host's registry, which verifies it and resumes an interrupted
/// blob at its offset. Of an image file, it fetches only the chunks that the host lacks.
public struct ContentFetcher: Sendable {
    /// The size in bytes of the chunks that are written, each of which is flushed.
    private static let chunkSize = 1 << 20

    let registry: Registry
    let images: HostImages
    let sources: @Sendable () async -> ContentSources
    /// Returns how many bytes images may still take on the disk.
    let room: @Sendable () async throws -> Int64
    /// The number of missing bytes of an image from which the hub is asked for a patch.
    public var patchThreshold = ImagePatch.threshold

    public init(
        registry: Registry, images: HostImages, sources: @escaping @Sendable () async -> ContentSources,
        room: @escaping @Sendable () async throws -> Int64
    ) {
        self.registry = registry
        self.images = images
        self.sources = sources
        self.room = room
    }

    /// - Parameter progress: Receives the percentage of the current blob.
    /// - Returns: Whether the registry has the item now.
    func fetch(_ item: ContentItem, progress: @escaping @Sendable (Int) async -> Void) async throws -> Bool {
        let sources = await sources()
        switch item {
        case .blob(let digest, let area): return try await fetch(digest, into: area, from: sources, progress)
        case .image(let repository, let reference):
            guard let manifests = try await manifests(reference, of: item, from: sources) else {
                return try await registry.contains(item)
            }
            for manifest in manifests {
                for blob in manifest.blobs {
                    guard try await fetch(blob.digest, into: .images, from: sources, progress) else { return false }
                }
                // The tag moves last, so it always names a complete image.
                let tag = item.isTag && manifest == manifests.last ? reference.description : nil
                let name = tag.map(ManifestReference.tag) ?? .digest(manifest.digest)
                guard (try? await registry.manifest(name, in: repository)) != manifest else { continue }
                try await registry.writeManifest(manifest, tag: tag, in: repository)
            }
            return true
        }
    }

    /// Returns the manifests of an image for this host's platform; `nil` if there are none, or if only the registry
    /// itself can tell what a tag names.
    private func manifests(
        _ reference: ManifestReference, of item: ContentItem, from sources: ContentSources
    ) async throws -> [ImageManifest]? {
        do {
            return try await sources.find(item) { try await $0.manifests(ofImage: reference, in: $1) }
        } catch let error as StatusError {
            guard try await registry.contains(item) else { throw error }
            return nil
        }
    }

    private func fetch(
        _ digest: Digest, into area: ContentItem.Area, from sources: ContentSources,
        _ progress: @escaping @Sendable (Int) async -> Void
    ) async throws -> Bool {
        let item = ContentItem.blob(digest, area)
        if try await registry.contains(item) { return true }
        let size = try await sources.find(item) { source, origin -> Int64? in
            guard let size = try await source.size(ofBlob: digest, in: origin) else { return nil }
            let blob = Descriptor(mediaType: .bytes, digest: digest, size: size)
            let bytes = ImageBytes(blob: digest, size: size, in: origin, of: source)
            let image = area == .systems ? try await images.admit(bytes, as: nil) : nil
            do {
                try await registry.writeBlob(blob, in: area.repository) { offset in
                    // Layer content is small, and may be what repairs a full disk.
                    if area != .layers, let error = try await lackOfRoom(for: size - offset, of: item) {
                        return ByteStream { $0.finish(throwing: error) }
                    }
                    let download = image.map {
                        ImageDownload(image: $0, digest: digest, source: source, origin: origin, fetcher: self)
                    }
                    let isAtHub = origin != item.repository
                    let chunks =
                        if let bytes = try await download?.bytes(from: offset, patchedBy: isAtHub ? sources : nil) {
                            bytes
                        } else {
                            try await source.readBlob(digest, in: origin, from: offset)
                        }
                    return Self.gathering(chunks) { await progress(Int((offset + $0) * 100 / max(1, size))) }
                }
            } catch let error as StatusError where error.reason == .requestEntityTooLarge {
                throw EffectError(.noSpace, error.message)
            }
            return size
        }
        return size != nil
    }

    /// Returns the error with which the registry discards a partial blob, if the rest does not fit.
    private func lackOfRoom(for byteCount: Int64, of item: ContentItem) async throws -> StatusError? {
        let room = try await room()
        guard byteCount > room else { return nil }
        return StatusError(
            .requestEntityTooLarge,
            "\(item) needs another \(byteCount) bytes, but the data partition has room for only \(room): "
                + "free some space on it")
    }

    /// Returns the same bytes in chunks of at least `chunkSize`. The bytes before an error are returned too, so that a
    /// link that breaks during every chunk still makes progress.
    ///
    /// - Parameter received: Receives the number of bytes so far.
    private static func gathering(
        _ chunks: ByteStream, received: @escaping @Sendable (Int64) async -> Void
    ) -> ByteStream {
        let state = Mutex<(count: Int64, failure: (any Error)?)>((0, nil))
        return ByteStream(unfolding: {
            if let failure = state.withLock({ $0.failure }) { throw failure }
            var gathered: [UInt8] = []
            do {
                while gathered.count < chunkSize, let chunk = try await chunks.nextChunk() { gathered += chunk }
            } catch {
                if gathered.isEmpty { throw error }
                state.withLock { $0.failure = error }
            }
            let added = Int64(gathered.count)
            await received(
                state.withLock { state in
                    state.count += added
                    return state.count
                })
            return gathered.isEmpty ? nil : gathered
        })
    }
}
