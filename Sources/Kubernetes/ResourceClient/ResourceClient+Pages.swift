public import CorbelAPI

extension ResourceClient {
    /// Lists one kind after the other.
    public func objects(of kinds: [GroupKind], _ options: ListOptions) async throws -> [Unstructured] {
        var objects: [Unstructured] = []
        for kind in kinds { objects += try await list(kind, options).items }
        return objects
    }

    /// Calls `body` with each object of a kind. Only one page is in memory at a time: a process rarely returns the
    /// memory that the list of a whole fleet has taken.
    ///
    /// - Returns: The revision of the list.
    @discardableResult
    public func forEachObject(
        of kind: GroupKind, namespace: String? = nil, _ body: (Unstructured) async throws -> Void
    ) async throws -> String {
        var options = ListOptions(namespace: namespace)
        options.limit = 250
        while true {
            let page = try await list(kind, options)
            for object in page.items { try await body(object) }
            if page.continueToken.isEmpty { return page.resourceVersion }
            options.continueToken = page.continueToken
        }
    }
}
