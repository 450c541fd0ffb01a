import APICore
import Synchronization

/// A store in memory, without persistence. For tests, and for state that can be rebuilt from elsewhere.
///
/// Its history is bounded: beyond `historyLimit` changes, the oldest are compacted automatically.
public final class MemoryStore: ResourceStore {
    fileprivate struct State {
        var entries = OrderedEntries()
        var log = RevisionLog()
        var revision = StoreRevision.initial
    }

    private static let historyLimit = 100_000

    private let broadcaster: WatchBroadcaster
    private let state = Mutex(State())

    public init(limits: WatchLimits = WatchLimits()) {
        broadcaster = WatchBroadcaster(at: .initial, limits: limits)
    }

    public func get(_ key: StoreKey) async throws -> StoreEntry? { state.withLock { $0.entries[key] } }

    public func list(
        _ prefix: StoreKey, at revision: StoreRevision?, limit: Int?, after key: StoreKey?
    ) async throws -> StorePage {
        try state.withLock { try $0.list(prefix, at: revision, limit: limit, after: key) }
    }

    public func count(_ prefix: StoreKey) async throws -> Int {
        state.withLock { state in state.entries.entries(prefix, after: nil).reduce(0) { count, _ in count + 1 } }
    }

    public func put(
        _ key: StoreKey, _ value: [UInt8], expecting expectation: StoreExpectation
    ) async throws -> StoreOutcome {
        write { state in
            let current = state.entries[key]
            guard expectation.isMet(by: current?.revision, revision: { state.entries[$0]?.revision }) else {
                return .mismatch(current)
            }
            let entry = StoreEntry(key, value, state.revision.next)
            state.entries.update(entry)
            return .written(.put(entry, previous: current))
        }
    }

    public func delete(_ key: StoreKey, expecting revision: StoreRevision) async throws -> StoreOutcome {
        write { state in
            let current = state.entries[key]
            guard let current, current.revision == revision else { return .mismatch(current) }
            state.entries.remove(key)
            return .written(.delete(revision: state.revision.next, last: current))
        }
    }

    public func watch(_ prefix: StoreKey, after revision: StoreRevision?) async throws -> StoreWatch {
        if let revision { try state.withLock { try $0.check(revision) } }
        return try await broadcaster.watch(prefix, after: revision) { [self] prefix, position in
            try state.withLock { try $0.history(prefix, after: position) }
        }
    }

    public func compact(_ revision: StoreRevision) async throws {
        try state.withLock { state in
            if revision > state.revision { throw StatusError.revisionTooLarge(revision, current: state.revision) }
            state.log.trim(through: revision)
            broadcaster.compact(revision)
        }
    }

    public func freshness(of prefix: StoreKey, since revision: StoreRevision?) async throws -> StoreFreshness {
        broadcaster.freshness(of: prefix, since: revision)
    }

    public func currentRevision() async throws -> StoreRevision { state.withLock { $0.revision } }

    private enum Attempt {
        case written(StoreEvent)
        case mismatch(StoreEntry?)
    }

    /// Publishes the change under the same lock, so that watches receive changes in the order of their revisions.
    private func write(_ body: (inout State) -> Attempt) -> StoreOutcome {
        state.withLock { state in
            switch body(&state) {
            case .mismatch(let current): return .mismatch(current: current)
            case .written(let event):
                state.revision = event.revision
                state.log.append(event)
                state.log.trim(toCount: Self.historyLimit, bytes: .max)
                broadcaster.publish([event])
                return .committed(event.revision)
            }
        }
    }
}

extension MemoryStore.State {
    /// The number of changes that a watch reads at a time while it catches up.
    private static let historyBatchSize = 500

    func check(_ revision: StoreRevision) throws {
        try revision.check(compacted: log.floor, current: self.revision)
    }

    func list(_ prefix: StoreKey, at revision: StoreRevision?, limit: Int?, after key: StoreKey?) throws -> StorePage {
        let moment = revision ?? self.revision
        try check(moment)
        var page = StorePage(entries: [], revision: moment, remaining: 0)
        var budget = PageBudget(limit: limit)
        for entry in states(prefix, at: moment, after: key) {
            if budget.admit(entry) { page.entries.append(entry) } else { page.remaining += 1 }
        }
        return page
    }

    func history(_ prefix: StoreKey, after position: StoreRevision) throws -> StoreHistory {
        try check(position)
        let events = log.events(prefix, after: position, limit: Self.historyBatchSize)
        let last = events.count < Self.historyBatchSize ? nil : events.last
        return StoreHistory(events: events, through: last?.revision ?? revision)
    }

    /// Returns the entries as they were at a revision: the current ones, with later changes undone.
    private func states(_ prefix: StoreKey, at moment: StoreRevision, after key: StoreKey?) -> any Sequence<StoreEntry>
    {
        let current = entries.entries(prefix, after: key)
        let changed = log.states(prefix, at: moment)
        if changed.isEmpty { return current }
        let restored = changed.values.compactMap { $0 }.filter { entry in key.map { entry.key > $0 } ?? true }
        return (current.filter { changed[$0.key] == nil } + restored).sorted { $0.key < $1.key }
    }
}
