import CorbelAPI
import TestSupport
import Testing

@testable import Audit

@Suite("Audit chain")
struct AuditChainTests {
    @Test("An unchanged audit log is intact, and the report names its last line")
    func whole() async throws {
        let world = try await World.written(9)
        let report = try await world.verify()
        #expect(report.isIntact && report.findings.isEmpty)
        #expect((report.lines, report.first, report.last) == (10, 1, 10))
        #expect(try await world.verify(known: [.init(sequence: 10, digest: report.digest)]).isIntact)
    }

    /// Ways to tamper with ten lines, the first of which is line 1.
    enum Tampering: String, CaseIterable {
        case altered, alteredLast, forgedMiddle, forgedLast, removedMiddle, removedTwo, removedFirst, swapped, doubled
        case cutOne, cutAll, garbage, emptied, headGone, bitFlipped
    }

    @Test("Every kind of tampering is detected", arguments: Tampering.allCases)
    func tampering(_ kind: Tampering) async throws {
        let world = try await World.written(9)
        let path = try #require(world.logs.first)
        var lines = world.lines(path)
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
            lines[4] = try world.forged(lines[4]) { $0["user", "name"] = "eve" }
            expected = .altered
        case .forgedLast:
            lines[9] = try world.forged(lines[9]) { $0["user", "name"] = "eve" }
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
        case .cutOne:
            lines.removeLast()
            expected = .cut
        case .cutAll:
            lines = Array(lines.prefix(1))
            expected = .cut
        case .garbage:
            lines.insert("{}", at: 5)
            expected = .altered
        case .emptied:
            lines = []
            expected = .cut
        case .headGone:
            try await world.files.remove(World.directory.headPath)
            expected = .removed
        }
        try await world.rewrite(path, lines)
        let report = try await world.verify()
        #expect(!report.isIntact, "\(kind)")
        #expect(report.findings.contains { $0.kind == expected }, "\(kind): \(report.findings)")
    }

    @Test("A change to any single byte is detected")
    func bytes() async throws {
        let world = try await World.written(2)
        let path = try #require(world.logs.first)
        let whole = Array((world.files.texts[path] ?? "").utf8)
        for index in whole.indices {
            var changed = whole
            changed[index] = changed[index] == UInt8(ascii: "x") ? UInt8(ascii: "y") : UInt8(ascii: "x")
            try await world.files.writeDurably(path, changed, mode: 0o600)
            #expect(try await !world.verify().isIntact, "byte \(index)")
        }
    }

    @Test("An audit log that was completely rewritten does not match a line that was noted before")
    func rewritten() async throws {
        let world = try await World.written(9)
        let known = try await world.verify()
        let line = AuditVerifier.KnownLine(sequence: 10, digest: known.digest)
        let other = World()
        let log = try await other.open()
        for index in 0..<9 { await log.record(other.record("x\(index)")) }
        await log.synchronize()
        #expect(try await other.verify().isIntact)
        #expect(try await !other.verify(known: [line]).isIntact)
        let shorter = try await World.written(3)
        #expect(try await !shorter.verify(known: [line]).isIntact)
    }
}
