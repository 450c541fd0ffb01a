import APIMachinery
import CorbelAPI
import Effects
public import Logging
import ResourceClient
import ResourceStore
import Synchronization

/// Deletes dependents whose owners are gone (Kubernetes' garbage collector), and the content of namespaces that are
/// being deleted (its namespace controller).
///
/// It reads everything once and then follows the changes in the order of the store. Once a second, the
/// ``OwnershipIndex`` decides what to do about the objects that changes affect, so the work grows with the number of
/// changes and not with the number of objects. An object that cannot be read is logged and left alone. It keeps its
/// namespace from being removed and, since its UID is unknown, might be any missing owner of its kind.
public struct GarbageCollector: Sendable {
    private static let pause = Duration.seconds(1)
    /// The metadata that an ``OwnershipNode`` needs besides the key.
    private static let metadata: Set = ["deletionTimestamp", "finalizers", "ownerReferences", "uid"]
    /// How many objects are in memory at a time while everything is read.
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
        try await runPeriodically(to: "collect garbage", every: Self.pause, time: service.clock, logger: logger) {
            let (owners, revision) = try await load()
            let changes = try await service.store.watch(StoreKeys.root, after: revision)
            try await runTogether([
                { for try await change in changes { take(change, into: owners) } },
                { try await collectPeriodically(owners) }, { try await retryRefused(owners) },
            ])
        }
    }

    private func collectPeriodically(_ owners: Owners) async throws {
        while true {
            if owners.index.withLock({ $0.hasWork }) { try await collect(owners) }
            try await service.clock.sleep(for: Self.pause)
        }
    }

    /// Tries again once a minute to delete what could not be deleted: whatever needs an object may be gone without any
    /// change to that object.
    private func retryRefused(_ owners: Owners) async throws {
        while true {
            try await service.clock.sleep(for: .seconds(60))
            let refused = owners.refused.withLock { uids in
                defer { uids = [] }
                return uids
            }
            owners.index.withLock { index in for uid in refused { index.reconsider(uid: uid) } }
        }
    }

    /// Reads everything and collects once.
    public func pass() async throws { try await collect(try await load().owners) }

    // MARK: The index

    /// The index, shared by the task that follows the changes and the task that acts on them.
    private final class Owners: Sendable {
        let index: Mutex<OwnershipIndex>
        /// The UIDs of objects that were in use, or changed again and again, when the collector came to them.
        let refused = Mutex<Set<String>>([])

        init(servedKinds: Set<GroupKind>) { index = Mutex(OwnershipIndex(servedKinds: servedKinds)) }
    }

    private func load() async throws -> (owners: Owners, revision: StoreRevision) {
        // Read-only kinds and events.k8s.io have objects that are not in the store under the kind's own name. Leaving
        // these kinds out makes their objects count as present.
        let stored = server.configuration.registry.definitions.filter { !$0.isReadOnly && $0.group != APIGroup.events }
        let owners = Owners(servedKinds: Set(stored.map(\.groupKind)))
        var page = try await service.store.list(StoreKeys.root, at: nil, limit: Self.pageSize, after: nil)
        while true {
            for entry in page.entries { take(entry, into: owners) }
            guard page.remaining > 0, let last = page.entries.last else { return (owners, page.revision) }
            page = try await service.store.list(
                StoreKeys.root, at: page.revision, limit: Self.pageSize, after: last.key)
        }
    }

    private func take(_ change: StoreEvent, into owners: Owners) {
        switch change {
        case .put(let entry, _): take(entry, into: owners)
        case .delete(_, let last):
            guard let (key, node) = look(at: last) else { return }
            owners.index.withLock { index in
                index.forgetUnreadable(key)
                if let node { index.remove(uid: node.uid) }
            }
        case .progress: return
        }
    }

    private func take(_ entry: StoreEntry, into owners: Owners) {
        guard let (key, node) = look(at: entry) else { return }
        owners.index.withLock { index in
            guard let node else { return index.markUnreadable(key) }
            index.forgetUnreadable(key)
            index.update(node)
        }
    }

    /// Returns the key and the index node of an entry. The node is `nil` if the entry cannot be read; the result is
    /// `nil` if the kind is not served.
    private func look(at entry: StoreEntry) -> (key: ObjectKey, node: OwnershipNode?)? {
        guard let target = StoreKeys.target(of: entry.key, in: server.configuration.registry) else { return nil }
        let key = ObjectKey(target.definition.groupKind, namespace: target.namespace, name: target.name)
        do {
            var node = OwnershipNode(try entry.decodedMetadata(Self.metadata))
            node.key = key
            return (key, node)
        } catch {
            logger.error("the garbage collector ignores \(key), which cannot be read: \(error)")
            return (key, nil)
        }
    }

    // MARK: Actions

    private func collect(_ owners: Owners) async throws {
        for action in owners.index.withLock({ $0.takeActions() }) {
            try await trying(action.uid, owners) { try await carryOut(action, owners) }
        }
        for namespace in owners.index.withLock({ $0.leaving(Namespace.groupKind) }) {
            try await trying(namespace.uid, owners) { try await empty(namespace, owners) }
        }
    }

    private func carryOut(_ action: CollectionAction, _ owners: Owners) async throws {
        switch action {
        case .delete(let key, let uid, let policy):
            // Many deletions may have come first, and another client may have given the object a new owner since.
            try await delete(key, uid, policy) { object in
                owners.index.withLock { $0.isDueForDeletion(uid: uid, ownerReferences: object.ownerReferences) }
            }
        case .removeOwners(let key, let uid, let owners):
            try await change(key, uid) { object in
                object.ownerReferences = object.ownerReferences.filter { !owners.contains($0.uid) }
            }
        case .removeFinalizer(let key, let uid, let finalizer):
            try await change(key, uid) { object in object.finalizers = object.finalizers.filter { $0 != finalizer } }
        }
    }

    private func delete(
        _ key: ObjectKey, _ uid: String, _ policy: PropagationPolicy? = nil,
        if isDue: (Unstructured) -> Bool = { _ in true }
    ) async throws {
        var options = DeleteOptions()
        options.preconditions.uid = uid
        options.propagationPolicy = policy
        _ = try await service.delete(try target(key), options, context, if: isDue)
    }

    /// Deletes the content of a namespace, and releases the namespace once it is empty.
    private func empty(_ namespace: OwnershipNode, _ owners: Owners) async throws {
        let name = namespace.key.name
        let (content, isHeld) = owners.index.withLock { ($0.content(of: name), $0.holdsUnreadable(name)) }
        for object in content where !object.isDeleting {
            try await trying(object.uid, owners) { try await delete(object.key, object.uid) }
        }
        guard content.isEmpty, !isHeld else { return }
        try await change(namespace.key, namespace.uid, NamespaceAdmission.finalize) { object in
            let held = object.json["spec", "finalizers"]?.stringList ?? []
            object.json["spec", "finalizers"] = JSONValue(held.filter { $0 != NamespaceAdmission.finalizer })
        }
    }

    private func change(
        _ key: ObjectKey, _ uid: String, _ subresource: String = "", _ body: (inout Unstructured) -> Void
    ) async throws {
        var context = context
        context.subresource = subresource
        _ = try await service.change(try target(key), context, insistsOnRevision: false) { current in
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
    private func trying(_ uid: String, _ owners: Owners, _ body: () async throws -> Void) async throws {
        do {
            try await body()
        } catch let error as StatusError where error.reason == .notFound {
            // Another client was faster.
            logger.debug("garbage collection: \(error.message)")
        } catch let error as StatusError where error.reason == .conflict {
            logger.debug("garbage collection: \(error.message); retrying later")
            owners.refused.withLock { _ = $0.insert(uid) }
        } catch let error as StatusError {
            logger.warning("garbage collection: \(error.message); retrying")
            owners.index.withLock { $0.reconsider(uid: uid) }
        }
    }
}

extension CollectionAction {
    /// The UID of the object that the action is about.
    fileprivate var uid: String {
        switch self {
        case .delete(_, let uid, _), .removeOwners(_, let uid, _), .removeFinalizer(_, let uid, _): uid
        }
    }
}
