/// Bans words for which Kubernetes and its neighbours have a standard term, in prose and as parts of identifiers.
struct VocabularyRule: PackageRule {
    let name = "vocabulary"

    private static let replacements = [
        "centre": "hub", "law": "invariant", "mishap": "fault scenario", "judgement": "status or summary",
        "standing": "status", "obstacle": "blocker", "objection": "validation error", "patience": "timeout",
        "sick": "unhealthy", "silent": "unreachable or unresponsive", "census": "collector",
        "intent": "spec or mutation",
    ]

    func violations(in repository: Repository) -> [Violation] {
        let files = repository.sources.map { ($0.path, $0.text) } + repository.texts.map { ($0.path, $0.text) }
        return files.filter { !$0.0.hasPrefix("Tests/ArchitectureTests/") && !$0.0.lowercased().contains("license") }
            .flatMap { violations(path: $0, text: $1) }
    }

    private func violations(path: String, text: String) -> [Violation] {
        text.utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).enumerated().flatMap {
            index, line in
            Self.words(in: line).compactMap { word in
                (Self.replacements[word] ?? Self.replacements[word.hasSuffix("s") ? String(word.dropLast()) : ""]).map {
                    Violation(
                        rule: name, path: path, line: index + 1, message: "`\(word)` is not the field's term",
                        instead: "Write \($0)")
                }
            }
        }
    }

    /// Splits a line into lower-case words. A capital letter starts a word, as in `clusterAtHub`.
    private static func words(in line: some Sequence<UInt8>) -> [String] {
        var spaced: [UInt8] = []
        for byte in line {
            switch byte {
            case UInt8(ascii: "a")...UInt8(ascii: "z"): spaced.append(byte)
            case UInt8(ascii: "A")...UInt8(ascii: "Z"): spaced += [0, byte | 0x20]
            default: spaced.append(0)
            }
        }
        return spaced.split(separator: 0).map { String(decoding: $0, as: UTF8.self) }
    }
}
