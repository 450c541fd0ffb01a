public import ContentStore
import CorbelAPI
public import OCI
public import Workers

extension PackDraft {
    /// The largest total size of a pack's blobs, in bytes.
    private static let blobLimit = 128 << 20

    /// Reads a Helm chart or a Corbel pack from an OCI registry.
    ///
    /// - Parameter version: A version, or the digest of the artifact.
    /// - Throws: `notFound`, or `invalid` if the artifact is neither a chart nor a pack.
    public static func pull(
        _ version: String, of repository: Repository, from source: any ContentSource, workers: Workers
    ) async throws -> PackDraft {
        guard let reference = ManifestReference(version: version),
            let artifact = try await source.manifest(reference, in: repository)
        else { throw StatusError(.notFound, "the repository \(repository) has no version \"\(version)\"") }
        if let configuration = artifact.configuration, configuration.mediaType == .pack {
            let bytes = try await source.bytes(ofBlob: configuration.digest, in: repository, limit: 2 << 20)
            return try await pull(Pack(json: (try? JSONValue(parsing: bytes)) ?? [:]), in: repository, from: source)
        }
        guard let layer = artifact.layers.first(where: { $0.mediaType == .helmChart }) else {
            throw StatusError(.invalid, "\(repository):\(version) is neither a Helm chart nor a Corbel pack")
        }
        let bytes = try await source.bytes(ofBlob: layer.digest, in: repository, limit: Chart.sizeLimit)
        return try await PackDraft(archive: bytes, isChart: true, workers: workers)
    }

    /// Takes only the spec: another registry must not choose the labels, finalizers or owners of an object.
    private static func pull(
        _ published: Pack, in repository: Repository, from source: any ContentSource
    ) async throws -> PackDraft {
        var draft = PackDraft(name: published.packName, version: published.version)
        draft.pack.spec = published.spec
        draft.pack.registry = nil
        var remaining = blobLimit
        for (index, blob) in published.blobs.enumerated() {
            guard let digest = Digest(blob.digest), index < 256 else {
                throw StatusError(.invalid, "the pack in \(repository) has an invalid digest, or more than 256 blobs")
            }
            let bytes = try await source.bytes(ofBlob: digest, in: repository, limit: remaining)
            remaining -= bytes.count
            draft.addBlob(bytes, as: index < published.charts.count ? .helmChart : .packManifest)
        }
        return draft
    }
}
