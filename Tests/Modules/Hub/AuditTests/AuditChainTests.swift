import CorbelAPI
import TestSupport
import Testing

@testable import Audit

@Suite("Audit chain")
struct AuditChainTests {
    @Test("An unchanged audit log is intact, and the report names its last line")
    func verifiesIntactLog() async throws {
        let fixture = try await AuditFixture.written(9)
        let report = try await fixture.verify()
        #expect(report.isIntact && report.findings.isEmpty)
        #expect((report.lines, report.first, report.last) == (10, 1, 10))
        #expect(try await fixture.verify(known: [.init(sequence: 10, digest: report.digest)]).isIntact)
    }

    /// Ways to tamper with ten lines, the first of which is line 1.
    enum Tampering: String, CaseIterable {
        case altered, alteredLast, forgedMiddle, forgedLast, removedMiddle, removedTwo, removedFirst, swapped, doubled
        case truncatedByOne, truncatedToOne, garbage, emptied, headRemoved, bitFlipped
    }

    @Test("Every kind of tampering is detected", arguments: Tampering.allCases)
    func detectsTampering(_ kind: Tampering) async throws {
        let fixture = try await AuditFixture.written(9)
        let path = try #require(fixture.logs.first)
        var lines = fixture.lines(path)
        #expect(lines.count == 10)
        let expected: AuditVerifier.Finding.Kind
        switch kind {
        case .altered:
            lines[4] = lines[4].replacing("ada", with: "eve")
            expected = .altered
        case .alteredLast:
            lines[9] = lines[9].replacing("ada", with: "eve")
            expected = .altered
        case .bitFlipped:
            lines[3] = lines[3].replacing("\"code\":200", with: "\"code\":201")
            expected = .altered
        case .forgedMiddle:
            lines[4] = try fixture.forged(lines[4]) { $0["user", "name"] = "eve" }
            expected = .altered
        case .forgedLast:
            lines[9] = try fixture.forged(lines[9]) { $0["user", "name"] = "eve" }
            expected = .altered
        case .removedMiddle:
            lines.remove(at: 4)
            expected = .removed
        case .removedTwo:
            lines.removeSubrange(4...5)
            expected = .removed
        case .removedFirst:
            lines.removeFirst()
            expected = .removed
        case .swapped:
            lines.swapAt(4, 5)
            expected = .reordered
        case .doubled:
            lines.insert(lines[4], at: 5)
            expected = .reordered
        case .truncatedByOne:
            lines.removeLast()
            expected = .truncated
        case .truncatedToOne:
            lines = Array(lines.prefix(1))
            expected = .truncated
        case .garbage:
            lines.insert("{}", at: 5)
            expected = .altered
        case .emptied:
            lines = []
            expected = .truncated
        case .headRemoved:
            try await fixture.files.remove(AuditFixture.directory.headPath)
            expected = .removed
        }
        try await fixture.rewrite(path, lines)
        let report = try await fixture.verify()
        #expect(!report.isIntact, "\(kind)")
        #expect(report.findings.contains { $0.kind == expected }, "\(kind): \(report.findings)")
    }

    @Test("A change to any single byte is detected")
    func detectsAnyChangedByte() async throws {
        let fixture = try await AuditFixture.written(2)
        let path = try #require(fixture.logs.first)
        let whole = Array((fixture.files.texts[path] ?? "").utf8)
        for index in whole.indices {
            var changed = whole
            changed[index] = changed[index] == UInt8(ascii: "x") ? UInt8(ascii: "y") : UInt8(ascii: "x")
            try await fixture.files.writeDurably(path, changed, mode: 0o600)
            #expect(try await !fixture.verify().isIntact, "byte \(index)")
        }
    }

    @Test("An audit log that was completely rewritten does not match a line that was recorded before")
    func detectsRewrittenLog() async throws {
        let fixture = try await AuditFixture.written(9)
        let known = try await fixture.verify()
        let line = AuditVerifier.KnownLine(sequence: 10, digest: known.digest)
        let other = AuditFixture()
        let log = try await other.open()
        for index in 0..<9 { await log.record(other.record("x\(index)")) }
        await log.synchronize()
        #expect(try await other.verify().isIntact)
        #expect(try await !other.verify(known: [line]).isIntact)
        let shorter = try await AuditFixture.written(3)
        #expect(try await !shorter.verify(known: [line]).isIntact)
    }
}
