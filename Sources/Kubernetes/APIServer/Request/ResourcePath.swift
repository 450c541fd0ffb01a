import CorbelAPI

/// The parts of a path under `/api/v1` or `/apis/<group>/<version>`.
struct ResourcePath: Sendable, Hashable {
    var groupVersion: GroupVersion
    /// Empty if the path names no namespace.
    var namespace: String
    var resource: String
    /// Empty for a collection.
    var name: String
    /// Empty for the object itself.
    var subresource: String

    /// Parses the segments after the group version: `[namespaces/NS/]RESOURCE[/NAME[/SUBRESOURCE]]`.
    ///
    /// As in Kubernetes, `namespaces/NAME`, `namespaces/NAME/status` and `namespaces/NAME/finalize` refer to
    /// the namespace itself.
    init?(groupVersion: GroupVersion, segments: ArraySlice<String>) {
        self.groupVersion = groupVersion
        var rest = segments
        namespace = ""
        let isNamespaceItself = rest.count == 3 && (rest.last == "status" || rest.last == "finalize")
        if rest.count >= 3, rest.first == "namespaces", !isNamespaceItself {
            namespace = rest[rest.startIndex + 1]
            rest = rest.dropFirst(2)
        }
        guard (1...3).contains(rest.count), !rest.contains("") else { return nil }
        var parts = rest.makeIterator()
        resource = parts.next() ?? ""
        name = parts.next() ?? ""
        subresource = parts.next() ?? ""
    }
}
