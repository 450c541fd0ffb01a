import APIMachinery
import CorbelAPI
public import Effects
public import ResourceStore
import Synchronization

/// Finds the objects of one site among those of a fleet, for lists whose selector names that site, as the indexes of
/// kube-apiserver's watch cache do.
///
/// It keeps only keys. The table for a kind and an attribute is built when a list first needs it, and then follows a
/// watch. A list through the index is as current as any other. If the index cannot ensure that, the list scans instead.
public final class ObjectIndex: Sendable {
    enum Attribute: Hashable, Sendable {
        case label(String)
        case field([String])

        /// An object that cannot be read has no values.
        fileprivate func values(in entry: StoreEntry) -> [String] {
            switch self {
            case .label(let key): (try? entry.decodedMetadata(["labels"]))?.label(key).map { [$0] } ?? []
            case .field(["metadata", "name"]): [entry.name]
            case .field(let path): (try? entry.decoded()).map { FieldSelector.values(of: $0, at: path) } ?? []
            }
        }
    }

    private struct TableName: Hashable {
        let prefix: StoreKey
        let attribute: Attribute
    }

    private final class Table: Sendable {
        struct State {
            var keys: [String: Set<StoreKey>] = [:]
            var values: [StoreKey: [String]] = [:]
            var revision = StoreRevision.initial
            /// `nil` until the table is complete, and after a failure.
            var watch: StoreWatch?
            var hasFailed = false
            /// Sent and replaced at each change of the state.
            var change = Signal()

            mutating func set(_ new: [String], for key: StoreKey) {
                for value in values[key] ?? [] where !new.contains(value) {
                    keys[value]?.remove(key)
                    if keys[value]?.isEmpty == true { keys[value] = nil }
                }
                for value in new { keys[value, default: []].insert(key) }
                values[key] = new.isEmpty ? nil : new
            }
        }

        let state = Mutex(State())

        func update(_ body: (inout State) -> Void) {
            let change = state.withLock { state in
                body(&state)
                defer { state.change = Signal() }
                return state.change
            }
            change.send()
        }
    }

    /// The attributes that tell sites apart, the most selective first.
    static let attributes: [Attribute] =
        ([["metadata", "name"], ["involvedObject", "uid"], ["involvedObject", "name"], ["spec", "clusterName"]]
        + ComputedField.allCases.map { [$0.rawValue] }).map(Attribute.field)
        + [.label(WellKnown.clusterName), .label(SpecRevision.ownerLabel)]
    /// Above this number of objects, a scan costs less than reading each, unless they are in different namespaces.
    private static let keyLimit = 200
    /// How long a list waits for a store whose watches lag behind its reads.
    private static let lag = (attempts: 20, pause: Duration.milliseconds(5))

    private let store: any ResourceStore
    private let time: any TimeSource
    /// `nil` unless ``run()`` runs.
    private let tables = Mutex<[TableName: Table]?>(nil)
    private let requests = AsyncStream.makeStream(of: (TableName, Table).self)

    public init(store: any ResourceStore, time: any TimeSource) {
        self.store = store
        self.time = time
    }

    /// Whether ``run()`` has started, and has not ended.
    public var isRunning: Bool { tables.withLock { $0 != nil } }

    /// Maintains the tables until it is cancelled. Call it once. Without it, all lists scan.
    public func run() async {
        tables.withLock { $0 = [:] }
        await withDiscardingTaskGroup { group in
            for await (name, table) in requests.stream {
                group.addTask { [self] in
                    // The list that scans instead reports the store's error, and the next one builds a new table.
                    try? await follow(name, into: table)
                    tables.withLock { $0?[name] = nil }
                    table.update { $0 = Table.State(hasFailed: true, change: $0.change) }
                }
            }
        }
        for table in tables.withLock({ $0.take() ?? [:] }).values { table.update { $0.hasFailed = true } }
    }

    private func follow(_ name: TableName, into table: Table) async throws {
        var page = try await store.list(name.prefix, at: nil, limit: 1000, after: nil)
        while true {
            let found = page.entries.map { (key: $0.key, values: name.attribute.values(in: $0)) }
            table.state.withLock { state in for entry in found { state.set(entry.values, for: entry.key) } }
            guard page.remaining > 0, let last = page.entries.last else { break }
            page = try await store.list(name.prefix, at: page.revision, limit: 1000, after: last.key)
        }
        let watch = try await store.watch(name.prefix, after: page.revision)
        table.update { state in
            state.revision = page.revision
            state.watch = watch
        }
        for try await event in watch {
            var values: [String] = []
            if case .put(let entry, _) = event { values = name.attribute.values(in: entry) }
            table.update { state in
                if let key = event.key { state.set(values, for: key) }
                state.revision = max(state.revision, event.revision)
            }
        }
    }

    /// Returns all current entries that a query may select; `nil` if only a scan finds them.
    func page(for query: ListQuery) async throws -> StorePage? {
        guard let (attribute, value) = query.indexedTerm,
            let table = table(
                TableName(prefix: StoreKeys.prefix(of: query.definition, namespace: ""), attribute: attribute)),
            let (all, revision) = try await keys(with: value, in: table)
        else { return nil }
        let prefix = query.prefix
        let keys = all.filter { $0.hasPrefix(prefix) }
        guard keys.count <= Self.keyLimit || attribute == .field(["metadata", "name"]) else { return nil }
        var entries: [StoreEntry] = []
        for key in keys.sorted() {
            if let entry = try await store.get(key), entry.revision <= revision {
                entries.append(entry)
            } else {
                entries += try await store.list(key, at: revision, limit: 1, after: nil).entries
            }
        }
        return StorePage(entries: entries, revision: revision, remaining: 0)
    }

    private func table(_ name: TableName) -> Table? {
        tables.withLock { tables in
            if tables != nil, tables?[name] == nil {
                let table = Table()
                tables?[name] = table
                requests.continuation.yield((name, table))
            }
            return tables?[name]
        }
    }

    /// Returns the keys once the table has every write that was acknowledged before the call.
    private func keys(with value: String, in table: Table) async throws -> (Set<StoreKey>, StoreRevision)? {
        let wanted = try await store.currentRevision()
        var previous: StoreRevision?
        var pauses = 0
        while true {
            try Task.checkCancellation()
            let (keys, revision, watch, hasFailed, change) = table.state.withLock {
                ($0.keys[value] ?? [], $0.revision, $0.watch, $0.hasFailed, $0.change)
            }
            if hasFailed || pauses == Self.lag.attempts { return nil }
            if watch != nil, revision >= wanted { return (keys, revision) }
            if watch != nil, revision == previous {
                pauses += 1
                try await time.sleep(for: Self.lag.pause)
            }
            previous = watch == nil ? nil : revision
            watch?.requestProgress()
            await change.wait()
        }
    }
}
