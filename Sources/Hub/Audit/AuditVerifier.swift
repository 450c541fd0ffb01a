public import CorbelAPI
public import Effects
import PKI

/// Checks whether an audit is as it was written.
public struct AuditVerifier: Sendable {
    /// Something that is not as it was written, or that the reader should know.
    public struct Finding: Sendable, Hashable {
        public enum Kind: String, Sendable, Hashable, CaseIterable {
            /// A line does not match its digest or the previous line.
            case altered
            /// Lines are missing.
            case removed
            /// A line is out of order.
            case reordered
            /// The end is missing.
            case cut
            /// A line was being written when the process ended, or is being written now. No damage.
            case torn
        }

        public var kind: Kind
        public var file: String
        /// The line in the file, from 1; 0 if the finding is not about a line.
        public var line: Int
        public var message: String

        public var json: JSONValue {
            [
                "kind": .string(kind.rawValue), "file": .string(file), "line": JSONValue(line),
                "message": .string(message),
            ]
        }
    }

    /// The result of a verification.
    public struct Report: Sendable, Hashable {
        public var findings: [Finding]
        public var lines: Int
        public var first: Int?
        public var last: Int?
        /// The digest of the last line.
        public var digest: String

        public var isIntact: Bool { findings.allSatisfy { $0.kind == .torn } }
    }

    /// A line whose digest was noted elsewhere.
    public struct KnownLine: Sendable, Hashable {
        public var sequence: Int
        public var digest: String

        public init(sequence: Int, digest: String) {
            self.sequence = sequence
            self.digest = digest
        }
    }

    /// Verifies all files in a directory.
    ///
    /// - Throws: `notFound` if there is no audit.
    public static func verify(
        _ directory: AuditDirectory, files: any FileReader, known: [KnownLine] = []
    ) async throws -> Report {
        let entries = try await files.list(directory.path)
        let logs = entries.compactMap { entry in
            AuditDirectory.firstSequence(ofFile: entry.name).map { (name: entry.name, first: $0, size: entry.size) }
        }.sorted { $0.first < $1.first }
        var head: AuditHead?
        if try await files.exists(directory.headPath) {
            head = AuditHead(try await files.read(directory.headPath, limit: 4096))
        }
        var chain = AuditChain(known: known, head: head)
        for log in logs {
            chain.open(log.name, first: log.first, isLast: log.first == logs.last?.first)
            chain.read(try await files.read("\(directory.path)/\(log.name)", limit: max(log.size * 2, 1 << 20)))
        }
        return chain.finish()
    }
}

/// The chain of lines, as the verifier follows it.
struct AuditChain {
    private var known: [Int: String]
    private let head: AuditHead?
    private var findings: [AuditVerifier.Finding] = []
    private var lines = 0
    private var first: Int?
    private var last: (sequence: Int, digest: String)?
    private var file = ""
    private var number = 0
    /// Bytes that do not form a line, until a later line accounts for them.
    private var unreadable: [UInt8] = []
    private var unreadableLine = 0
    private var isLastFile = false

    init(known: [AuditVerifier.KnownLine], head: AuditHead?) {
        self.head = head
        self.known = Dictionary(known.map { ($0.sequence, $0.digest) }) { $1 }
    }

    mutating func open(_ name: String, first: Int, isLast: Bool) {
        isLastFile = isLast
        file = name
        number = 0
        if let last, first > last.sequence + 1 {
            add(.removed, "lines \(last.sequence + 1) to \(first - 1) are missing before this file")
            self.last = nil
        }
        // Earlier lines are not available for comparison. Before the very first line, there were none.
        if last == nil { last = (first - 1, first == 1 ? AuditLine.noDigest : "") }
        if self.first == nil { self.first = first }
    }

    mutating func read(_ bytes: [UInt8]) {
        var rest = bytes[...]
        while !rest.isEmpty {
            let end = rest.firstIndex(of: 0x0A)
            number += 1
            let line = rest[..<(end ?? rest.endIndex)]
            rest = end.map { rest[($0 + 1)...] } ?? []
            if let parsed = AuditLine(line), end != nil {
                take(parsed)
            } else {
                if unreadable.isEmpty { unreadableLine = number } else { unreadable.append(0x0A) }
                unreadable += line
            }
        }
        if isLastFile, bytes.last != 0x0A, !unreadable.isEmpty, unreadableLine == number {
            // If the line was once complete, `head.json` includes it after a moment, and `finish` reports the cut.
            add(.torn, "the audit log ends in the middle of a line", at: number)
            unreadable = []
        }
        settleUnreadable()
    }

    private mutating func take(_ line: AuditLine) {
        lines += 1
        if !unreadable.isEmpty {
            if line.json["event"] == "torn", line.json["tornBytes"]?.intValue == unreadable.count,
                line.json["tornDigest"] == .string(SHA256Digest.hexadecimal(of: unreadable))
            {
                let bytes = unreadable.count
                unreadable = []
                add(
                    .torn, "\(bytes) bytes of a line that was being written when the server stopped", at: unreadableLine
                )
            } else {
                settleUnreadable()
            }
        }
        follow(line)
        if line.json["event"] == "gap", let expected = line.json["expected"]?.intValue {
            add(.cut, "when the server started here, lines up to \(expected) were missing", at: number)
        }
        if let digest = known[line.sequence], digest != line.digest {
            add(
                .altered, "line \(line.sequence) is not the one that was recorded: its digest is \(line.digest)",
                at: number)
        }
        known[line.sequence] = nil
        if let head, head.sequence == line.sequence, head.digest != line.digest {
            add(.altered, "line \(line.sequence) is not the one that head.json describes", at: number)
        }
    }

    private mutating func settleUnreadable() {
        guard !unreadable.isEmpty else { return }
        unreadable = []
        add(.altered, "this line does not match its digest", at: unreadableLine)
        // The altered line counts as present, but the next line is not compared with it.
        if let last { self.last = (last.sequence + 1, "") }
    }

    private mutating func follow(_ line: AuditLine) {
        guard let last else {
            self.last = (line.sequence, line.digest)
            return
        }
        if line.sequence <= last.sequence {
            add(.reordered, "line \(line.sequence) comes after line \(last.sequence)", at: number)
            return
        }
        if line.sequence > last.sequence + 1 {
            let (start, end) = (last.sequence + 1, line.sequence - 1)
            let missing = start == end ? "line \(start) is" : "lines \(start) to \(end) are"
            add(.removed, "\(missing) missing here", at: number)
        } else if line.previous != last.digest, !last.digest.isEmpty {
            add(.altered, "the line before line \(line.sequence) is not the one that it was written after", at: number)
        }
        self.last = (line.sequence, line.digest)
    }

    private mutating func add(_ kind: AuditVerifier.Finding.Kind, _ message: String, at line: Int = 0) {
        findings.append(.init(kind: kind, file: file, line: line, message: message))
    }

    mutating func finish() -> AuditVerifier.Report {
        if let head {
            let reached = last?.sequence ?? 0
            if reached < head.sequence {
                add(.cut, "the audit log ends with line \(reached), but line \(head.sequence) had been written")
            }
            if let first, first > head.oldest {
                add(.removed, "the audit log begins with line \(first), but line \(head.oldest) had not been deleted")
            }
        } else if first != nil {
            add(.removed, "head.json is missing or unreadable: a truncated end cannot be detected")
        }
        for sequence in known.keys.sorted() {
            add(.removed, "line \(sequence), which was recorded, is missing")
        }
        return .init(
            findings: findings, lines: lines, first: first, last: last?.sequence, digest: last?.digest ?? "")
    }
}
