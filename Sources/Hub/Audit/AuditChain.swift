import CorbelAPI
import Digests

/// Follows the hash chain through an audit log's files, and collects findings.
struct AuditChain {
    private var known: [Int: String]
    private let head: AuditHead?
    private var findings: [AuditVerifier.Finding] = []
    private var lines = 0
    private var first: Int?
    private var last: (sequence: Int, digest: String)?
    private var file = ""
    private var lineNumber = 0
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
        lineNumber = 0
        if let last, first > last.sequence + 1 {
            add(.removed, "lines \(last.sequence + 1) to \(first - 1) are missing before this file")
            self.last = nil
        }
        // Earlier lines are not available for comparison. Before the very first line, there were none.
        if last == nil { last = (first - 1, first == 1 ? AuditLine.noDigest : "") }
        if self.first == nil { self.first = first }
    }

    mutating func read(_ bytes: [UInt8]) {
        var remaining = bytes[...]
        while !remaining.isEmpty {
            let end = remaining.firstIndex(of: 0x0A)
            lineNumber += 1
            let line = remaining[..<(end ?? remaining.endIndex)]
            remaining = end.map { remaining[($0 + 1)...] } ?? []
            if let parsed = AuditLine(line), end != nil {
                handle(parsed)
            } else {
                if unreadable.isEmpty { unreadableLine = lineNumber } else { unreadable.append(0x0A) }
                unreadable += line
            }
        }
        if isLastFile, bytes.last != 0x0A, !unreadable.isEmpty, unreadableLine == lineNumber {
            // If the line was once complete, `head.json` includes it after a moment, and `finish` reports the
            // truncation.
            add(.torn, "the audit log ends in the middle of a line", at: lineNumber)
            unreadable = []
        }
        reportUnreadable()
    }

    private mutating func handle(_ line: AuditLine) {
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
                reportUnreadable()
            }
        }
        checkLink(of: line)
        if line.json["event"] == "gap", let expected = line.json["expected"]?.intValue {
            add(.truncated, "when the server started here, lines up to \(expected) were missing", at: lineNumber)
        }
        if let digest = known[line.sequence], digest != line.digest {
            add(
                .altered, "line \(line.sequence) is not the one that was recorded: its digest is \(line.digest)",
                at: lineNumber)
        }
        known[line.sequence] = nil
        if let head, head.sequence == line.sequence, head.digest != line.digest {
            add(.altered, "line \(line.sequence) is not the one that head.json describes", at: lineNumber)
        }
    }

    private mutating func reportUnreadable() {
        guard !unreadable.isEmpty else { return }
        unreadable = []
        add(.altered, "this line does not match its digest", at: unreadableLine)
        // The altered line counts as present, but the next line is not compared with it.
        if let last { self.last = (last.sequence + 1, "") }
    }

    private mutating func checkLink(of line: AuditLine) {
        guard let last else {
            self.last = (line.sequence, line.digest)
            return
        }
        if line.sequence <= last.sequence {
            add(.reordered, "line \(line.sequence) comes after line \(last.sequence)", at: lineNumber)
            return
        }
        if line.sequence > last.sequence + 1 {
            let (start, end) = (last.sequence + 1, line.sequence - 1)
            let missing = start == end ? "line \(start) is" : "lines \(start) to \(end) are"
            add(.removed, "\(missing) missing here", at: lineNumber)
        } else if line.previous != last.digest, !last.digest.isEmpty {
            add(
                .altered, "the line before line \(line.sequence) is not the one that it was written after",
                at: lineNumber)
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
                add(.truncated, "the audit log ends with line \(reached), but line \(head.sequence) had been written")
            }
            if let first, first > head.oldest {
                add(.removed, "the audit log starts with line \(first), but line \(head.oldest) had not been deleted")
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
