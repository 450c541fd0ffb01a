/// Bans paths that exist only on a particular developer's machine.
struct PlaceRule: PackageRule {
    let name = "place"

    /// Absolute paths that exist only on one machine.
    private static let workplaces = ["/workspace/", "/root/", "/Users/"]
    /// Paths that are allowed as examples in documentation, but nowhere else.
    private static let scratch = ["/tmp/"]

    func violations(in repository: Repository) -> [Violation] {
        let sources = repository.sources.filter { $0.area != .tests }.map { ($0.path, $0.text) }
        let texts = repository.texts.filter { !$0.path.hasPrefix("Tests/") }.map { ($0.path, $0.text) }
        return (sources + texts).flatMap { path, text in
            judge(path, text, path.hasSuffix(".md") ? Self.workplaces : Self.workplaces + Self.scratch)
        }
    }

    private func judge(_ path: String, _ text: String, _ banned: [String]) -> [Violation] {
        let suspects = banned.filter { text.contains($0) }
        if suspects.isEmpty { return [] }
        return text.split(separator: "\n", omittingEmptySubsequences: false).enumerated().flatMap { index, line in
            suspects.filter { Self.starts($0, in: line) }.map {
                Violation(
                    rule: name, path: path, line: index + 1, message: "`\($0)` is a path on a particular machine",
                    instead: "Take the path as a parameter, or write it relative to the package")
            }
        }
    }

    /// Whether a path in the line starts with the prefix. `/run/overlay/workspace/` is a different path.
    private static func starts(_ prefix: String, in line: Substring) -> Bool {
        line.ranges(of: prefix).contains { range in
            guard range.lowerBound > line.startIndex else { return true }
            let before = line[line.index(before: range.lowerBound)]
            return !(before.isLetter || before.isNumber || "/._-)}$".contains(before))
        }
    }
}
