import APIMachinery
import CorbelAPI
public import Effects
public import Logging
public import ResourceStore
import Synchronization

/// A cache of the roles and bindings in a store, kept up to date by a watch, so that authorization never waits
/// for the store.
///
/// As in Kubernetes, the cache may be slightly stale. Decisions that need current data, such as whether a user may
/// grant a role, read the store with ``current()``.
public final class RoleCache: Sendable {
    private struct State {
        var objects: [StoreKey: Unstructured] = [:]
        var policy = AccessPolicy()
        /// Whether `policy` reflects `objects`.
        var isPolicyCurrent = true
    }

    private let store: any ResourceStore
    private let time: any TimeSource
    private let logger: Logger
    private let state = Mutex(State())

    /// All four kinds are stored under their group.
    private static let prefix = StoreKey("\(StoreKeys.root)\(APIGroup.accessControl)/")

    public init(store: any ResourceStore, time: any TimeSource, logger: Logger) {
        self.store = store
        self.time = time
        self.logger = logger
    }

    /// The policy according to the cache.
    var policy: AccessPolicy {
        state.withLock { state in
            if !state.isPolicyCurrent {
                state.policy = AccessPolicy(state.objects.values)
                state.isPolicyCurrent = true
            }
            return state.policy
        }
    }

    /// Returns the policy according to the store.
    func current() async throws -> AccessPolicy {
        AccessPolicy(try await store.list(Self.prefix).entries.compactMap(object))
    }

    /// Returns the object of an entry; `nil` if it cannot be read. An unreadable role or binding grants nothing, and
    /// does not affect what others grant.
    private func object(_ entry: StoreEntry) -> Unstructured? {
        do {
            return try entry.decoded()
        } catch {
            logger.error("ignoring unreadable role or binding", metadata: ["key": "\(entry.key)", "error": "\(error)"])
            return nil
        }
    }

    /// Reads all roles and bindings, and returns the revision at which they were read.
    @discardableResult
    public func load() async throws -> StoreRevision {
        let page = try await store.list(Self.prefix)
        let objects = Dictionary(page.entries.compactMap { entry in object(entry).map { (entry.key, $0) } }) { $1 }
        state.withLock { $0 = State(objects: objects, isPolicyCurrent: false) }
        return page.revision
    }

    /// Watches the store until it is cancelled.
    public func run() async throws {
        while true {
            do {
                let revision = try await load()
                for try await event in try await store.watch(Self.prefix, after: revision) { handle(event) }
            } catch let error as StatusError where error.reason == .expired {
                continue
            } catch let error as StatusError {
                logger.warning("cannot watch roles; retrying", metadata: ["error": "\(error.message)"])
                try await time.sleep(for: .seconds(1))
            }
            try Task.checkCancellation()
        }
    }

    private func handle(_ event: StoreEvent) {
        switch event {
        case .put(let entry, _):
            let object = object(entry)
            updateObjects { $0[entry.key] = object }
        case .delete(_, let last): updateObjects { $0[last.key] = nil }
        case .progress: return
        }
    }

    private func updateObjects(_ body: (inout [StoreKey: Unstructured]) -> Void) {
        state.withLock { state in
            body(&state.objects)
            state.isPolicyCurrent = false
        }
    }
}
