import CorbelAPI
import Digests
import Effects

/// The end of an audit log, as found at startup.
struct AuditTail: Sendable {
    /// Bytes after the last line that do not form a line.
    struct Torn: Sendable, Hashable {
        var bytes: Int
        var digest: String
        /// Whether a newline follows them.
        var hasNewline: Bool
    }

    var head: AuditHead
    /// The content of `head.json`.
    var storedHead: AuditHead?
    /// The sequence number of each file's first line.
    var firstSequences: [Int]
    /// The length of the last file.
    var bytes = 0
    var torn: Torn?
    /// Whether the last line is complete except for its newline.
    var lacksFinalNewline = false
    /// The last line that is known to have existed, if the log ends before it.
    var missingUpTo: Int?

    /// How much of the end of a file is searched for its last line: more than two lines of maximum length.
    private static let tailBytes = 1 << 20

    static func find(in directory: AuditDirectory, files: any FileStore) async throws -> AuditTail {
        var storedHead: AuditHead?
        if try await files.exists(directory.headPath) {
            storedHead = AuditHead(try await files.read(directory.headPath, limit: 4096))
        }
        let entries = try await files.list(directory.path)
        let firstSequences = entries.compactMap { AuditDirectory.firstSequence(ofFile: $0.name) }.sorted()
        let oldest = storedHead?.oldest ?? firstSequences.first ?? 1
        var end = AuditTail(
            head: AuditHead(sequence: 0, digest: AuditLine.noDigest, oldest: oldest), firstSequences: firstSequences)
        for (index, first) in firstSequences.enumerated().reversed() {
            let path = directory.logPath(from: first)
            let size = try await files.entry(at: path)?.size ?? 0
            if index == firstSequences.count - 1 { end.bytes = size }
            let offset = max(0, size - tailBytes)
            let tail = try await files.read(path, at: Int64(offset), count: size - offset)
            // Only the file that is being written to may have a torn line.
            if end.read(tail, isLastFile: index == firstSequences.count - 1) { break }
        }
        end.storedHead = storedHead
        guard let storedHead, storedHead.sequence > end.head.sequence else { return end }
        end.missingUpTo = storedHead.sequence
        // Line numbers are never reused.
        end.head.sequence = storedHead.sequence
        if end.firstSequences.isEmpty { end.head.digest = storedHead.digest }
        return end
    }

    /// Searches for the last line, and returns whether there is one.
    private mutating func read(_ tail: [UInt8], isLastFile: Bool) -> Bool {
        var end = tail.endIndex
        while end > tail.startIndex {
            let hasNewline = tail[end - 1] == 0x0A
            let content = tail[..<(hasNewline ? end - 1 : end)]
            let start = content.lastIndex(of: 0x0A).map { $0 + 1 } ?? tail.startIndex
            // Only the very last line may lack its newline.
            if hasNewline || isLastFile, let line = AuditLine(content[start...]) {
                lacksFinalNewline = !hasNewline
                head.sequence = line.sequence
                head.digest = line.digest
                if isLastFile, end < tail.endIndex { torn = Self.torn(tail[end...]) }
                return true
            }
            end = start
        }
        if isLastFile, !tail.isEmpty { torn = Self.torn(tail[...]) }
        return false
    }

    private static func torn(_ bytes: ArraySlice<UInt8>) -> Torn {
        let hasNewline = bytes.last == 0x0A
        let content = Array(hasNewline ? bytes.dropLast() : bytes)
        return Torn(bytes: content.count, digest: SHA256Digest.hexadecimal(of: content), hasNewline: hasNewline)
    }
}
