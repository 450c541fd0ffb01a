public import ContentStore
public import CorbelAPI
import Effects
import OCI
import Profiles
import Revisions

/// Reads the blobs that the layers of revisions refer to. Clusters share most of them, so each is parsed once.
public struct LayerContentCache: Sendable {
    private let source: any ContentSource
    /// The parsed blobs, by project and digest: knowing a digest gives no access to the blob of another project.
    private let blobs = SharedCache<[String], (json: JSONValue, footprint: Int)>(
        limit: 2 * LayerLimits.footprint + (16 << 20))
    /// The limits apply to each blob, so only a few are read at a time.
    private let reads = AsyncSemaphore(width: 2)

    public init(source: any ContentSource) { self.source = source }

    /// Returns a copy of the revision for reading, in which all layers embed their objects.
    ///
    /// - Throws: `notFound` if the registry lacks a blob, and `invalid` if the layers exceed `LayerLimits`.
    public func embedded(_ revision: ClusterRevision) async throws -> ClusterRevision {
        var loaded: [BlobReference: JSONValue] = [:]
        var footprint = 0
        for blob in revision.layerContents {
            let content = try await content(of: blob, in: revision.namespace)
            footprint += content.footprint
            guard footprint <= LayerLimits.footprint else { throw StatusError(.invalid, LayerLimits.footprintMessage) }
            loaded[blob] = content.json
        }
        guard let embedded = revision.embeddingLayers({ loaded[$0] }) else {
            throw StatusError(.invalid, "the revision \(revision.name) refers to a blob that is not a layer")
        }
        return embedded
    }

    /// Returns the embedded revision if that takes no reading.
    public func embeddedIfCached(_ revision: ClusterRevision) -> ClusterRevision? {
        var footprint = 0
        return revision.embeddingLayers { blob in
            let content = blobs[[revision.namespace, blob.digest]]
            footprint += content?.footprint ?? 0
            return footprint <= LayerLimits.footprint ? content?.json : nil
        }
    }

    private func content(of blob: BlobReference, in project: String) async throws -> (json: JSONValue, footprint: Int) {
        try await blobs.value(for: [project, blob.digest]) {
            await reads.enter()
            defer { reads.leave() }
            let json = try LayerLimits.content(of: try await source.bytes(of: blob, in: project))
            let footprint = json.footprint
            return ((json, footprint), footprint)
        }
    }
}

extension ContentSource {
    /// Returns the verified blob of a pack or a revision.
    ///
    /// - Throws: `notFound`, and `requestEntityTooLarge` above 64 MiB or the size that the reference states.
    public func bytes(of blob: BlobReference, in project: String) async throws -> [UInt8] {
        guard let digest = Digest(blob.digest) else { throw StatusError(.invalid, "\(blob.digest) is not a digest") }
        return try await bytes(
            ofBlob: digest, in: .content(of: project), limit: min(max(blob.size, 0), LayerLimits.size))
    }
}
