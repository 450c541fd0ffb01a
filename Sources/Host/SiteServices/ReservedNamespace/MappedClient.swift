import APIMachinery
import CorbelAPI
import ResourceClient

/// How objects differ between an API server and the user of a ``MappedClient``. By default, they do not.
protocol ObjectMapping: Sendable {
    /// Returns the server's namespace for one that the user names.
    func namespace(_ name: String, of kind: GroupKind) async throws -> String
    /// Returns an object as the server stores it.
    func stored(_ object: Unstructured) async throws -> Unstructured
    /// Returns an object as the user sees it.
    func loaded(_ object: Unstructured) async throws -> Unstructured
    /// Whether lists and watches leave a stored object out.
    func hides(_ object: Unstructured) -> Bool
}

extension ObjectMapping {
    func namespace(_ name: String, of kind: GroupKind) -> String { name }
    func stored(_ object: Unstructured) -> Unstructured { object }
    func loaded(_ object: Unstructured) -> Unstructured { object }
    func hides(_ object: Unstructured) -> Bool { false }
}

/// Applies an ``ObjectMapping`` to the requests and responses of another client.
struct MappedClient<Mapping: ObjectMapping>: ResourceClient {
    let base: any ResourceClient
    let mapping: Mapping

    func get(_ key: ObjectKey) async throws -> Unstructured { try await mapping.loaded(base.get(stored(key))) }

    func exists(_ key: ObjectKey) async throws -> Bool { try await base.exists(stored(key)) }

    func list(_ kind: GroupKind, _ options: ListOptions) async throws -> ResourceList {
        var list = try await base.list(kind, stored(options, of: kind))
        list.items.removeAll(where: mapping.hides)
        for index in list.items.indices { list.items[index] = try await mapping.loaded(list.items[index]) }
        return list
    }

    func watch(_ kind: GroupKind, _ options: ListOptions) async throws -> AsyncThrowingStream<WatchEvent, any Error> {
        let events = try await base.watch(kind, stored(options, of: kind))
        return AsyncThrowingStream(unfolding: {
            for try await event in events {
                switch event {
                case .added(let object) where !mapping.hides(object): return .added(try await mapping.loaded(object))
                case .modified(let object) where !mapping.hides(object):
                    return .modified(try await mapping.loaded(object))
                case .deleted(let object) where !mapping.hides(object):
                    return .deleted(try await mapping.loaded(object))
                case .bookmark: return event
                default: continue
                }
            }
            return nil
        })
    }

    func create(_ object: Unstructured, _ options: WriteOptions) async throws -> Unstructured {
        try await mapping.loaded(base.create(mapping.stored(object), options))
    }

    func update(_ object: Unstructured, subresource: Subresource?, _ options: WriteOptions) async throws -> Unstructured
    {
        try await mapping.loaded(base.update(mapping.stored(object), subresource: subresource, options))
    }

    /// Only the body of an apply is an object, and is mapped.
    func patch(
        _ key: ObjectKey, _ type: PatchType, _ body: JSONValue, subresource: Subresource?, _ options: WriteOptions
    ) async throws -> Unstructured {
        let sent = type == .apply ? try await mapping.stored(Unstructured(json: body)).json : body
        return try await mapping.loaded(base.patch(stored(key), type, sent, subresource: subresource, options))
    }

    func delete(_ key: ObjectKey, _ options: DeleteOptions) async throws { try await base.delete(stored(key), options) }

    func evict(_ pod: ObjectKey, _ options: DeleteOptions) async throws { try await base.evict(pod, options) }

    func log(of pod: ObjectKey, _ options: PodLogOptions) async throws -> String {
        try await base.log(of: pod, options)
    }

    private func stored(_ key: ObjectKey) async throws -> ObjectKey {
        ObjectKey(key.kind, namespace: try await mapping.namespace(key.namespace, of: key.kind), name: key.name)
    }

    private func stored(_ options: ListOptions, of kind: GroupKind) async throws -> ListOptions {
        var stored = options
        if let name = options.namespace { stored.namespace = try await mapping.namespace(name, of: kind) }
        return stored
    }
}
