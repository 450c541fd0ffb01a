import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import ImageFormat
import Logging
import OCI
import Registry

/// The download of an image file by a host that has other images: it copies the chunks that those have, and gets the
/// rest from the hub's patch or as ranges of the file.
struct ImageDownload: Sendable {
    /// How long a host waits for the hub to compute a patch, and how often it asks.
    private static let patchTimeout = Duration.seconds(1200)
    private static let pollInterval = Duration.seconds(10)

    let image: ImageFile
    let digest: Digest
    let source: any ContentSource
    let origin: Repository
    let fetcher: ContentFetcher

    private var logger: Logger {
        var logger = fetcher.images.logger
        logger[metadataKey: "image"] = "\(image.header.name):\(image.header.version)"
        return logger
    }

    /// Returns `nil` if the host has nothing to take chunks from.
    ///
    /// - Parameter sources: Those of the host, if `source` is their hub.
    func bytes(from offset: Int64, patchedBy sources: ContentSources?) async throws -> ByteStream? {
        let seeds = try await fetcher.images.seeds(cachedIn: fetcher.registry, .systems)
        guard !seeds.isEmpty else { return nil }
        let delta = try await ImageDelta(to: image, from: seeds.map { $0.bytes })
        var patch: ImagePatch?
        if let sources, delta.fetchedBytes >= fetcher.patchThreshold,
            let seed = delta.closestSeed.map({ seeds[$0] }), let old = seed.digest,
            let manifest = try await manifest(ofPatchFrom: old, time: sources.time)
        {
            patch = ImagePatch(manifest.layers, from: seed.bytes, for: delta, load: load, compute: BlockingWork.run)
        }
        logger.info(
            patch == nil ? "fetching the missing chunks of an image" : "fetching a patch for an image",
            metadata: ["bytes": "\(image.size)", "missingBytes": "\(patch?.fetchedBytes ?? delta.fetchedBytes)"])
        let stream = delta.bytes(from: offset, patch: patch) {
            try await source.readBlob(digest, in: origin, range: $0)
        }
        return ByteStream(unfolding: { [patch] in
            if let chunk = try await stream.nextChunk() { return chunk }
            if let error = await patch?.failure {
                logger.warning("fetched whole chunks in place of the patch", metadata: ["error": "\(error.message)"])
            }
            return nil
        })
    }

    private var patches: Repository { .patches(to: digest, of: origin.project) }

    /// Returns `nil` if the hub has no such patch, or takes too long.
    private func manifest(ofPatchFrom old: Digest, time: any TimeSource) async throws -> ImageManifest? {
        for attempt in 0..<Int(Self.patchTimeout / Self.pollInterval) {
            do {
                return try await source.manifest(.tag(old.hexadecimal), in: patches)
            } catch let error as StatusError where error.reason == .tooManyRequests {
                if attempt == 0 { logger.info("waiting for the hub to compute a patch") }
                try await time.sleep(for: Self.pollInterval)
            } catch let error as StatusError where error.connectionFailure == nil {
                return nil
            }
        }
        return nil
    }

    /// The segment passes through the cache, so that a link that often breaks still makes progress.
    private func load(_ layer: Descriptor) async throws -> [UInt8] {
        let (cache, area) = (fetcher.registry, ContentItem.Area.layers.repository)
        try await cache.writeBlob(layer, in: area) { try await source.readBlob(layer.digest, in: patches, from: $0) }
        let frame = try await cache.bytes(ofBlob: layer.digest, in: area, limit: Int(layer.size))
        try await cache.removeBlob(layer.digest, in: area)
        return frame
    }
}
