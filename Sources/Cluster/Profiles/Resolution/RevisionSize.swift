import CorbelAPI
import Revisions

/// Checks whether a revision is small enough to be stored. A revision contains all profiles of a cluster,
/// together with the values of their packs.
enum RevisionSize {
    /// The maximum size of the content in bytes. The API server stores objects of up to 1,500,000 bytes; the
    /// difference is for names, digest, signature and managedFields.
    static let limit = 1_480_000
    /// The number of layers that a problem names, since usually one or two are the cause.
    private static let namedLayers = 3

    /// - Parameter spec: The revision's content.
    static func problems(of spec: JSONValue) -> [ProfileProblem] {
        let size = spec.encoded.count
        guard size > limit else { return [] }
        var revision = ClusterRevision(json: [:])
        revision.spec = spec
        let layers = revision.layers.map { (name: $0.name, size: $0.json.encoded.count) }
        let largest = layers.sorted { ($1.size, $0.name) < ($0.size, $1.name) }.prefix(namedLayers).map {
            "\($0.name) with \($0.size)"
        }
        return [
            ProfileProblem(
                .revisionTooLarge, field: "spec.profiles",
                "the profiles have \(size) bytes in total, including the values of their packs, but only \(limit) "
                    + "are allowed; the largest layers are \(largest.joined(separator: ", "))")
        ]
    }
}
