import APIMachinery
import CorbelAPI
import ResourceStore
import Synchronization

/// The read-only objects that describe the server: its kinds as CustomResourceDefinitions, and the Service that
/// represents its API.
///
/// They have a store of their own, so that they are listed, watched, selected and printed like all other objects. Its
/// revisions are those of the main store. The objects stay the same for as long as the server runs; a client with a
/// revision from an earlier server gets a 410 and lists again.
final class BuiltInObjectStore: ResourceStore {
    private struct State {
        var entries: [StoreEntry]
        /// The revision of the main store at the first access.
        var initialRevision: StoreRevision
    }

    private let store: any ResourceStore
    private let registry: ResourceRegistry
    private let since: Timestamp
    private let cache = Mutex<State?>(nil)

    init(registry: ResourceRegistry, beside store: any ResourceStore, since: Timestamp) {
        self.registry = registry
        self.store = store
        self.since = since
    }

    private func state() async throws -> State {
        if let cached = cache.withLock({ $0 }) { return cached }
        let revision = try await store.currentRevision()
        return cache.withLock { cache in
            let state = cache ?? State(entries: entries(at: revision), initialRevision: revision)
            cache = state
            return state
        }
    }

    private func entries(at revision: StoreRevision) -> [StoreEntry] {
        let kinds = registry.definitions.filter { !$0.isBuiltIn }.map { $0.servedDefinition(since: since) }
        let services =
            registry[ClusterService.groupKind] == nil
            ? [] : [Unstructured(ClusterService.ofAPI).withServerMetadata(since)]
        return (kinds + services).compactMap { object in
            registry[object.groupKind].map { definition in
                let target = Target(definition: definition, namespace: object.namespace, name: object.name)
                return StoreEntry(StoreKeys.key(of: target), object.json.encoded, revision)
            }
        }.sorted { $0.key < $1.key }
    }

    // MARK: Reading

    func get(_ key: StoreKey) async throws -> StoreEntry? { try await state().entries.first { $0.key == key } }

    func list(
        _ prefix: StoreKey, at revision: StoreRevision?, limit: Int?, after key: StoreKey?
    ) async throws -> StorePage {
        let state = try await state()
        let current = try await store.currentRevision()
        try revision?.check(compacted: state.initialRevision, current: current)
        let found = state.entries.filter { entry in
            entry.key.hasPrefix(prefix) && key.map { entry.key > $0 } ?? true
        }
        let page = Array(found.prefix(limit ?? found.count))
        return StorePage(entries: page, revision: revision ?? current, remaining: found.count - page.count)
    }

    func count(_ prefix: StoreKey) async throws -> Int {
        try await state().entries.count { $0.key.hasPrefix(prefix) }
    }

    /// Watches the main store instead: these objects never change, so the watch only has to report progress.
    func watch(_ prefix: StoreKey, after revision: StoreRevision?) async throws -> StoreWatch {
        if let revision, revision < (try await state().initialRevision) { throw StatusError.revisionTooOld() }
        return try await store.watch(prefix, after: revision)
    }

    func currentRevision() async throws -> StoreRevision { try await store.currentRevision() }

    // MARK: Writing

    func put(_ key: StoreKey, _ value: [UInt8], expecting: StoreExpectation) async throws -> StoreOutcome {
        throw Self.readOnly
    }

    func delete(_ key: StoreKey, expecting revision: StoreRevision) async throws -> StoreOutcome { throw Self.readOnly }

    func compact(_ revision: StoreRevision) async throws {}

    private static let readOnly = StatusError(.methodNotAllowed, "the objects are built into this server")
}

extension ResourceDefinition {
    /// Returns the CustomResourceDefinition as a server that serves the kind reports it.
    fileprivate func servedDefinition(since start: Timestamp) -> Unstructured {
        var object = customResourceDefinition.withServerMetadata(start)
        object.generation = 1
        object.status = [
            "acceptedNames": object.spec["names"] ?? [:], "storedVersions": [.string(version)],
            "conditions": [
                Self.condition("NamesAccepted", "NoConflicts", "no conflicts found", start),
                Self.condition("Established", "InitialNamesAccepted", "the initial names have been accepted", start),
            ],
        ]
        return object
    }

    private static func condition(
        _ type: String, _ reason: String, _ message: String, _ since: Timestamp
    ) -> JSONValue {
        [
            "type": .string(type), "status": "True", "reason": .string(reason), "message": .string(message),
            "lastTransitionTime": .string(since.rfc3339),
        ]
    }
}

extension Unstructured {
    /// Returns the object with the metadata that a store would have added when it was created.
    fileprivate func withServerMetadata(_ moment: Timestamp) -> Unstructured {
        var object = self
        object.uid = Self.uid(for: name)
        object.json["metadata", "creationTimestamp"] = .string(moment.rfc3339)
        return object
    }

    /// Returns a UID that is the same in every process, so that several servers show the same object.
    private static func uid(for name: String) -> String {
        let halves = ["a", "b"].map { half in
            let digits = String(StableHash.of((half + name).utf8), radix: 16)
            return String(repeating: "0", count: 16 - digits.count) + digits
        }
        let digits = Array(halves.joined())
        return [0..<8, 8..<12, 12..<16, 16..<20, 20..<32].map { String(digits[$0]) }.joined(separator: "-")
    }
}
