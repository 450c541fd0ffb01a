/// Something that happens in a run, described by lines of its trace: `b update* Applying, then c loses power`.
///
/// Each pattern matches the start of a line, and `*` stands for any text. The lines have to appear in the order of the
/// patterns, with any others between them.
struct Situation: Sendable, Hashable, CustomStringConvertible {
    private static let separator = ", then "

    private let patterns: [Substring]
    /// The number of patterns that lines have matched so far.
    private var matched = 0

    /// Returns `nil` if a pattern would match every line.
    init?(_ text: String) {
        patterns = text.split(separator: Self.separator, omittingEmptySubsequences: false)
        guard patterns.allSatisfy({ $0.contains { $0 != "*" } }) else { return nil }
    }

    var description: String { patterns.joined(separator: Self.separator) }

    var hasArisen: Bool { matched == patterns.count }

    /// Says which line is missing; `nil` once the situation has arisen.
    var shortfall: String? {
        guard !hasArisen else { return nil }
        let position = matched == 0 ? "" : " after \"\(patterns[matched - 1])\""
        return "no line of the trace\(position) matches \"\(patterns[matched])\""
    }

    /// Reads the next line of the trace.
    mutating func read(_ line: String) { if !hasArisen, Self.matches(line, patterns[matched]) { matched += 1 } }

    private static func matches(_ line: String, _ pattern: Substring) -> Bool {
        let parts = pattern.split(separator: "*", omittingEmptySubsequences: false)
        guard line.hasPrefix(parts[0]) else { return false }
        var rest = line.dropFirst(parts[0].count)
        for part in parts.dropFirst() where !part.isEmpty {
            guard let found = rest.firstRange(of: part) else { return false }
            rest = rest[found.upperBound...]
        }
        return true
    }
}
