import CorbelAPI
import GRDB
import ResourceStore
import TestSupport
import Testing

@testable import StoreSQLite

@Suite("SQLiteStore compaction")
struct SQLiteCompactionTests {
    @Test("Compaction leaves one row for each object, and the newest row")
    func keepsCurrentAndNewestRows() async throws {
        try await ScratchDirectory.with { directory in
            let store = try SQLiteStore(directory: directory)
            let last = try await churn(store, rounds: 300)
            #expect(try await changes(store) == 900)
            try await store.compact(last)
            #expect(try await changes(store) == 2)
            #expect(try await store.list("/").entries.map(\.key) == ["/kept"])
            #expect(try await store.put("/next", [], expecting: .absent) == .committed(last.next))
            try await store.compact(last.next)
            #expect(try await changes(store) == 2)
        }
    }

    @Test("An interrupted compaction continues with the next one")
    func resumesInterruptedCompaction() async throws {
        try await ScratchDirectory.with { directory in
            let last = try await interrupted(SQLiteStore(directory: directory))
            let store = try SQLiteStore(directory: directory)
            #expect(try await changes(store) > 2)
            await #expect(throws: (any Error).self) { _ = try await store.watch("/", after: 5) }
            try await store.compact(5)
            #expect(try await changes(store) == 2)
            #expect(try await store.currentRevision() == last)
        }
    }

    @Test("Writers continue during a compaction", .timeLimit(.minutes(5)))
    func writersContinue() async throws {
        try await ScratchDirectory.with { directory in
            let store = try SQLiteStore(directory: directory)
            let last = try await churn(store, rounds: 1000)
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await store.compact(last) }
                for index in 0..<200 {
                    group.addTask { _ = try await store.put("/during/\(index)", [1], expecting: .absent) }
                }
                try await group.waitForAll()
            }
            #expect(try await store.count("/during/") == 200)
            #expect(try await changes(store) == 201)
        }
    }

    @Test("The database reuses the room of removed rows, and stops growing")
    func reusesFreedPages() async throws {
        try await ScratchDirectory.with { directory in
            let store = try SQLiteStore(directory: directory)
            var revisions: [StoreRevision?] = Array(repeating: nil, count: 50)
            var pages: [Int] = []
            for round in 0..<8 {
                for index in 0..<400 {
                    let place = index % revisions.count
                    let expectation = revisions[place].map { StoreExpectation.revision($0) } ?? .absent
                    let value = [UInt8](repeating: UInt8(round), count: 2000 + 10 * place)
                    revisions[place] = try revision(
                        try await store.put("/o/\(place)", value, expecting: expectation))
                }
                try await store.compact(try await store.currentRevision())
                pages.append(try await store.pool.read { try Int.fetchOne($0, sql: "PRAGMA page_count") } ?? 0)
            }
            #expect(pages[7] <= pages[1] + pages[1] / 10, "\(pages)")
        }
    }

    private func interrupted(_ store: SQLiteStore) async throws -> StoreRevision {
        let last = try await churn(store, rounds: 400)
        try await store.pool.write { db in
            try db.startCompaction(last)
            _ = try db.compactStep()
        }
        return last
    }

    /// Each round changes one object, and creates and removes another. Returns the revision of the last removal.
    private func churn(_ store: SQLiteStore, rounds: Int) async throws -> StoreRevision {
        async let changed: Void = change("/kept", rounds, in: store)
        var last = StoreRevision.initial
        for _ in 1..<rounds { last = try await createAndRemove("/gone", in: store) }
        try await changed
        last = try await createAndRemove("/gone", in: store)
        return last
    }

    private func change(_ key: StoreKey, _ times: Int, in store: SQLiteStore) async throws {
        var expectation = StoreExpectation.absent
        for _ in 0..<times {
            let outcome = try await store.put(key, [1], expecting: expectation)
            expectation = .revision(try revision(outcome))
        }
    }

    private func createAndRemove(_ key: StoreKey, in store: SQLiteStore) async throws -> StoreRevision {
        let created = try revision(try await store.put(key, [1], expecting: .absent))
        return try revision(try await store.delete(key, expecting: created))
    }

    private func revision(_ outcome: StoreOutcome) throws -> StoreRevision {
        guard case .committed(let revision) = outcome else { throw StatusError(.internalError, "\(outcome)") }
        return revision
    }

    private func changes(_ store: SQLiteStore) async throws -> Int {
        try await store.pool.read { try Int.fetchOne($0, sql: "SELECT count(*) FROM change") ?? 0 }
    }
}
