import CorbelAPI
import Effects
import TestSupport
import Testing

@testable import Audit

@Suite("Audit files", .timeLimit(.minutes(1)))
struct AuditLogTests {
    @Test("Files are rotated, the oldest are deleted, and the chain continues")
    func rotatesFiles() async throws {
        let fixture = try await AuditFixture.written(200, fileBytes: 4000, fileCount: 3)
        #expect(fixture.logs.count == 3)
        let report = try await fixture.verify()
        #expect(report.isIntact, "\(report.findings)")
        #expect(report.last == 201 && (report.first ?? 0) > 100)
        // Removing a file that the rotation has kept is detected.
        try await fixture.files.remove(try #require(fixture.logs.first))
        #expect(try await fixture.verify().findings.map(\.kind) == [.removed])
    }

    @Test("A missing file in the middle is detected")
    func detectsMissingFile() async throws {
        let fixture = try await AuditFixture.written(100, fileBytes: 4000)
        try await fixture.files.remove(fixture.logs[1])
        #expect(try await fixture.verify().findings.map(\.kind) == [.removed])
    }

    @Test("Another process continues the chain")
    func continuesAfterRestart() async throws {
        let fixture = try await AuditFixture.written(9)
        let log = try await fixture.open()
        await log.record(fixture.record("later"))
        await log.synchronize()
        let report = try await fixture.verify()
        #expect(report.findings.isEmpty && report.last == 12)
    }

    @Test("A line that lacks only its line break counts")
    func acceptsMissingFinalNewline() async throws {
        let fixture = try await AuditFixture.written(9)
        let path = try #require(fixture.logs.first)
        let digest = try await fixture.verify().digest
        let next = AuditLine.encode(["event": "request"], sequence: 11, previous: digest).bytes
        let whole = Array((fixture.files.texts[path] ?? "").utf8)
        try await fixture.files.writeDurably(path, whole + next.dropLast(), mode: 0o600)
        let log = try await fixture.open()
        await log.synchronize()
        let report = try await fixture.verify()
        #expect(report.findings.isEmpty && report.last == 12, "\(report.findings)")
    }

    @Test("A partial line is reported, and the chain continues", arguments: [1, 60, 150])
    func reportsTornLine(count: Int) async throws {
        let fixture = try await AuditFixture.written(9)
        let path = try #require(fixture.logs.first)
        let whole = Array((fixture.files.texts[path] ?? "").utf8)
        // The process ended while it wrote a line, so that the file has some of its bytes, but not its end.
        let digest = try await fixture.verify().digest
        let next = AuditLine.encode(["event": "request"], sequence: 11, previous: digest).bytes
        let part = next.prefix(min(count, next.count - 1))
        try await fixture.files.writeDurably(path, whole + part, mode: 0o600)
        let log = try await fixture.open()
        await log.record(fixture.record("later"))
        await log.synchronize()
        let report = try await fixture.verify()
        #expect(report.isIntact, "\(report.findings)")
        #expect(report.findings.map(\.kind) == [.torn] && report.last == 13)
        // The partial line is part of the chain from then on.
        var lines = fixture.lines(path)
        lines[10] = String(lines[10].dropLast()) + "~"
        try await fixture.rewrite(path, lines)
        #expect(try await !fixture.verify().isIntact)
    }

    @Test("Lines that were removed while the server was down are still reported after it continues")
    func detectsTruncationWhileStopped() async throws {
        let fixture = try await AuditFixture.written(9)
        let path = try #require(fixture.logs.first)
        try await fixture.rewrite(path, Array(fixture.lines(path).prefix(5)))
        let log = try await fixture.open()
        await log.record(fixture.record("later"))
        await log.synchronize()
        let report = try await fixture.verify()
        #expect(!report.isIntact && report.findings.contains { $0.kind == .truncated })
    }

    @Test("Lines that are recorded concurrently are all written, in one order")
    func serializesConcurrentRecords() async throws {
        let fixture = AuditFixture()
        let log = try await fixture.open()
        await withTaskGroup(of: Void.self) { group in
            for index in 0..<200 { group.addTask { await log.record(fixture.record("c\(index)")) } }
        }
        await log.synchronize()
        let report = try await fixture.verify()
        #expect(report.isIntact && report.lines == 201)
    }

    @Test("Lines that are due to become durable while others are written do so right after")
    func syncsAfterWriteInProgress() async throws {
        let fixture = AuditFixture()
        let files = FailingFiles(fixture.files)
        let log = try await fixture.open(on: files)
        let (started, resume) = (Signal(), Signal())
        files.stallNextAppend(started, until: resume)
        async let recorded: Void = log.record(fixture.record("c"))
        await started.wait()
        await log.synchronize()
        resume.send()
        await recorded
        #expect(try fixture.head()["sequence"] == 2)
    }

    @Test("The newest head stays on disk, however long an earlier write takes")
    func keepsNewestHead() async throws {
        let fixture = AuditFixture()
        let files = FailingFiles(fixture.files)
        _ = try await fixture.open(on: files)
        #expect(try fixture.head()["sequence"] == 1, "a new log has its head at once")
        // The third line fills the first file.
        let log = try await fixture.open(on: files, fileBytes: 650)
        let (started, resume) = (Signal(), Signal())
        files.stallNextWrite(started, until: resume)
        async let synchronized: Void = log.synchronize()
        await started.wait()
        async let recorded: Void = log.record(fixture.record("c"))
        while log.headAccess.waitingCount == 0, !Task.isCancelled { await Task.yield() }
        resume.send()
        await synchronized
        await recorded
        #expect(try fixture.head()["sequence"] == 3)
    }

    @Test("If the next file cannot be created, the log continues in the current one, and refuses nothing")
    func continuesIfRotationFails() async throws {
        let fixture = AuditFixture()
        let files = FailingFiles(fixture.files)
        let log = try await fixture.open(on: files, fileBytes: 1000)
        files.allowsOnlyAppends = true
        for index in 0..<10 { await log.record(fixture.record("c\(index)")) }
        try await log.requireWritable()
        #expect(fixture.logs.count == 1)
        files.allowsOnlyAppends = false
        for index in 10..<20 { await log.record(fixture.record("c\(index)")) }
        await log.synchronize()
        #expect(fixture.logs.count > 1)
        let report = try await fixture.verify()
        #expect(report.isIntact && report.lines == 21, "\(report.findings)")
    }

    @Test(
        "After a failed fsync, the log continues in another file that names what may be lost", arguments: [1 << 20, 1])
    func switchesFileAfterFailedSync(fileBytes: Int) async throws {
        let fixture = AuditFixture()
        let files = FailingFiles(fixture.files)
        let log = try await fixture.open(on: files, fileBytes: fileBytes, fileCount: 10_000)
        await log.synchronize()
        files.failNextSynchronization()
        files.allowsOnlyAppends = true
        for index in 0..<3 {
            await log.record(fixture.record("c\(index)"))
            await log.synchronize()
        }
        // Another file would not help while the disk accepts nothing.
        let before = fixture.logs.count
        #expect(try fixture.head()["sequence"] == 1)
        files.allowsOnlyAppends = false
        await log.synchronize()
        await log.record(fixture.record("later"))
        await log.synchronize()
        #expect(fixture.logs.count > before)
        let firsts = try fixture.logs.compactMap { fixture.lines($0).first }.map { try JSONValue(parsing: $0) }
        let records = firsts.filter { $0["event"] == "unsynchronized" }
        #expect(records.map { $0["from"]?.intValue } == [2] && records.map { $0["to"]?.intValue } == [4])
        let report = try await fixture.verify()
        #expect(report.findings.isEmpty && report.last == 6, "\(report.findings)")
        #expect(try fixture.head()["sequence"] == 6)
    }

    @Test("A disk that fails repeatedly causes one file a minute, and no other files are displaced")
    func limitsFileSwitches() async throws {
        let fixture = AuditFixture()
        let files = FailingFiles(fixture.files)
        let log = try await fixture.open(on: files, fileBytes: 20_000, fileCount: 4)
        var count = 0
        while fixture.logs.count < 2 {
            await log.record(fixture.record("c\(count)"))
            count += 1
        }
        for _ in 0..<8 {
            for _ in 0..<3 {
                files.failNextSynchronization()
                await log.record(fixture.record("doubtful"))
                for _ in 0..<2 { await log.synchronize() }
            }
            fixture.time.pass(.seconds(60))
        }
        #expect(fixture.logs.count == 10)
        // The disk works again, and further lines fill another file.
        for _ in 0..<2 {
            await log.synchronize()
            fixture.time.pass(.seconds(60))
        }
        for index in 0...count { await log.record(fixture.record("later\(index)")) }
        await log.synchronize()
        let report = try await fixture.verify()
        #expect(fixture.logs.count == 12 && report.findings.isEmpty && report.first == 1, "\(report.findings)")
    }
}
