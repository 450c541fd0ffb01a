import ClusterControllers
import CorbelAPI

/// The value of `Annotation.sourceGeneration`, by which a restored hub tells whether a site's copy is newer than the
/// original in the backup.
struct SourceGeneration {
    /// The generation of the original that the spec was copied from.
    let generation: Int?
    /// When that original was created. A recreated object starts again at generation 1.
    let creationTime: Timestamp?

    init(of copy: some Resource) {
        let parts = (copy.annotation(Annotation.sourceGeneration) ?? "").split(separator: "/").map { String($0) }
        generation = parts.first.flatMap { Int($0) }
        creationTime = parts.last.flatMap { Timestamp(rfc3339: $0) }
    }

    /// Returns the annotation's value for copies of `original`, or `nil` if `original` has no generation.
    static func annotation(for original: some Resource) -> String? {
        guard original.generation > 0 else { return nil }
        return String(original.generation) + (original.creationTimestamp.map { "/\($0.rfc3339)" } ?? "")
    }

    /// Whether the copy's spec is newer than that of `original`. Creation times decide first, then epochs, then
    /// generations. A copy without a source generation counts as ahead, so that the site continues unchanged.
    func isAhead(of original: some Resource, epochs: (site: Int, hub: Int)) -> Bool {
        if isSuccessor(of: original) { return true }
        if epochs.site != epochs.hub { return epochs.site > epochs.hub }
        return generation.map { $0 > original.generation } ?? true
    }

    /// Whether the copy's source has the name of `original`, but was created later.
    func isSuccessor(of original: some Resource) -> Bool {
        guard let known = original.creationTimestamp, let creationTime else { return false }
        return creationTime > known
    }
}
