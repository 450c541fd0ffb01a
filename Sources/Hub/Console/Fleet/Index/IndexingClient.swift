import APIMachinery
import CorbelAPI
import ResourceClient

/// A client that tells a ``FleetIndex`` what it has written. Otherwise the list that follows a form could be served
/// before the index's watch has reported the change.
struct IndexingClient: ResourceClient {
    let base: any ResourceClient
    let index: FleetIndex

    func get(_ key: ObjectKey) async throws -> Unstructured { try await base.get(key) }

    func list(_ kind: GroupKind, _ options: ListOptions) async throws -> ResourceList {
        try await base.list(kind, options)
    }

    func watch(_ kind: GroupKind, _ options: ListOptions) async throws -> AsyncThrowingStream<WatchEvent, any Error> {
        try await base.watch(kind, options)
    }

    func create(_ object: Unstructured, _ options: WriteOptions) async throws -> Unstructured {
        indexed(try await base.create(object, options), options)
    }

    func update(
        _ object: Unstructured, subresource: Subresource?, _ options: WriteOptions
    ) async throws -> Unstructured {
        indexed(try await base.update(object, subresource: subresource, options), options)
    }

    func patch(
        _ key: ObjectKey, _ type: PatchType, _ body: JSONValue, subresource: Subresource?, _ options: WriteOptions
    ) async throws -> Unstructured {
        indexed(try await base.patch(key, type, body, subresource: subresource, options), options)
    }

    func delete(_ key: ObjectKey, _ options: DeleteOptions) async throws {
        try await base.delete(key, options)
        guard FleetIndex.kinds.contains(key.kind) else { return }
        // Finalizers may keep the object. Unlike a read, a list has a revision even if the object is gone.
        var named = ListOptions(namespace: key.namespace)
        named.fieldSelector = "metadata.name=\(key.name)"
        guard let list = try? await base.list(key.kind, named) else { return }
        index.anticipate(key, is: list.items.first, at: list.resourceVersion)
    }

    func evict(_ pod: ObjectKey, _ options: DeleteOptions) async throws { try await base.evict(pod, options) }

    private func indexed(_ object: Unstructured, _ options: WriteOptions) -> Unstructured {
        if !options.isDryRun { index.anticipate(object.key, is: object, at: object.resourceVersion) }
        return object
    }
}
