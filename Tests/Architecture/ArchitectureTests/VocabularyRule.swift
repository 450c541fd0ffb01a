/// Bans words for which Kubernetes and its neighbours have a standard term, in prose and as parts of identifiers.
struct VocabularyRule: PackageRule {
    let name = "vocabulary"

    private static let replacements = [
        "centre": "hub", "law": "invariant", "mishap": "fault scenario", "judgement": "status or summary",
        "standing": "status", "obstacle": "blocker", "objection": "validation error", "patience": "timeout",
        "sick": "unhealthy", "silent": "unreachable or unresponsive", "census": "collector",
        "intent": "spec or mutation",
    ]

    /// The first letter and the length of a word, which rule out most words without creating a `String`.
    private struct WordShape: Hashable {
        let initial: UInt8
        let length: Int
    }

    /// The shapes of the banned words and of their plurals.
    private static let bannedShapes = Set(
        replacements.keys.flatMap { [$0, $0 + "s"] }.map { WordShape(initial: $0.utf8.first ?? 0, length: $0.count) })

    func violations(in repository: Repository) -> [Violation] {
        let files = repository.sources.map { ($0.path, $0.text) } + repository.texts.map { ($0.path, $0.text) }
        return files.filter { !$0.0.hasPrefix("Tests/Architecture/") && !$0.0.lowercased().contains("license") }
            .flatMap { violations(path: $0, text: $1) }
    }

    private func violations(path: String, text: String) -> [Violation] {
        Self.candidates(in: text).compactMap { word, line in
            let singular = word.hasSuffix("s") ? String(word.dropLast()) : word
            guard let replacement = Self.replacements[word] ?? Self.replacements[singular] else { return nil }
            return Violation(
                rule: name, path: path, line: line, message: "`\(word)` is not the field's term",
                instead: "Write \(replacement)")
        }
    }

    /// Returns the words that have the shape of a banned word, in lower case. A capital letter starts a word, as in
    /// `clusterAtHub`.
    ///
    /// This scans the whole repository in a debug build, where ranges, iterators and a `String` for each word are slow.
    private static func candidates(in text: String) -> [(word: String, line: Int)] {
        let (a, z, newline) = (UInt8(ascii: "a"), UInt8(ascii: "z"), UInt8(ascii: "\n"))
        let bytes = Array(text.utf8)
        let end = bytes.count
        var found: [(word: String, line: Int)] = []
        var (index, line) = (0, 1)
        while index < end {
            let start = index
            index += 1
            if bytes[start] == newline { line += 1 }
            // Setting this bit converts an ASCII letter to lower case.
            let initial = bytes[start] | 0x20
            guard initial >= a, initial <= z else { continue }
            while index < end, bytes[index] >= a, bytes[index] <= z { index += 1 }
            guard bannedShapes.contains(WordShape(initial: initial, length: index - start)) else { continue }
            found.append((String(decoding: bytes[start..<index], as: UTF8.self).lowercased(), line))
        }
        return found
    }
}
