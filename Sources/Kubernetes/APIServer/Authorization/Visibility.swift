import APIMachinery
import CorbelAPI
import ResourceStore

/// Which objects an allowed request may return.
enum Visibility: Sendable {
    case everything
    /// The objects for which the closure returns `true`.
    case objects(@Sendable (Unstructured) async -> Bool)
    /// The namespaces for which the closure returns `true`, and the objects in them. No other object is decoded.
    case namespaces(@Sendable (String) async -> Bool)

    static let nothing = Visibility.objects { _ in false }

    var isEverything: Bool { if case .everything = self { true } else { false } }

    /// Whether an entry has to be decoded to tell if it is visible.
    var dependsOnObject: Bool { if case .objects = self { true } else { false } }

    func shows(_ object: Unstructured) async -> Bool {
        switch self {
        case .everything: true
        case .objects(let isVisible): await isVisible(object)
        case .namespaces(let isVisible): await isVisible(object.namespace.isEmpty ? object.name : object.namespace)
        }
    }

    /// Returns the entries without those of hidden namespaces.
    func inVisibleNamespaces(_ entries: [StoreEntry]) async -> [StoreEntry] {
        guard case .namespaces(let isVisible) = self else { return entries }
        var visible: [StoreEntry] = []
        // Entries are sorted by key, so those of a namespace follow each other.
        var last: (namespace: String?, isVisible: Bool) = (nil, false)
        for entry in entries {
            let namespace = StoreKeys.namespace(of: entry.key)
            if namespace != last.namespace { last = (namespace, await isVisible(namespace)) }
            if last.isVisible { visible.append(entry) }
        }
        return visible
    }
}

extension APIServer {
    /// Authorizes a request, and returns which objects the user may see in the response.
    ///
    /// - Throws: `forbidden` if the request is not allowed.
    func authorize(_ attributes: RequestAttributes) async throws -> Visibility {
        let authorizer = configuration.authorizer
        switch await authorizer.decide(attributes) {
        case .allowed: return .everything
        case .confined: return .objects { await authorizer.maySee($0, user: attributes.user) }
        case .denied:
            guard spansNamespaces(attributes), authorizer.allowsInSomeNamespace(attributes) else {
                throw attributes.forbiddenError
            }
            return .namespaces { namespace in
                var narrowed = attributes
                narrowed.namespace = namespace
                return await authorizer.decide(narrowed).showsEverything
            }
        }
    }

    /// Whether a request lists or watches namespaces, or the objects of all of them.
    private func spansNamespaces(_ attributes: RequestAttributes) -> Bool {
        guard attributes.namespace.isEmpty, ["list", "watch"].contains(attributes.verb),
            let definition = configuration.registry[attributes.resource]
        else { return false }
        return definition.isNamespaced || definition.groupKind == Namespace.groupKind
    }

    /// Authorizes a list or a watch. A request that selects a single object by name is also allowed to users who may
    /// only access that object.
    ///
    /// - Throws: `forbidden` if the request is not allowed.
    func authorize(_ attributes: RequestAttributes, selecting fields: FieldSelector) async throws -> Visibility {
        let name = fields.exactValue(of: ["metadata", "name"])
        guard let name, attributes.name.isEmpty, ["list", "watch"].contains(attributes.verb),
            await !configuration.authorizer.decide(attributes).isAllowed
        else { return try await authorize(attributes) }
        var single = attributes
        single.name = name
        return try await authorize(single)
    }

    /// - Throws: `forbidden` if the request is not allowed.
    func authorize(_ attributes: PathAttributes) async throws {
        guard await configuration.authorizer.decide(attributes).isAllowed else { throw attributes.forbiddenError }
    }
}
