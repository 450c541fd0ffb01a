import CorbelAPI

/// A sort key for text that is usually a semantic version. Any other text comes before all versions.
struct VersionOrder: Comparable {
    private let version: SemanticVersion?

    init(_ text: String?) { version = text.flatMap { SemanticVersion($0, allowingV: true) } }

    static func < (left: VersionOrder, right: VersionOrder) -> Bool {
        guard let newer = right.version else { return false }
        return left.version.map { $0 < newer } ?? true
    }
}

extension Sequence {
    /// Returns the elements with the newest version first, and those without a semantic version last.
    func newestFirst(by version: (Element) -> String) -> [Element] {
        map { (element: $0, order: VersionOrder(version($0))) }.sorted { $1.order < $0.order }.map(\.element)
    }
}
