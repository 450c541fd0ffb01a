import Disruption
import Effects
import HostStateMachine
import TestSupport
import Testing

@testable import HostStorage

@Suite("Files that a host keeps on its disk")
struct StateStoreTests {
    private func record(_ files: MemoryFiles) -> StateStore {
        StateStore(directory: "/var/lib/corbel", files: files)
    }

    @Test("An oversized journal is read at both ends, and does not keep the agent from starting")
    func longJournal() async throws {
        let (files, path) = (MemoryFiles(), "/var/lib/corbel/journal")
        #expect(try await record(files).journal() == nil)
        let (first, last) = (Array("first\n".utf8), Array("last\n".utf8))
        try await files.writeDurably(path, first + last, mode: 0o600)
        #expect(try await record(files).journal() == first + last)
        let filling = [UInt8](repeating: 0, count: StateStore.journalLimit)
        try await files.writeDurably(path, first + filling + last, mode: 0o600)
        let read = try #require(try await record(files).journal())
        #expect(read.starts(with: first) && read.suffix(last.count) == last[...])
        #expect(read.count == StateStore.journalLimit + 1 && read[StateStore.journalLimit / 2] == 10)
    }

    @Test("A part of the journal that the disk cannot read costs only the entries in it")
    func unreadableJournal() async throws {
        let (files, path) = (MemoryFiles(), "/var/lib/corbel/journal")
        let entries = (100..<400).map { JournalEntry.failedImage(digest: "sha256:\($0)") }
        try await files.writeDurably(path, HostJournal.encode(entries), mode: 0o600)
        files.damage(path, at: 5000)
        let replay = HostJournal.replay(try #require(try await record(files).journal()))
        #expect((150..<300).contains(replay.entries))
        #expect(replay.record.failedImages.first == "sha256:100" && replay.record.failedImages.last == "sha256:399")
        #expect(replay.damage != nil && replay.damage != .tornTail, "the state machine rewrites a damaged journal")
    }

    @Test("The two newest snapshots of etcd are kept, whatever their names")
    func keepsTwoNewestSnapshots() async throws {
        let files = MemoryFiles(["/var/lib/corbel/snapshots/before-all.db": ""])
        for name in ["z", "y", "x", "x", "a"] {
            let path = try await record(files).preparePath(forSnapshot: name, of: 10)
            // An interrupted attempt leaves this file.
            try await files.writeDurably(path + ".part", [], mode: 0o600)
            try await files.writeDurably(path, [], mode: 0o600)
        }
        let kept = try await files.list("/var/lib/corbel/snapshots").map(\.name)
        #expect(kept.filter { $0.hasSuffix(".db") } == ["3-x.db", "4-a.db"])
        #expect(kept.count == 3, "\(kept)")
    }

    @Test("A snapshot leaves room for etcd itself")
    func snapshotLeavesReserve() async throws {
        let files = MemoryFiles(freeBytes: DiskBudget.reserve + 10)
        _ = try await record(files).preparePath(forSnapshot: "a", of: 10)
        let error = await #expect(throws: EffectError.self) {
            _ = try await record(files).preparePath(forSnapshot: "a", of: 11)
        }
        #expect(error?.code == .noSpace)
    }
}
