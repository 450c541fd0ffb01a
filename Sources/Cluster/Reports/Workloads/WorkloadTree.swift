public import CorbelAPI

/// The objects of a site, each below its owner, down to the pods.
public struct WorkloadTree: Sendable {
    public struct Row: Sendable {
        public let object: Unstructured
        /// 0 for a root.
        public let depth: Int
    }

    /// A site may send owners in a circle.
    private static let depthLimit = 4

    private let objects: [Unstructured]
    /// By the UID of their owner.
    private let children: [String: [Unstructured]]

    public init(_ objects: [Unstructured]) {
        // A Deployment keeps its former ReplicaSets.
        self.objects = objects.filter {
            $0.kind != "ReplicaSet" || $0.spec["replicas"] != 0 || $0.status["replicas"]?.intValue ?? 0 > 0
        }
        children = Dictionary(grouping: self.objects) { $0.ownerReferences.first?.uid ?? "" }
    }

    /// The objects whose owner is not in the tree.
    public var roots: [Unstructured] {
        let uids = Set(objects.map(\.uid))
        return objects.filter { $0.ownerReferences.first.map { !uids.contains($0.uid) } ?? true }
    }

    public func object(_ key: ObjectKey) -> Unstructured? { objects.first { $0.key == key } }

    /// Returns objects, each followed by what it owns. No object appears twice.
    public func rows(from roots: [Unstructured]) -> [Row] {
        var (rows, seen) = ([Row](), Set<String>())
        func add(_ object: Unstructured, depth: Int) {
            guard depth <= Self.depthLimit, seen.insert(object.uid).inserted else { return }
            rows.append(Row(object: object, depth: depth))
            for child in children[object.uid] ?? [] { add(child, depth: depth + 1) }
        }
        for root in roots { add(root, depth: 0) }
        return rows
    }
}
