import APIMachinery
import Components
import CorbelAPI
import Effects
public import Logging
import ResourceClient
import ResourceStore
import Synchronization

/// Deletes dependents whose owners are gone (Kubernetes' garbage collector), and the content of namespaces that are
/// being deleted (its namespace controller).
///
/// The collector lists all objects once and then watches the store. Once a second, the ``OwnershipIndex`` decides what
/// to do about the affected objects, so the work grows with the number of changes and not with the number of objects.
/// An object that cannot be read is logged and left alone. Such an object blocks the removal of its namespace. Since
/// its UID is unknown, no owner of its kind counts as deleted.
public struct GarbageCollector: Sendable {
    private static let interval = Duration.seconds(1)
    /// The metadata that an ``OwnershipNode`` needs besides the key.
    private static let metadata: Set = ["deletionTimestamp", "finalizers", "ownerReferences", "uid"]
    /// How many objects are in memory at a time during the initial list.
    private static let pageSize = 2000

    private let server: APIServer
    private let logger: Logger

    public init(server: APIServer, logger: Logger) {
        self.server = server
        self.logger = logger
    }

    private var service: ResourceService { server.service }

    private let context = WriteContext(
        user: UserInfo(name: "system:object-collector", groups: [UserInfo.mastersGroup]), manager: "object-collector")

    /// Runs until it is cancelled.
    public func run() async throws {
        try await runPeriodically(
            to: "collect garbage", every: Self.interval, deadline: .never, time: service.clock, logger: logger
        ) {
            let (state, revision) = try await load()
            let changes = try await service.store.watch(StoreKeys.root, after: revision)
            try await runTogether([
                { for try await change in changes { handle(change, into: state) } },
                { try await collectPeriodically(state) }, { try await retryBlocked(state) },
            ])
        }
    }

    private func collectPeriodically(_ state: State) async throws {
        while true {
            if state.index.withLock({ $0.hasWork }) { try await collect(state) }
            try await service.clock.sleep(for: Self.interval)
        }
    }

    /// Retries blocked deletions once a minute. An object can stop being in use without changing itself, so no event
    /// would trigger the retry.
    private func retryBlocked(_ state: State) async throws {
        while true {
            try await service.clock.sleep(for: .seconds(60))
            let blocked = state.blocked.withLock { uids in
                defer { uids = [] }
                return uids
            }
            state.index.withLock { index in for uid in blocked { index.requeue(uid: uid) } }
        }
    }

    /// Lists all objects and runs one collection.
    public func pass() async throws { try await collect(try await load().state) }

    // MARK: The index

    /// The index, shared by the task that watches the store and the task that collects.
    private final class State: Sendable {
        let index: Mutex<OwnershipIndex>
        /// The UIDs of objects whose deletion or update failed with a conflict, for example because they were in use.
        let blocked = Mutex<Set<String>>([])

        init(servedKinds: Set<GroupKind>) { index = Mutex(OwnershipIndex(servedKinds: servedKinds)) }
    }

    private func load() async throws -> (state: State, revision: StoreRevision) {
        // Read-only kinds and events.k8s.io have objects that are not in the store under the kind's own name. Leaving
        // these kinds out makes their objects count as present.
        let stored = server.configuration.registry.definitions.filter { !$0.isReadOnly && $0.group != APIGroup.events }
        let state = State(servedKinds: Set(stored.map(\.groupKind)))
        var page = try await service.store.list(StoreKeys.root, at: nil, limit: Self.pageSize, after: nil)
        while true {
            for entry in page.entries { upsert(entry, into: state) }
            guard page.remaining > 0, let last = page.entries.last else { return (state, page.revision) }
            page = try await service.store.list(
                StoreKeys.root, at: page.revision, limit: Self.pageSize, after: last.key)
        }
    }

    private func handle(_ change: StoreEvent, into state: State) {
        switch change {
        case .put(let entry, _): upsert(entry, into: state)
        case .delete(_, let last):
            guard let (key, node) = decode(last) else { return }
            state.index.withLock { index in
                index.unmarkUnreadable(key)
                if let node { index.remove(uid: node.uid) }
            }
        case .progress: return
        }
    }

    private func upsert(_ entry: StoreEntry, into state: State) {
        guard let (key, node) = decode(entry) else { return }
        state.index.withLock { index in
            guard let node else { return index.markUnreadable(key) }
            index.unmarkUnreadable(key)
            index.update(node)
        }
    }

    /// Returns the key and the index node of an entry. The node is `nil` if the entry cannot be read; the result is
    /// `nil` if the kind is not served.
    private func decode(_ entry: StoreEntry) -> (key: ObjectKey, node: OwnershipNode?)? {
        guard let target = StoreKeys.target(of: entry.key, in: server.configuration.registry) else { return nil }
        let key = ObjectKey(target.definition.groupKind, namespace: target.namespace, name: target.name)
        do {
            var node = OwnershipNode(try entry.decodedMetadata(Self.metadata))
            node.key = key
            return (key, node)
        } catch {
            logger.error(
                "garbage collector is ignoring an unreadable object",
                metadata: ["object": "\(key)", "error": "\(error)"])
            return (key, nil)
        }
    }

    // MARK: Actions

    private func collect(_ state: State) async throws {
        for action in state.index.withLock({ $0.drainActions() }) {
            try await attempt(action.uid, state) { try await perform(action, state) }
        }
        for namespace in state.index.withLock({ $0.terminating(Namespace.groupKind) }) {
            try await attempt(namespace.uid, state) { try await empty(namespace, state) }
        }
    }

    private func perform(_ action: GarbageCollectorAction, _ state: State) async throws {
        switch action {
        case .delete(let key, let uid, let policy):
            // Another client may have given the object a new owner since the action was computed.
            try await delete(key, uid, policy) { object in
                state.index.withLock { $0.isDueForDeletion(uid: uid, ownerReferences: object.ownerReferences) }
            }
        case .removeOwners(let key, let uid, let ownerUIDs):
            try await change(key, uid) { object in
                object.ownerReferences = object.ownerReferences.filter { !ownerUIDs.contains($0.uid) }
            }
        case .removeFinalizer(let key, let uid, let finalizer):
            try await change(key, uid) { object in object.finalizers = object.finalizers.filter { $0 != finalizer } }
        }
    }

    private func delete(
        _ key: ObjectKey, _ uid: String, _ policy: PropagationPolicy? = nil,
        if shouldDelete: (Unstructured) -> Bool = { _ in true }
    ) async throws {
        var options = DeleteOptions()
        options.preconditions.uid = uid
        options.propagationPolicy = policy
        _ = try await service.delete(try target(key), options, context, if: shouldDelete)
    }

    /// Deletes the content of a namespace, and removes the namespace's finalizer once it is empty.
    private func empty(_ namespace: OwnershipNode, _ state: State) async throws {
        let name = namespace.key.name
        let (content, hasUnreadable) = state.index.withLock { ($0.content(of: name), $0.containsUnreadable(name)) }
        for object in content where !object.isDeleting {
            try await attempt(object.uid, state) { try await delete(object.key, object.uid) }
        }
        guard content.isEmpty, !hasUnreadable else { return }
        try await change(namespace.key, namespace.uid, NamespaceAdmission.finalize) { object in
            let finalizers = object.json["spec", "finalizers"]?.stringList ?? []
            object.json["spec", "finalizers"] = JSONValue(finalizers.filter { $0 != NamespaceAdmission.finalizer })
        }
    }

    private func change(
        _ key: ObjectKey, _ uid: String, _ subresource: String = "", _ body: (inout Unstructured) -> Void
    ) async throws {
        var context = context
        context.subresource = subresource
        _ = try await service.change(try target(key), context, hasResourceVersion: false) { current in
            var object = current
            if object.uid == uid { body(&object) }
            return ResourceService.Change(object: object)
        }
    }

    private func target(_ key: ObjectKey) throws -> Target {
        guard let definition = server.configuration.registry[key.kind] else {
            throw StatusError(.notFound, "this server does not know the kind \(key.kind)")
        }
        return Target(definition: definition, namespace: key.namespace, name: key.name)
    }

    /// Runs an action. If it fails, the collector continues with the others and tries again later.
    private func attempt(_ uid: String, _ state: State, _ body: () async throws -> Void) async throws {
        do {
            try await body()
        } catch let error as StatusError where error.reason == .notFound {
            // Another client has deleted the object.
            logger.debug("object to collect is already deleted", metadata: ["error": "\(error.message)"])
        } catch let error as StatusError where error.reason == .conflict {
            logger.debug("garbage collection is blocked; retrying later", metadata: ["error": "\(error.message)"])
            state.blocked.withLock { _ = $0.insert(uid) }
        } catch let error as StatusError {
            logger.warning("garbage collection failed; retrying", metadata: ["error": "\(error.message)"])
            state.index.withLock { $0.requeue(uid: uid) }
        }
    }
}

extension GarbageCollectorAction {
    /// The UID of the object that the action is about.
    fileprivate var uid: String {
        switch self {
        case .delete(_, let uid, _), .removeOwners(_, let uid, _), .removeFinalizer(_, let uid, _): uid
        }
    }
}
