public import ContentStore
public import CorbelAPI
import OCI
import Revisions

/// Reads the blobs that the layers of revisions refer to. Clusters share most of them, so each is parsed once.
public struct LayerContentCache: Sendable {
    private let source: any ContentSource
    /// The parsed blobs, by project and digest: knowing a digest gives no access to the blob of another project.
    private let blobs = SharedCache<[String], JSONValue>(limit: 192 << 20)

    public init(source: any ContentSource) { self.source = source }

    /// Returns a copy of the revision for reading, in which all layers embed their objects.
    ///
    /// - Throws: `notFound` if the registry lacks a blob.
    public func embedded(_ revision: ClusterRevision) async throws -> ClusterRevision {
        var loaded: [BlobReference: JSONValue] = [:]
        for blob in revision.layerContents { loaded[blob] = try await content(of: blob, in: revision.namespace) }
        guard let embedded = revision.embeddingLayers({ loaded[$0] }) else {
            throw StatusError(.invalid, "the revision \(revision.name) refers to a blob that is not a layer")
        }
        return embedded
    }

    /// Returns the embedded revision if that takes no reading.
    public func embeddedIfCached(_ revision: ClusterRevision) -> ClusterRevision? {
        revision.embeddingLayers { blobs[[revision.namespace, $0.digest]] }
    }

    private func content(of blob: BlobReference, in project: String) async throws -> JSONValue {
        try await blobs.value(for: [project, blob.digest]) {
            let bytes = try await source.bytes(of: blob, in: project)
            return (try JSONValue(parsing: bytes, limits: JSONLimits(bytes: bytes.count)), bytes.count)
        }
    }
}

extension ContentSource {
    /// Returns the verified blob of a pack or a revision. Throws `notFound`, and `requestEntityTooLarge` above 128 MiB.
    public func bytes(of blob: BlobReference, in project: String) async throws -> [UInt8] {
        guard let digest = Digest(blob.digest) else { throw StatusError(.invalid, "\(blob.digest) is not a digest") }
        return try await bytes(ofBlob: digest, in: .content(of: project), limit: 128 << 20)
    }
}
