import CorbelAPI

/// A graph of objects and their owners.
struct OwnerGraph {
    private let objects: [Unstructured]
    private let byUID: [String: Unstructured]

    init(_ objects: [Unstructured]) {
        self.objects = objects
        byUID = Dictionary(objects.map { ($0.uid, $0) }, uniquingKeysWith: { first, _ in first })
    }

    /// The objects with owners before what they own, sorted by key within each depth.
    var ownersFirst: [Unstructured] {
        objects.map { (depth($0), $0) }.sorted { ($0.0, $0.1.key) < ($1.0, $1.1.key) }.map(\.1)
    }

    /// Returns the length of the longest chain of owners. No chain is longer than the number of objects, which ends
    /// cycles.
    private func depth(_ object: Unstructured, limit: Int? = nil) -> Int {
        let limit = limit ?? objects.count
        guard limit > 0 else { return 0 }
        let owners = object.ownerReferences.compactMap { byUID[$0.uid] }
        return owners.map { 1 + depth($0, limit: limit - 1) }.max() ?? 0
    }
}
