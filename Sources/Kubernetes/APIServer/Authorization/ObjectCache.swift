public import CorbelAPI
public import ResourceStore

/// Keeps the objects that were read last, for as long as the store's watch stream shows no change to them.
///
/// It is for decisions that need the same few objects several times, and that tolerate
/// `StoreFreshness.maximumLag`. It authorizes nothing, and its objects lack `metadata.managedFields`.
public final class ObjectCache: Sendable {
    private struct Entry {
        /// `nil` for a list that is too long.
        var objects: [Unstructured]?
        var weight: Int
        /// The revision up to which the objects are known to be current.
        var revision: StoreRevision
    }

    /// The stored size of all objects, in bytes. They take about four times as much memory.
    private static let sizeLimit = 8 << 20
    /// The most objects of a list.
    private static let listLimit = 100
    /// The longest name of any object, in bytes. Callers pass names from requests, which may be far longer.
    private static let nameLimit = 512

    private let store: any ResourceStore
    private let registry: ResourceRegistry
    private let entries = RecentResults<StoreKey, Entry>(limit: sizeLimit)

    public init(store: any ResourceStore, registry: ResourceRegistry) {
        self.store = store
        self.registry = registry
    }

    /// Returns an object; `nil` if it does not exist.
    public func find(_ key: ObjectKey) async throws -> Unstructured? {
        // A slash would reach into another namespace of the store, and an empty name stands for a list.
        guard let definition = registry[key.kind], definition.isNamespaced != key.namespace.isEmpty, !key.name.isEmpty,
            [key.namespace, key.name].allSatisfy({
                $0.utf8.count <= Self.nameLimit && !$0.utf8.contains(UInt8(ascii: "/"))
            })
        else { return nil }
        let stored = StoreKeys.key(of: Target(definition: definition, namespace: key.namespace, name: key.name))
        return try await objects(at: stored) { [try await store.get(stored)].compactMap(\.self) }?.first
    }

    /// Returns an object; `nil` if it does not exist.
    public func find<Kind: TypedResource>(_: Kind.Type, namespace: String, name: String) async throws -> Kind? {
        try await find(Kind.key(namespace: namespace, name: name)).map { Kind($0) }
    }

    /// Returns the objects of a kind in a namespace, or all of a cluster-scoped kind; `nil` if there are many.
    public func list(_ definition: ResourceDefinition, namespace: String) async throws -> [Unstructured]? {
        let prefix = StoreKeys.prefix(of: definition, namespace: namespace)
        return try await objects(at: prefix) {
            try await store.list(prefix, at: nil, limit: Self.listLimit + 1, after: nil).entries
        }
    }

    private func objects(at key: StoreKey, read: () async throws -> [StoreEntry]) async throws -> [Unstructured]? {
        let known = entries[key]
        let freshness = try await store.freshness(of: key, since: known?.revision)
        var entry = if let known, freshness.isUnchanged { known } else { try Self.entry(of: await read()) }
        entry.revision = freshness.revision
        if entry.weight <= Self.sizeLimit / 4 { entries.insert(entry, for: key, weight: entry.weight + key.utf8.count) }
        return entry.objects
    }

    private static func entry(of stored: [StoreEntry]) throws -> Entry {
        guard stored.count <= listLimit else { return Entry(objects: nil, weight: 256, revision: .initial) }
        let objects = try stored.map { entry in
            var object = try entry.decoded()
            object.json["metadata", "managedFields"] = nil
            return object
        }
        return Entry(objects: objects, weight: stored.reduce(256) { $0 + $1.value.count }, revision: .initial)
    }
}
