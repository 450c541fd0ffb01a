import CorbelAPI
import Effects
import TestSupport
import Testing

@testable import Audit

@Suite("Audit files", .timeLimit(.minutes(1)))
struct AuditLogTests {
    @Test("Files are rotated, the oldest are deleted, and the chain continues")
    func rotation() async throws {
        let world = try await World.written(200, fileBytes: 4000, fileCount: 3)
        #expect(world.logs.count == 3)
        let report = try await world.verify()
        #expect(report.isIntact, "\(report.findings)")
        #expect(report.last == 201 && (report.first ?? 0) > 100)
        // A file that the rotation has not deleted is missed.
        try await world.files.remove(try #require(world.logs.first))
        #expect(try await world.verify().findings.map(\.kind) == [.removed])
    }

    @Test("A missing file in the middle is detected")
    func middle() async throws {
        let world = try await World.written(100, fileBytes: 4000)
        try await world.files.remove(world.logs[1])
        #expect(try await world.verify().findings.map(\.kind) == [.removed])
    }

    @Test("Another process continues the chain")
    func reopened() async throws {
        let world = try await World.written(9)
        let log = try await world.open()
        await log.record(world.record("later"))
        await log.synchronize()
        let report = try await world.verify()
        #expect(report.findings.isEmpty && report.last == 12)
    }

    @Test("A line that lacks only its line break counts")
    func withoutEnd() async throws {
        let world = try await World.written(9)
        let path = try #require(world.logs.first)
        let digest = try await world.verify().digest
        let next = AuditLine.encode(["event": "request"], sequence: 11, previous: digest).bytes
        let whole = Array((world.files.texts[path] ?? "").utf8)
        try await world.files.writeDurably(path, whole + next.dropLast(), mode: 0o600)
        let log = try await world.open()
        await log.synchronize()
        let report = try await world.verify()
        #expect(report.findings.isEmpty && report.last == 12, "\(report.findings)")
    }

    @Test("A partial line is reported, and the chain continues", arguments: [1, 60, 150])
    func torn(count: Int) async throws {
        let world = try await World.written(9)
        let path = try #require(world.logs.first)
        let whole = Array((world.files.texts[path] ?? "").utf8)
        // The process ended while it wrote a line, so that the file has some of its bytes, but not its end.
        let digest = try await world.verify().digest
        let next = AuditLine.encode(["event": "request"], sequence: 11, previous: digest).bytes
        let part = next.prefix(min(count, next.count - 1))
        try await world.files.writeDurably(path, whole + part, mode: 0o600)
        let log = try await world.open()
        await log.record(world.record("later"))
        await log.synchronize()
        let report = try await world.verify()
        #expect(report.isIntact, "\(report.findings)")
        #expect(report.findings.map(\.kind) == [.torn] && report.last == 13)
        // The partial line is part of the chain from then on.
        var lines = world.lines(path)
        lines[10] = String(lines[10].dropLast()) + "~"
        try await world.rewrite(path, lines)
        #expect(try await !world.verify().isIntact)
    }

    @Test("Lines that were removed while the server was down are still reported after it continues")
    func cutWhileAway() async throws {
        let world = try await World.written(9)
        let path = try #require(world.logs.first)
        try await world.rewrite(path, Array(world.lines(path).prefix(5)))
        let log = try await world.open()
        await log.record(world.record("later"))
        await log.synchronize()
        let report = try await world.verify()
        #expect(!report.isIntact && report.findings.contains { $0.kind == .cut })
    }

    @Test("Lines that are recorded concurrently are all written, in one order")
    func concurrency() async throws {
        let world = World()
        let log = try await world.open()
        await withTaskGroup(of: Void.self) { group in
            for index in 0..<200 { group.addTask { await log.record(world.record("c\(index)")) } }
        }
        await log.synchronize()
        let report = try await world.verify()
        #expect(report.isIntact && report.lines == 201)
    }

    @Test("Lines that are due to become durable while others are written do so right after")
    func busy() async throws {
        let world = World()
        let files = FailingFiles(world.files)
        let log = try await world.open(on: files)
        let (begins, mayEnd) = (Signal(), Signal())
        files.stallNextAppend(begins, until: mayEnd)
        async let recorded: Void = log.record(world.record("c"))
        await begins.wait()
        await log.synchronize()
        mayEnd.send()
        await recorded
        #expect(try world.head()["sequence"] == 2)
    }

    @Test("The head that reaches furthest stays on disk, however long an earlier one takes")
    func heads() async throws {
        let world = World()
        let files = FailingFiles(world.files)
        // The second line fills the first file.
        let log = try await world.open(on: files, fileBytes: 500)
        let (begins, mayEnd) = (Signal(), Signal())
        files.stallNextWrite(begins, until: mayEnd)
        async let synchronized: Void = log.synchronize()
        await begins.wait()
        async let recorded: Void = log.record(world.record("c"))
        while log.headAccess.waitingCount == 0, !Task.isCancelled { await Task.yield() }
        mayEnd.send()
        await synchronized
        await recorded
        #expect(try world.head()["sequence"] == 2)
    }

    @Test("If the next file cannot be created, the log continues in the current one, and refuses nothing")
    func failingRotation() async throws {
        let world = World()
        let files = FailingFiles(world.files)
        let log = try await world.open(on: files, fileBytes: 1000)
        files.takesLinesOnly = true
        for index in 0..<10 { await log.record(world.record("c\(index)")) }
        try await log.requireWorking()
        #expect(world.logs.count == 1)
        files.takesLinesOnly = false
        for index in 10..<20 { await log.record(world.record("c\(index)")) }
        await log.synchronize()
        #expect(world.logs.count > 1)
        let report = try await world.verify()
        #expect(report.isIntact && report.lines == 21, "\(report.findings)")
    }

    @Test(
        "After a failed fsync, the log continues in another file that names what may be lost", arguments: [1 << 20, 1])
    func failedSynchronization(fileBytes: Int) async throws {
        let world = World()
        let files = FailingFiles(world.files)
        let log = try await world.open(on: files, fileBytes: fileBytes, fileCount: 10_000)
        await log.synchronize()
        files.failNextSynchronization()
        files.takesLinesOnly = true
        for index in 0..<3 {
            await log.record(world.record("c\(index)"))
            await log.synchronize()
        }
        // Another file would not help while the disk accepts nothing.
        let before = world.logs.count
        #expect(try world.head()["sequence"] == 1)
        files.takesLinesOnly = false
        await log.synchronize()
        await log.record(world.record("later"))
        await log.synchronize()
        #expect(world.logs.count > before)
        let firsts = try world.logs.compactMap { world.lines($0).first }.map { try JSONValue(parsing: $0) }
        let notes = firsts.filter { $0["event"] == "unsynchronized" }
        #expect(notes.map { $0["from"]?.intValue } == [2] && notes.map { $0["to"]?.intValue } == [4])
        let report = try await world.verify()
        #expect(report.findings.isEmpty && report.last == 6, "\(report.findings)")
        #expect(try world.head()["sequence"] == 6)
    }

    @Test("A disk that fails repeatedly causes one file a minute, and no other files are displaced")
    func failingForLong() async throws {
        let world = World()
        let files = FailingFiles(world.files)
        let log = try await world.open(on: files, fileBytes: 20_000, fileCount: 4)
        var count = 0
        while world.logs.count < 2 {
            await log.record(world.record("c\(count)"))
            count += 1
        }
        for _ in 0..<8 {
            for _ in 0..<3 {
                files.failNextSynchronization()
                await log.record(world.record("doubtful"))
                for _ in 0..<2 { await log.synchronize() }
            }
            world.time.pass(.seconds(60))
        }
        #expect(world.logs.count == 10)
        // The disk works again, and further lines fill another file.
        for _ in 0..<2 {
            await log.synchronize()
            world.time.pass(.seconds(60))
        }
        for index in 0...count { await log.record(world.record("later\(index)")) }
        await log.synchronize()
        let report = try await world.verify()
        #expect(world.logs.count == 12 && report.findings.isEmpty && report.first == 1, "\(report.findings)")
    }
}
