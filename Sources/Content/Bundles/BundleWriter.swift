import ContentStore
import CorbelAPI
import Digests
public import Effects
import OCI
public import PKI

/// Writes an ``AirGapBundle``. Blobs are streamed from their sources and verified on the way.
public struct BundleWriter: Sendable {
    /// How often the download of a blob may be interrupted.
    private static let attemptLimit = 5

    /// A blob, and where it comes from.
    private struct Download {
        var blob: Descriptor
        var image: SourceImage
    }

    private let mirror: ImageMirror
    private let files: any FileStore
    private let signer: Signer
    private let time: any TimeSource

    /// - Parameter mirror: The project that has the blobs of the Packs.
    public init(mirror: ImageMirror, files: any FileStore, signer: Signer, time: any TimeSource) {
        self.mirror = mirror
        self.files = files
        self.signer = signer
        self.time = time
    }

    /// Writes a bundle with the images and their signatures. The file appears only once it is complete; the same input
    /// yields the same bytes.
    ///
    /// - Parameter base: An earlier bundle. The blobs that it has, or that it left out itself, are left out.
    public func write(
        _ contents: BundleContents, images: [SourceImage], since base: AirGapBundle?, to path: String
    ) async throws {
        let images = try await addingAttachments(to: images, platforms: contents.platforms)
        var manifests: [ImageManifest] = []
        var downloads: [Download] = []
        for image in images {
            let found = try await image.source.manifests(
                from: image.root, in: image.repository, platforms: contents.platforms)
            manifests += found
            downloads += found.flatMap(\.blobs).map { Download(blob: $0, image: image) }
        }
        let packBlobs = contents.packs.flatMap(\.blobDescriptors)
        let known = Set(base?.blobs.map(\.digest) ?? [])
        var contents = contents
        contents.base = base?.digest
        contents.omitted = known.intersection((packBlobs + downloads.map(\.blob)).map(\.digest))
        let configuration = contents.json.encoded
        guard configuration.count <= BundleContents.sizeLimit else {
            throw EffectError(.tooLarge, "the Packs and profiles exceed 16 MiB: create several bundles")
        }
        let root = try ImageManifest(
            artifactType: BundleContents.mediaType,
            configuration: Descriptor(mediaType: BundleContents.mediaType, of: configuration), layers: packBlobs)
        let index = try Self.index(of: images, contents: root)
        var written = contents.omitted
        try await writingArchive(to: path) { archive in
            try await archive.add("oci-layout", Array(#"{"imageLayoutVersion":"1.0.0"}"#.utf8))
            try await archive.add(OCILayout.indexFile, index)
            try await archive.add(BundleContents.signatureFile, try signer.sign(index))
            let small = [configuration, SourceImage.emptyConfiguration, root.bytes] + manifests.map(\.bytes)
            for bytes in small where written.insert(Digest(of: bytes)).inserted {
                try await archive.add(OCILayout.file(of: Digest(of: bytes)), bytes)
            }
            for blob in packBlobs where written.insert(blob.digest).inserted {
                let report = mirror.progress("adding packs")
                try await add(blob, from: mirror.store, in: .content(of: mirror.project), to: &archive, report)
            }
            for download in downloads where written.insert(download.blob.digest).inserted {
                let (image, report) = (download.image, mirror.progress("adding \(download.image.name)"))
                try await add(download.blob, from: image.source, in: image.repository, to: &archive, report)
            }
        }
    }

    /// Attachments come first, so that a hub never has an image without its signature.
    private func addingAttachments(to images: [SourceImage], platforms: [String]) async throws -> [SourceImage] {
        var all: [SourceImage] = []
        for image in images where !image.root.isInstaller {
            _ = mirror.progress("looking up the signatures of \(image.name)")
            all += try await image.attachments(platforms: platforms)
        }
        var seen: Set<ImageReference> = []
        return (all + images).filter { seen.insert($0.name).inserted }
    }

    private static func index(of images: [SourceImage], contents: ImageManifest) throws -> [UInt8] {
        let named = [(BundleContents.name, contents)] + images.map { ($0.name.description, $0.root) }
        let entries = named.map { name, manifest in
            var entry = manifest.descriptor
            entry.annotations = [OCILayout.nameAnnotation: name]
            return entry
        }
        return try ImageManifest(indexOf: entries).bytes
    }

    private func writingArchive(to path: String, _ body: (inout TarWriter) async throws -> Void) async throws {
        let partial = path + ".partial"
        try await files.remove(partial)
        do {
            var archive = TarWriter(path: partial, files: files)
            try await body(&archive)
            try await archive.finish()
            try await files.rename(partial, to: path)
        } catch {
            try? await files.remove(partial)
            throw error
        }
    }

    private func add(
        _ blob: Descriptor, from source: any ContentSource, in repository: Repository, to archive: inout TarWriter,
        _ progress: TransferProgress
    ) async throws {
        var (hash, size) = (SHA256Digest(), Int64(0))
        try await archive.add(TarHeader(name: OCILayout.file(of: blob.digest), size: blob.size)) { archive in
            for attempt in 1...Self.attemptLimit where size < blob.size {
                do {
                    for try await chunk in try await source.readBlob(blob.digest, in: repository, from: size) {
                        size += Int64(chunk.count)
                        guard size <= blob.size else { break }
                        hash.update(chunk)
                        try await archive.write(chunk)
                        progress(blob, size)
                    }
                    try Task.checkCancellation()
                } catch let error as StatusError {
                    guard error.isTransient, attempt < Self.attemptLimit else { throw error }
                    try await time.sleep(for: .seconds(1).doubled(attempt, upTo: .seconds(300)))
                }
            }
        }
        guard size == blob.size, hash.prefixed == blob.digest.description else {
            throw StatusError(.internalError, "the blob \(blob.digest) of \(repository) is damaged at its source")
        }
    }
}
