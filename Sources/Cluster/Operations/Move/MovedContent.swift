import Bundles
import ContentStore
import CorbelAPI
import HubSync
import OCI
import Revisions

/// The content that a cluster's objects refer to. What its hub lacks is skipped: the site gets that elsewhere.
struct MovedContent: Equatable {
    /// What the target of a move lacks.
    struct Transfer {
        var blobs: [Descriptor] = []
        var images: [(root: ImageManifest, repository: Repository, tag: String?)] = []
        var conflicts: [String] = []
    }

    private let project: String
    private let digests: Set<String>
    private let images: Set<String>

    init(_ objects: MovedObjects) {
        let revisions = objects.revisions
        let files: [String] = revisions.flatMap { $0.imageFiles }
        let blobs: [BlobReference] = revisions.flatMap { $0.layerContents } + objects.packs.flatMap { $0.blobs }
        // A host may report any digest, but only the hub calls a snapshot in its registry stored.
        let archives: [String] = objects.snapshots.filter { $0.isRestorable && $0.bucket == nil }.compactMap {
            $0.digest
        }
        let pins: [String] = files.compactMap { ImageDigest.of(reference: $0) }
        project = objects.cluster.namespace
        digests = Set(blobs.map { $0.digest }).union(archives + pins + objects.updates.compactMap(\.archiveDigest))
        // A profile may name an image file by its tag alone.
        let tags = files.map { file in String(file.prefix { $0 != "@" }) }
        images = Set(tags).union(revisions.flatMap { $0.containerImages })
    }

    /// Compares the registries, and changes nothing.
    func transfer(from source: any ContentSource, to target: any ContentSource) async throws -> Transfer {
        var (transfer, digests) = (Transfer(), self.digests)
        for name in images.sorted() {
            guard let image = ImageReference(name), let repository = image.mirror(in: project),
                let root = try await source.manifest(image.manifest, in: repository)
            else { continue }
            if let other = try await target.manifest(image.manifest, in: repository), other.digest != root.digest {
                transfer.conflicts.append("\(name) is another image at the target hub: push the same one to both")
            }
            transfer.images.append((root, repository, image.digest == nil ? image.tag : nil))
            var manifests = try await source.manifests(from: root, in: repository)
            for attachment in try await source.attachments(of: manifests.map(\.digest), in: repository) {
                transfer.images.append((attachment.root, repository, attachment.tag))
                manifests += try await source.manifests(from: attachment.root, in: repository)
            }
            digests.formUnion(manifests.flatMap(\.blobs).map(\.digest.description))
        }
        for digest in digests.sorted().compactMap({ Digest($0) }) {
            guard try await target.size(ofBlob: digest, in: .content(of: project)) == nil,
                let size = try await source.size(ofBlob: digest, in: .content(of: project))
            else { continue }
            transfer.blobs.append(Descriptor(mediaType: .bytes, digest: digest, size: size))
        }
        return transfer
    }

    func copy(
        _ transfer: Transfer, from source: any ContentSource, to target: any ContentStore, progress: StepProgress
    ) async throws {
        let repository = Repository.content(of: project)
        for (index, blob) in transfer.blobs.enumerated() {
            let report = progress("copying blob \(index + 1) of \(transfer.blobs.count) (\(ByteCount.text(blob.size)))")
            try await target.copy(blob, from: source, in: repository, to: repository, progress: report)
        }
        for image in transfer.images {
            try await target.copy(image.root, from: source, in: image.repository, to: image.repository, tag: image.tag)
        }
    }
}
