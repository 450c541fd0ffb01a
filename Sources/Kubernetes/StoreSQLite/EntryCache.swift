import ResourceStore
import Synchronization

/// A cache of the entries that were written or read last, so that most gets do not query the database.
///
/// It never lags behind acknowledged writes: a commit is in the cache before its writers learn of it. It holds
/// entries up to a number of bytes, and then drops the older half at once.
final class EntryCache: Sendable {
    /// The entries by key; `nil` for a deleted key.
    private typealias Entries = [StoreKey: StoreEntry?]

    private struct State {
        var young: Entries = [:]
        var old: Entries = [:]
        /// The size of `young`.
        var bytes = 0
        /// How often entries were dropped.
        var evictions = 0

        func entry(_ key: StoreKey) -> StoreEntry?? { young[key] ?? old[key] }

        mutating func set(_ key: StoreKey, _ entry: StoreEntry?, limit: Int) {
            let size = Self.size(of: key, entry)
            if let replaced = young[key] { bytes -= Self.size(of: key, replaced) }
            if bytes + size > limit / 2 {
                old = young
                young = [:]
                bytes = 0
                evictions += 1
            }
            young.updateValue(entry, forKey: key)
            bytes += size
        }

        private static func size(of key: StoreKey, _ entry: StoreEntry?) -> Int {
            key.utf8.count + (entry?.value.count ?? 0) + 100
        }
    }

    private let limit: Int
    private let state = Mutex(State())

    init(limit: Int) { self.limit = limit }

    /// Adds committed changes, before watches and writers learn of them.
    func apply(_ events: [StoreEvent]) {
        state.withLock { state in
            for event in events {
                switch event {
                case .put(let entry, _): state.set(entry.key, entry, limit: limit)
                case .delete(_, let last): state.set(last.key, nil, limit: limit)
                case .progress: continue
                }
            }
        }
    }

    /// Returns the entry of a key, from the database if it is not cached.
    func entry(_ key: StoreKey, _ read: () async throws -> StoreEntry?) async throws -> StoreEntry? {
        let (known, evictions) = state.withLock { ($0.entry(key), $0.evictions) }
        if let known { return known }
        guard let entry = try await read() else { return nil }
        state.withLock { state in
            // A commit in the meantime takes precedence. If entries were dropped since, it may have been among them.
            guard state.evictions == evictions, state.entry(key) == nil else { return }
            state.set(key, entry, limit: limit)
        }
        return entry
    }

    func removeAll() {
        state.withLock { state in
            state = State(evictions: state.evictions + 1)
        }
    }
}
