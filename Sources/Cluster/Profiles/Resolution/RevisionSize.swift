import CorbelAPI
import Revisions

/// Checks whether a revision, and the blobs with the objects of its layers, are small enough to be stored.
enum RevisionSize {
    /// The maximum size of the stored content in bytes. The API server stores objects of up to 1,500,000 bytes; the
    /// difference is for names, digest, signature and managedFields.
    static let limit = 1_480_000
    /// The number of layers that a problem names, since usually one or two are the cause.
    private static let namedLayers = 3

    /// - Parameter spec: The revision's content, with embedded layers.
    static func problems(of spec: JSONValue) -> [ProfileProblem] {
        var revision = ClusterRevision(json: [:])
        revision.spec = spec
        var (problems, footprint) = ([ProfileProblem](), 0)
        revision.layers = revision.layers.map { embedded in
            let (layer, blob) = embedded.detachingContent
            do throws(StatusError) {
                if let blob { footprint += try LayerLimits.content(of: blob).footprint }
            } catch {
                let message = "\(error.message); split the layer"
                problems.append(ProfileProblem(.revisionTooLarge, layer: layer.name, field: "spec.profiles", message))
            }
            return layer
        }
        if footprint > LayerLimits.footprint {
            problems.append(ProfileProblem(.revisionTooLarge, field: "spec.profiles", LayerLimits.footprintMessage))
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
