import CorbelAPI
import ResourceStore
import StoreConformance
import Synchronization
import Testing

/// A store with one bug, which the suite must find.
private struct FlawedStore: ResourceStore {
    enum Flaw: CaseIterable {
        case putReliesOnNothing, putIgnoresExpectation, deleteIgnoresExpectation, getForgetsLargeValues,
            listForgetsWhereToGoOn
        case listReadsTheNewest, listHasNoEnd, listCountsNothing, countIsOneOff, prefixIsAFolder, watchMissesTheFirst
        case watchRepeatsTheLast, watchBeginsLate, futureIsAccepted, compactionIsForgotten, revisionLags
        case putJudgesTooEarly, getFillsItsCacheTooLate, commitNamesTheNewest

        /// Flaws that show when clients run concurrently, some of them only then.
        static let races: [Flaw] = [
            .putJudgesTooEarly, .getFillsItsCacheTooLate, .commitNamesTheNewest, .watchRepeatsTheLast,
            .watchMissesTheFirst,
        ]
    }

    let flaw: Flaw
    let store: MemoryStore
    private let cache = Cache()

    init(flaw: Flaw, store: MemoryStore) {
        self.flaw = flaw
        self.store = store
    }

    func get(_ key: StoreKey) async throws -> StoreEntry? {
        if flaw == .getFillsItsCacheTooLate { return try await cache.entry(key, from: store) }
        let entry = try await store.get(key)
        return flaw == .getForgetsLargeValues && entry?.value.count ?? 0 > 1 << 20 ? nil : entry
    }

    func list(
        _ prefix: StoreKey, at revision: StoreRevision?, limit: Int?, after key: StoreKey?
    ) async throws -> StorePage {
        let prefix = flaw == .prefixIsAFolder && !prefix.text.hasSuffix("/") ? StoreKey(prefix.text + "/") : prefix
        let key = flaw == .listForgetsWhereToGoOn ? nil : key
        var moment = flaw == .listReadsTheNewest ? nil : revision
        if flaw == .futureIsAccepted, let requested = moment {
            moment = min(requested, try await store.currentRevision())
        }
        var page = try await store.list(prefix, at: moment, limit: flaw == .listHasNoEnd ? nil : limit, after: key)
        if flaw == .listHasNoEnd, let limit, page.entries.count > limit {
            page.remaining = page.entries.count - limit
            page.entries.removeLast(page.remaining)
        }
        if flaw == .listCountsNothing { page.remaining = 0 }
        return page
    }

    func count(_ prefix: StoreKey) async throws -> Int {
        try await store.count(prefix) + (flaw == .countIsOneOff ? 1 : 0)
    }

    func put(
        _ key: StoreKey, _ value: [UInt8], expecting expectation: StoreExpectation
    ) async throws -> StoreOutcome {
        if flaw == .putReliesOnNothing, case .absentWhile = expectation {
            return try await store.put(key, value, expecting: .absent)
        }
        switch flaw {
        case .putJudgesTooEarly: return try await store.putLate(key, value, expecting: expectation)
        case .getFillsItsCacheTooLate: cache.forget(key)
        case .commitNamesTheNewest:
            let outcome = try await store.put(key, value, expecting: expectation)
            guard case .committed = outcome else { return outcome }
            await Task.yield()
            return .committed(try await store.currentRevision())
        default: break
        }
        guard flaw == .putIgnoresExpectation, let current = try await store.get(key) else {
            return try await store.put(key, value, expecting: expectation)
        }
        return try await store.put(key, value, expecting: .revision(current.revision))
    }

    func delete(_ key: StoreKey, expecting revision: StoreRevision) async throws -> StoreOutcome {
        cache.forget(key)
        guard flaw == .deleteIgnoresExpectation, let current = try await store.get(key) else {
            return try await store.delete(key, expecting: revision)
        }
        return try await store.delete(key, expecting: current.revision)
    }

    func watch(_ prefix: StoreKey, after revision: StoreRevision?) async throws -> StoreWatch {
        let current = try await store.currentRevision()
        switch flaw {
        case .watchMissesTheFirst: return try await store.watch(prefix, after: revision.map { min($0.next, current) })
        case .watchRepeatsTheLast:
            return try await store.watch(prefix, after: revision.map { max(.initial, StoreRevision($0.rawValue - 1)) })
        case .watchBeginsLate: return try await store.watch(prefix, after: nil)
        default: return try await store.watch(prefix, after: revision)
        }
    }

    func compact(_ revision: StoreRevision) async throws {
        if flaw != .compactionIsForgotten { try await store.compact(revision) }
    }

    func currentRevision() async throws -> StoreRevision {
        let revision = try await store.currentRevision()
        return flaw == .revisionLags ? max(.initial, StoreRevision(revision.rawValue - 1)) : revision
    }
}

/// Keeps the last read entry of each key until the next write. This is correct only if reads and writes never
/// overlap.
private final class Cache: Sendable {
    private let entries = Mutex<[StoreKey: StoreEntry]>([:])

    func entry(_ key: StoreKey, from store: MemoryStore) async throws -> StoreEntry? {
        if let entry = entries.withLock({ $0[key] }) { return entry }
        let entry = try await store.get(key)
        // Long enough for a few concurrent writes.
        for _ in 0..<20 { await Task.yield() }
        entries.withLock { $0[key] = entry }
        return entry
    }

    func forget(_ key: StoreKey) { entries.withLock { $0[key] = nil } }
}

extension MemoryStore {
    /// Checks the expectation, and then replaces whatever the key contains by now, so that an update in between
    /// is lost.
    fileprivate func putLate(
        _ key: StoreKey, _ value: [UInt8], expecting expectation: StoreExpectation
    ) async throws -> StoreOutcome {
        let checked = try await get(key)
        switch expectation {
        case .revision(let revision) where checked?.revision == revision: break
        default: return try await put(key, value, expecting: expectation)
        }
        await Task.yield()
        let current = try await get(key)
        return try await put(key, value, expecting: current.map { .revision($0.revision) } ?? .absent)
    }
}

@Suite("Conformance suite")
struct FlawedStoreTests {
    @Test("The suite finds every planted bug", .timeLimit(.minutes(4)), arguments: FlawedStore.Flaw.allCases)
    private func findsPlantedBugs(_ flaw: FlawedStore.Flaw) async {
        for check in StoreCheck.all {
            do {
                try await check.run(on: FlawedStore(flaw: flaw, store: MemoryStore(limits: check.limits)))
            } catch {
                return
            }
        }
        Issue.record("no check notices \(flaw)")
    }

    @Test("The suite finds races by the history of the clients alone", arguments: FlawedStore.Flaw.races)
    private func findsRaces(_ flaw: FlawedStore.Flaw) async {
        let check = StoreCheck.histories
        await #expect(throws: ConformanceFailure.self) {
            try await check.run(on: FlawedStore(flaw: flaw, store: MemoryStore(limits: check.limits)))
        }
    }

    @Test("The names of the checks are unique")
    func checkNamesAreUnique() {
        #expect(Set(StoreCheck.all.map(\.name)).count == StoreCheck.all.count)
    }
}
