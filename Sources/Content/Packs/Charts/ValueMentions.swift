import CorbelAPI

/// Finds the uses of `.Values` in a Go template. A use that is not understood counts as reading all that it names.
enum ValueMentions {
    /// The last component of a path of which a template only tests the presence.
    static let testMark = "?"
    /// How many bytes on each side of `.Values` are inspected.
    private static let reach = 256

    /// Returns the dotted paths that the template names, and `.` if it passes all values on.
    static func paths(in template: [UInt8]) -> Set<String> {
        let continuation = #/(\)?\.\w+(?:\.\w+)*)?(?: +"([^".]+)")?(\s*\|)?/#
        var paths: Set<String> = []
        var rest = template[...]
        while let dot = rest.firstIndex(of: UInt8(ascii: ".")) {
            rest = rest[(dot + 1)...]
            guard rest.starts(with: "Values".utf8) else { continue }
            let following = String(repairing: rest.dropFirst("Values".count).prefix(reach))
            guard let match = following.prefixMatch(of: continuation)?.output else { continue }
            var path = (match.1 ?? "").split(separator: ".").filter { $0 != ")" && $0 != "AsMap" }
            let call = words(before: template[..<dot].suffix(reach))
            if let key = match.2, ["index", "get", "hasKey"].contains(call.last ?? "") {
                path.append(key)
                if call.last == "hasKey" { path.append(testMark[...]) }
            } else if let start = call.lastIndex(of: "dig") {
                // The last argument before the values is the default.
                let keys = call[(start + 1)...].dropLast().prefix(while: isPlainString)
                path += keys.map { $0.dropFirst().dropLast() }
            } else if match.3 == nil, isCondition(call) {
                path.append(testMark[...])
            }
            paths.insert(path.isEmpty ? "." : path.joined(separator: "."))
        }
        return paths
    }

    /// Returns the words of the innermost call, without what `.Values` is a field of, such as `$`.
    private static func words(before text: ArraySlice<UInt8>) -> [Substring] {
        let start = text.lastIndex { "(){|".utf8.contains($0) }.map { $0 + 1 } ?? text.startIndex
        return String(repairing: text[start...]).split(omittingEmptySubsequences: false, whereSeparator: \.isWhitespace)
            .dropLast().filter { !$0.isEmpty }
    }

    private static func isPlainString(_ word: Substring) -> Bool {
        word.count > 2 && word.hasPrefix("\"") && word.hasSuffix("\"") && !word.contains(".")
    }

    private static func isCondition(_ call: [Substring]) -> Bool {
        guard let start = call.lastIndex(of: "if") else { return false }
        return call[(start + 1)...].prefix(1).allSatisfy { ["and", "or", "not"].contains($0) }
    }
}
