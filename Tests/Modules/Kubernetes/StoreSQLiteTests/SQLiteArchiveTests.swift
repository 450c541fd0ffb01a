import CorbelAPI
import Foundation
import ResourceStore
import TestSupport
import Testing

@testable import StoreSQLite

@Suite("SQLiteArchive", .timeLimit(.minutes(5)))
struct SQLiteArchiveTests {
    /// Opens a store, and returns every object in it.
    private func entries(in directory: String) async throws -> [StoreEntry] {
        let store = try SQLiteStore(directory: directory)
        defer { try? store.close() }
        return try await store.list("/").entries
    }

    @Test("A copy shows a single moment, even during writes")
    func copiesUnderLoad() async throws {
        try await ScratchDirectory.with { directory in
            let store = try SQLiteStore(directory: directory + "/old")
            try await ScratchDirectory.with { other in
                try await withThrowingTaskGroup(of: Void.self) { group in
                    group.addTask {
                        // Each pair is written in order, so that a copy with only the second entry would be
                        // inconsistent.
                        for number in 0..<300 {
                            _ = try await store.put("/first/\(number)", [1], expecting: .absent)
                            _ = try await store.put("/second/\(number)", [2], expecting: .absent)
                        }
                    }
                    group.addTask { try SQLiteArchive.copy(storeIn: directory + "/old", to: other + "/store.sqlite") }
                    try await group.waitForAll()
                }
                let contents = try SQLiteArchive.check(other + "/store.sqlite")
                let copied = try await entries(in: other)
                #expect(copied.count == contents.objects)
                let (first, second) = (copied.count { $0.value == [1] }, copied.count { $0.value == [2] })
                #expect(first == second || first == second + 1)
            }
        }
    }

    @Test("A new history keeps every object, and refuses the revisions of the old one")
    func startsNewHistory() async throws {
        try await ScratchDirectory.with { directory in
            let last = try await fill(directory)
            let before = try await entries(in: directory)
            let contents = try SQLiteArchive.resetHistory(storeIn: directory)
            #expect(contents.objects == 5)
            #expect(contents.revision.rawValue == last.rawValue + SQLiteArchive.leap)
            let new = try SQLiteStore(directory: directory)
            #expect(try await new.list("/").entries == before)
            #expect(try await new.currentRevision() == contents.revision)
            for old in [before[0].revision, last, last.next] {
                await #expect(throws: StatusError.self) { _ = try await new.watch("/", after: old) }
            }
            try await expectWorking(new, after: contents.revision)
        }
    }

    /// Writes five objects, and a sixth that is deleted. Returns the revision of its deletion, and releases the
    /// store.
    private func fill(_ directory: String) async throws -> StoreRevision {
        let store = try SQLiteStore(directory: directory)
        for number in 0..<5 { _ = try await store.put("/kept/\(number)", [1], expecting: .absent) }
        _ = try await store.put("/gone", [], expecting: .absent)
        _ = try await store.delete("/gone", expecting: try await store.currentRevision())
        return try await store.currentRevision()
    }

    /// Expects writes, watches and compaction to work with the row that contains the revision.
    private func expectWorking(_ store: SQLiteStore, after revision: StoreRevision) async throws {
        let watch = try await store.watch("/", after: revision)
        let old = try #require(try await store.get("/kept/0")).revision
        #expect(try await store.put("/kept/0", [2], expecting: .revision(old)) == .committed(revision.next))
        #expect(try await watch.first { _ in true }?.revision == revision.next)
        try await store.compact(revision.next)
        #expect(try await store.count("/") == 5)
        #expect(try await store.currentRevision() == revision.next)
    }

    @Test("A missing file is refused with its path")
    func rejectsMissingFile() async throws {
        try await ScratchDirectory.with { directory in
            let path = directory + "/store.sqlite"
            let unchecked = #expect(throws: StatusError.self) { try SQLiteArchive.check(path) }
            let uncopied = #expect(throws: StatusError.self) {
                try SQLiteArchive.copy(storeIn: directory, to: directory + "/copy.sqlite")
            }
            for error in [unchecked, uncopied] {
                #expect(error?.reason == .notFound)
                #expect(error?.message.contains(path) == true)
            }
        }
    }

    @Test(
        "A damaged file is refused with its path and the damage",
        arguments: [(true, "malformed"), (false, "overflow list length")])
    func rejectsDamagedFile(isCutOff: Bool, damage: String) async throws {
        try await ScratchDirectory.with { directory in
            let store = try SQLiteStore(directory: directory)
            // Fills the second half of the file, so that only a check of every page notices the damage.
            _ = try await store.put("/large", [UInt8](repeating: 1, count: 300_000), expecting: .absent)
            let path = directory + "/copy.sqlite"
            try SQLiteArchive.copy(storeIn: directory, to: path)
            var bytes = try Data(contentsOf: URL(fileURLWithPath: path))
            let half = bytes.count / 2..<bytes.count
            if isCutOff { bytes.removeSubrange(half) } else { bytes.resetBytes(in: half) }
            try bytes.write(to: URL(fileURLWithPath: path))
            let error = #expect(throws: StatusError.self) { try SQLiteArchive.check(path) }
            #expect(error?.reason == .internalError)
            #expect(error?.message.contains(path) == true, "\(error?.message ?? "")")
            #expect(error?.message.contains(damage) == true, "\(error?.message ?? "")")
        }
    }
}
