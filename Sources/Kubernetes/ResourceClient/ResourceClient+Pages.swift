public import CorbelAPI

extension ResourceClient {
    /// Lists one kind after the other.
    public func objects(of kinds: [GroupKind], _ options: ListOptions) async throws -> [Unstructured] {
        var objects: [Unstructured] = []
        for kind in kinds { objects += try await list(kind, options).items }
        return objects
    }

    /// Returns the objects of a project that refer to a name, without reading the others.
    public func list<Kind: TypedResource>(
        _: Kind.Type, namespace: String, with field: ComputedField, _ value: String
    ) async throws -> [Kind] {
        var options = ListOptions(namespace: namespace)
        options.fieldSelector = "\(field.rawValue)=\(value)"
        do {
            return try await list(Kind.groupKind, options).items.map { Kind($0) }
        } catch let error as StatusError where error.reason == .badRequest {
            // A hub of 0.1.0 does not know the field.
            let all = try await list(Kind.groupKind, ListOptions(namespace: namespace)).items
            return all.filter { field.values(in: $0).contains(value) }.map { Kind($0) }
        }
    }

    /// Returns the objects with this `spec.clusterName`, of a kind that can be selected by it.
    public func list<Kind: TypedResource>(_: Kind.Type, namespace: String, ofCluster: String) async throws -> [Kind] {
        var options = ListOptions(namespace: namespace)
        options.fieldSelector = "spec.clusterName=\(ofCluster)"
        return try await list(Kind.groupKind, options).items.map { Kind($0) }
    }

    /// Returns the objects of a name in all namespaces.
    public func list<Kind: TypedResource>(_: Kind.Type, named name: String) async throws -> [Kind] {
        var options = ListOptions()
        options.fieldSelector = "metadata.name=\(name)"
        return try await list(Kind.groupKind, options).items.map { Kind($0) }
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
