import CorbelAPI
import Revisions

/// Checks whether a revision, and the blobs with the objects of its layers, are small enough to be stored.
enum RevisionSize {
    /// The maximum size of the stored content in bytes. The API server stores objects of up to 1,500,000 bytes; the
    /// difference is for names, digest, signature and managedFields.
    static let limit = 1_480_000
    /// The maximum size of a layer's blob in bytes. The site's leader keeps the objects in memory.
    static let layerLimit = 64 << 20
    /// The number of layers that a problem names, since usually one or two are the cause.
    private static let namedLayers = 3

    /// - Parameter spec: The revision's content, with embedded layers.
    static func problems(of spec: JSONValue) -> [ProfileProblem] {
        var revision = ClusterRevision(json: [:])
        revision.spec = spec
        revision.layers = revision.layers.map(\.detachingContent.layer)
        let problems = revision.layers.compactMap { layer -> ProfileProblem? in
            guard let size = layer.content?.size, size > layerLimit else { return nil }
            return ProfileProblem(
                .revisionTooLarge, layer: layer.name, field: "spec.profiles",
                "the objects have \(size) bytes, but only \(layerLimit) are allowed: split the layer")
        }
        let size = revision.spec.encoded.count
        guard size > limit else { return problems }
        let layers = revision.layers.map { (name: $0.name, size: $0.json.encoded.count) }
        let largest = layers.sorted { ($1.size, $0.name) < ($0.size, $1.name) }.prefix(namedLayers).map {
            "\($0.name) with \($0.size)"
        }
        return problems + [
            ProfileProblem(
                .revisionTooLarge, field: "spec.profiles",
                "the profiles have \(size) bytes without their objects, but only \(limit) are allowed; the largest "
                    + "layers are \(largest.joined(separator: ", "))")
        ]
    }
}
