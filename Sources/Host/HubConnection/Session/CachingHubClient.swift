public import APIMachinery
import Components
public import CorbelAPI
import Effects
import HubSync
public import ResourceClient

/// A client of the hub that repeats a read only after the host's session has reported a change. So the agent's control
/// loops can read as often as they like, and cause no traffic while nothing changes.
public struct CachingHubClient: ResourceClient {
    let hub: any ResourceClient
    let session: Observed<SessionState>
    let time: any TimeSource

    /// - Throws: `invalid` if the hub returns another object, which a site would create.
    public func get(_ key: ObjectKey) async throws -> Unstructured {
        let list = try await read(.object(key), of: key.kind) { cached in
            guard let cached else { return try ResourceList(await hub.get(key), as: key) }
            return try await hub.get(key, unlessAt: cached.resourceVersion).map { try ResourceList($0, as: key) }
                ?? cached
        }
        return list.items[0]
    }

    public func exists(_ key: ObjectKey) async throws -> Bool { try await hub.exists(key) }

    public func list(_ kind: GroupKind, _ options: ListOptions) async throws -> ResourceList {
        try await read(.list(kind, options), of: kind) { _ in try await hub.list(kind, options) }
    }

    /// The watch has no events. It ends when its list is out of date, and the caller lists again.
    ///
    /// - Throws: `serviceUnavailable` without a session, since no change is reported then.
    public func watch(
        _ kind: GroupKind, _ options: ListOptions
    ) async throws -> AsyncThrowingStream<WatchEvent, any Error> {
        guard session.value.cache.hasSession else { throw StatusError(.serviceUnavailable, "the host has no session") }
        var listed = options
        listed.resourceVersion = ""
        let query = HubCache.Query.list(kind, listed)
        return AsyncThrowingStream(unfolding: {
            await session.wait { state in
                state.cache[query].map { !$0.isCurrent || $0.version != options.resourceVersion } ?? true
            }
            return nil
        })
    }

    public func create(_ object: Unstructured, _ options: WriteOptions) async throws -> Unstructured {
        try await write(object.key) { try await hub.create(object, options) }
    }

    public func update(
        _ object: Unstructured, subresource: Subresource?, _ options: WriteOptions
    ) async throws -> Unstructured {
        try await write(object.key) { try await hub.update(object, subresource: subresource, options) }
    }

    public func patch(
        _ key: ObjectKey, _ type: PatchType, _ body: JSONValue, subresource: Subresource?, _ options: WriteOptions
    ) async throws -> Unstructured {
        try await write(key) { try await hub.patch(key, type, body, subresource: subresource, options) }
    }

    public func delete(_ key: ObjectKey, _ options: DeleteOptions) async throws { try await hub.delete(key, options) }

    public func evict(_ pod: ObjectKey, _ options: DeleteOptions) async throws { try await hub.evict(pod, options) }

    /// - Parameter fetch: Reads from the hub. It gets the previous response, if there is one.
    private func read(
        _ query: HubCache.Query, of kind: GroupKind, _ fetch: (ResourceList?) async throws -> ResourceList
    ) async throws -> ResourceList {
        guard HubMessage.reportedKinds.contains(kind) else { return try await fetch(nil) }
        let (cached, start) = session.change { ($0.cache.use(query, at: time.uptime), $0.cache.changes) }
        if let cached, cached.isCurrent { return try cached.response.get() }
        let response: HubCache.Response
        do {
            response = .success(try await fetch(try? cached?.response.get()))
        } catch let error as StatusError where error.reason == .notFound {
            response = .failure(error)
        }
        session.change { $0.cache.store(response, of: query, requestedAfter: start, at: time.uptime) }
        return try response.get()
    }

    /// Makes sure that later reads see the write, although the hub's report of it may still be on its way.
    private func write(_ key: ObjectKey, _ send: () async throws -> Unstructured) async throws -> Unstructured {
        let start = session.value.cache.changes
        let stored = try await send()
        let response = HubCache.Response.success(try ResourceList(stored, as: key))
        session.change { state in
            state.cache.store(response, of: .object(key), requestedAfter: start, at: time.uptime)
            state.cache.invalidateLists(of: key.kind)
        }
        return stored
    }
}

extension ResourceList {
    fileprivate init(_ object: Unstructured, as key: ObjectKey) throws {
        guard object.key == key else { throw StatusError(.invalid, "the hub returned \(object.key) instead of \(key)") }
        self.init(items: [object], resourceVersion: object.resourceVersion)
    }
}
