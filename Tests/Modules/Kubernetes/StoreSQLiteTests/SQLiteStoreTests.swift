import CorbelAPI
import Foundation
import GRDB
import ResourceStore
import TestSupport
import Testing

@testable import StoreSQLite

@Suite("SQLiteStore", .timeLimit(.minutes(5)))
struct SQLiteStoreTests {
    @Test("Acknowledged writes are there after the store was dropped and opened again")
    func writesSurviveReopening() async throws {
        try await ScratchDirectory.with { directory in
            let (kept, removal) = try await fill(SQLiteStore(directory: directory))
            let store = try SQLiteStore(directory: directory)
            #expect(try await store.list("/").entries == [kept])
            #expect(try await store.currentRevision() == removal)
            #expect(try await store.put("/b", [2], expecting: .absent) == .committed(removal.next))
        }
    }

    @Test("Only the owner can read the database and its log, whoever may enter the directory")
    func filesAreOwnerOnly() async throws {
        try await ScratchDirectory.with { directory in
            let store = try SQLiteStore(directory: directory)
            _ = try await fill(store)
            for suffix in ["", "-wal", "-shm"] {
                let file = try FileManager.default.attributesOfItem(atPath: directory + "/store.sqlite" + suffix)
                #expect(file[.posixPermissions] as? Int == 0o600, "\(suffix)")
            }
        }
    }

    @Test("A watch resumes after a restart")
    func watchResumesAfterRestart() async throws {
        try await ScratchDirectory.with { directory in
            let (kept, removal) = try await fill(SQLiteStore(directory: directory))
            let store = try SQLiteStore(directory: directory)
            let watch = try await store.watch("/", after: kept.revision)
            let gone = StoreEntry("/gone", [1], kept.revision.next)
            let events = watch.makeAsyncIterator()
            #expect(try await events.next() == .put(gone, previous: nil))
            #expect(try await events.next() == .delete(revision: removal, last: gone))
        }
    }

    @Test("A watch that catches up reads about a megabyte at a time, and at least one change")
    func boundsHistoryBatches() async throws {
        try await ScratchDirectory.with { directory in
            let store = try SQLiteStore(directory: directory)
            for (index, size) in [1_200_000, 400_000, 400_000, 400_000, 400_000].enumerated() {
                _ = try await store.put("/\(index)", [UInt8](repeating: 0, count: size), expecting: .absent)
            }
            let last = try await store.currentRevision()
            var position = StoreRevision.initial
            var counts: [Int] = []
            while position < last {
                let batch = try await store.pool.read { [position] in
                    try $0.history(KeyRange("/"), after: position)
                }
                position = batch.revision
                counts.append(batch.events.count)
            }
            #expect(counts == [1, 3, 1])
        }
    }

    @Test("Opening a database with an older schema sets the current version")
    func migratesOlderSchema() async throws {
        try await ScratchDirectory.with { directory in
            let path = directory + "/store.sqlite"
            let kept: StoreEntry
            do {
                let store = try SQLiteStore(directory: directory)
                (kept, _) = try await fill(store)
                // A store that is only dropped may still hold the lock under which its last connection closes.
                try store.close()
            }
            try DatabaseQueue(path: path).inDatabase { try $0.execute(sql: "PRAGMA user_version = -1") }
            let store = try SQLiteStore(directory: directory)
            #expect(try await store.list("/").entries == [kept])
            try store.close()
            let version = try DatabaseQueue(path: path).inDatabase { try Int.fetchOne($0, sql: "PRAGMA user_version") }
            #expect(version == SQLiteStore.schemaVersion)
        }
    }

    @Test("A database with a newer schema is refused and left unchanged")
    func rejectsNewerSchema() async throws {
        try await ScratchDirectory.with { directory in
            let path = directory + "/store.sqlite"
            try DatabaseQueue(path: path).write { db in
                try db.execute(sql: "CREATE TABLE future (x); PRAGMA user_version = 99")
            }
            let before = try Data(contentsOf: URL(fileURLWithPath: path))
            let error = #expect(throws: StatusError.self) { try SQLiteStore(directory: directory) }
            #expect(error?.message.contains("version 99") == true)
            #expect(error?.message.contains("restore the backup") == true)
            #expect(error?.message.contains(path) == true)
            #expect(try Data(contentsOf: URL(fileURLWithPath: path)) == before)
        }
    }

    @Test("A file that is not a database is refused and left unchanged")
    func rejectsNonDatabase() async throws {
        try await ScratchDirectory.with { directory in
            let url = URL(fileURLWithPath: directory + "/store.sqlite")
            let text = Data(String(repeating: "no database at all\n", count: 100).utf8)
            try text.write(to: url)
            let error = #expect(throws: StatusError.self) { try SQLiteStore(directory: directory) }
            #expect(error?.reason == .internalError)
            #expect(try Data(contentsOf: url) == text)
        }
    }

    @Test(
        "A truncated database is refused and left unchanged",
        arguments: [
            (0..<1, "it has 1 bytes"), (0..<511, "it has 511 bytes"), (0..<4096, "malformed"),
            (0..<12_288, "malformed"),
        ])
    func rejectsTruncatedDatabase(kept: Range<Int>, says part: String) async throws {
        try await ScratchDirectory.with { directory in
            do {
                let store = try SQLiteStore(directory: directory)
                _ = try await fill(store)
                // An open connection would leave a part of the database in the log.
                try store.close()
            }
            let url = URL(fileURLWithPath: directory + "/store.sqlite")
            let whole = try Data(contentsOf: url)
            try #require(whole.count > kept.upperBound)
            try whole[kept].write(to: url)
            let error = #expect(throws: StatusError.self) { try SQLiteStore(directory: directory) }
            #expect(error?.reason == .internalError)
            #expect(error?.message.contains(url.path) == true, "\(error?.message ?? "")")
            #expect(error?.message.contains(part) == true, "\(error?.message ?? "")")
            #expect(try Data(contentsOf: url) == whole[kept])
        }
    }

    @Test("A write interrupted before the database was in WAL mode is rolled back, and the store starts again")
    func rollsBackInterruptedFirstStart() async throws {
        try await ScratchDirectory.with { directory in
            let path = directory + "/store.sqlite"
            let running = directory + "/running.sqlite"
            try DatabaseQueue(path: running).inDatabase { db in
                // With a cache of one page, half of the transaction is in the file.
                try db.execute(sql: "PRAGMA cache_size = 1; BEGIN; CREATE TABLE half (x)")
                try db.execute(sql: "INSERT INTO half VALUES (zeroblob(100000))")
                for suffix in ["", "-journal"] {
                    try FileManager.default.copyItem(atPath: running + suffix, toPath: path + suffix)
                }
                try db.execute(sql: "ROLLBACK")
            }
            let store = try SQLiteStore(directory: directory)
            #expect(try await store.put("/a", [1], expecting: .absent) == .committed(2))
        }
    }

    @Test("A second opener gets an error that names the directory in use, and the store once the first has closed it")
    func rejectsSecondOpener() async throws {
        try await ScratchDirectory.with { directory in
            do {
                let store = try SQLiteStore(directory: directory)
                let error = #expect(throws: StatusError.self) { try SQLiteStore(directory: directory) }
                #expect(error?.reason == .conflict)
                #expect(error?.message.contains(directory) == true)
                #expect(try await store.put("/a", [1], expecting: .absent) == .committed(2))
                try store.close()
            }
            #expect(try await SQLiteStore(directory: directory).get("/a")?.value == [1])
        }
    }

    @Test("A closed store is one complete file, even if it is still referenced, and refuses further calls")
    func closeLeavesOneFile() async throws {
        try await ScratchDirectory.with { directory in
            let store = try SQLiteStore(directory: directory)
            let watch = try await store.watch("/", after: nil)
            _ = try await store.put("/a", [1], expecting: .absent)
            _ = try await store.get("/a")
            try store.close()
            let alone = directory + "/alone.sqlite"
            try FileManager.default.copyItem(atPath: directory + "/store.sqlite", toPath: alone)
            #expect(try await DatabaseQueue(path: alone).read { try $0.entry("/a") }?.value == [1])
            await #expect(throws: StatusError.self) { try await store.put("/b", [2], expecting: .absent) }
            await #expect(throws: StatusError.self) { try await store.get("/a") }
            withExtendedLifetime(watch) {}
        }
    }

    @Test("Commits are flushed to disk")
    func flushesCommits() async throws {
        try await ScratchDirectory.with { directory in
            let store = try SQLiteStore(directory: directory)
            let settings = try await store.pool.writeWithoutTransaction { db in
                [
                    try String.fetchOne(db, sql: "PRAGMA journal_mode"),
                    try String.fetchOne(db, sql: "PRAGMA synchronous"),
                ]
            }
            #expect(settings == ["wal", "2"])
        }
    }

    @Test("Concurrent writes share commits, and each has its own outcome")
    func sharesCommits() async throws {
        try await ScratchDirectory.with { directory in
            let store = try SQLiteStore(directory: directory)
            let outcomes = try await withThrowingTaskGroup(of: StoreOutcome.self) { group in
                for index in 0..<400 {
                    group.addTask { try await store.put("/\(index / 2)", [UInt8(index % 2)], expecting: .absent) }
                }
                return try await group.reduce(into: []) { $0.append($1) }
            }
            let committed = outcomes.filter { if case .committed = $0 { true } else { false } }
            #expect(committed.count == 200)
            #expect(store.statistics.writes == 200)
            #expect(store.statistics.commits < 100)
        }
    }

    @Test("A write that the database cannot apply fails alone, even if it shares a commit with others")
    func isolatesFailedWrite() async throws {
        try await ScratchDirectory.with { directory in
            let store = try SQLiteStore(directory: directory)
            try await store.pool.writeWithoutTransaction { db in
                try db.execute(
                    sql: """
                        CREATE TRIGGER damage BEFORE INSERT ON change WHEN NEW.value = x'00'
                        BEGIN SELECT RAISE(ABORT, 'damaged'); END
                        """)
            }
            try await withThrowingTaskGroup(of: Void.self) { group in
                for index in 0..<400 {
                    group.addTask {
                        if index % 40 == 0 {
                            await #expect(throws: StatusError.self) {
                                try await store.put("/\(index)", [0], expecting: .absent)
                            }
                        } else {
                            _ = try await store.put("/\(index)", [1], expecting: .absent)
                        }
                    }
                }
                try await group.waitForAll()
            }
            #expect(try await store.count("/") == 390)
        }
    }

    @Test("On a full disk, writes fail and reads work; writes succeed again once there is space")
    func recoversFromFullDisk() async throws {
        try await ScratchDirectory.with { directory in
            let store = try SQLiteStore(directory: directory)
            try await limit(store, pages: 64)
            let error = try await #require(firstFailure(of: store))
            #expect(error.reason == .serviceUnavailable)
            #expect(error.message.contains("full"))
            let before = try await store.list("/")
            #expect(before.revision.rawValue == Int64(before.entries.count) + 1)
            try await limit(store, pages: 1_000_000)
            #expect(try await store.put("/after", [1], expecting: .absent) == .committed(before.revision.next))
            let watch = try await store.watch("/", after: before.revision)
            let events = watch.makeAsyncIterator()
            #expect(try await events.next()?.revision == before.revision.next)
        }
    }

    /// Leaves one object. The history consists of its creation, and the creation and removal of another one.
    private func fill(_ store: SQLiteStore) async throws -> (kept: StoreEntry, removal: StoreRevision) {
        #expect(try await store.put("/a", [1], expecting: .absent) == .committed(2))
        #expect(try await store.put("/gone", [1], expecting: .absent) == .committed(3))
        #expect(try await store.delete("/gone", expecting: 3) == .committed(4))
        return (StoreEntry("/a", [1], 2), 4)
    }

    private func limit(_ store: SQLiteStore, pages: Int) async throws {
        try await store.pool.writeWithoutTransaction { db in
            try db.execute(sql: "PRAGMA max_page_count = \(pages)")
        }
    }

    private func firstFailure(of store: SQLiteStore) async throws -> StatusError? {
        for index in 0..<1000 {
            do {
                _ = try await store.put("/\(index)", [UInt8](repeating: 7, count: 2000), expecting: .absent)
            } catch let error as StatusError {
                return error
            }
        }
        return nil
    }
}
