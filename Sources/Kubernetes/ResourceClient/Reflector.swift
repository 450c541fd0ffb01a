public import CorbelAPI
public import Effects
public import Logging

/// Reports all objects of a kind, and then every change to them.
public struct Reflector: Sendable {
    private let client: any ResourceClient
    private let time: any TimeSource
    private let logger: Logger

    public init(client: any ResourceClient, time: any TimeSource, logger: Logger) {
        self.client = client
        self.time = time
        self.logger = logger
    }

    /// Runs until it is cancelled. After an error, or when the watch ends, it lists all objects again: at once
    /// if the revision has expired, otherwise a second later.
    ///
    /// - Parameters:
    ///   - limit: The most objects to list, for a caller that only needs the changes; 0 for all.
    ///   - list: Called with all objects, initially and whenever a change may have been missed.
    ///   - change: Called with each object that was written or deleted.
    public func listAndWatch(
        _ kind: GroupKind, limit: Int = 0, list: ([Unstructured]) async throws -> Void,
        change: (_ object: Unstructured, _ isDeleted: Bool) async throws -> Void
    ) async throws {
        try await watch(kind, after: { try await revision(of: kind, limit: limit, after: list) }, change: change)
    }

    /// Like ``listAndWatch(_:limit:list:change:)``, for a kind with too many objects to have in memory at once.
    ///
    /// - Parameters:
    ///   - item: Called with each object of a list.
    ///   - listed: Called at the end of a list, with its keys and its revision. All other objects are deleted.
    ///   - change: Called with each object that was written or deleted.
    public func streamAndWatch(
        _ kind: GroupKind, item: (Unstructured) async -> Void, listed: (Set<ObjectKey>, String) async -> Void,
        change: (_ object: Unstructured, _ isDeleted: Bool) async throws -> Void
    ) async throws {
        try await watch(kind, after: { try await stream(kind, item: item, listed: listed) }, change: change)
    }

    private func stream(
        _ kind: GroupKind, item: (Unstructured) async -> Void, listed: (Set<ObjectKey>, String) async -> Void
    ) async throws -> String {
        var keys: Set<ObjectKey> = []
        let version = try await client.forEachObject(of: kind) { object in
            keys.insert(object.key)
            await item(object)
        }
        await listed(keys, version)
        return version
    }

    private func watch(
        _ kind: GroupKind, after list: () async throws -> String, change: (Unstructured, Bool) async throws -> Void
    ) async throws {
        while true {
            do {
                var options = ListOptions()
                options.resourceVersion = try await list()
                for try await event in try await client.watch(kind, options) {
                    switch event {
                    case .added(let object), .modified(let object): try await change(object, false)
                    case .deleted(let object): try await change(object, true)
                    case .bookmark: continue
                    }
                }
            } catch let error as StatusError where error.reason == .expired {
                continue
            } catch {
                try Task.checkCancellation()
                logger.warning("watch failed; retrying", metadata: ["kind": "\(kind)", "error": "\(error)"])
            }
            try await time.sleep(for: .seconds(1))
        }
    }

    /// A separate function, so that the listed objects are released while the watch runs.
    private func revision(
        of kind: GroupKind, limit: Int, after handle: ([Unstructured]) async throws -> Void
    ) async throws -> String {
        var options = ListOptions()
        options.limit = limit
        let list = try await client.list(kind, options)
        try await handle(list.items)
        return list.resourceVersion
    }
}
