extension String {
    var containsMacro: Bool { maskingMacros != self }

    /// The text with a word in place of each macro, since a macro without quotes is not YAML.
    var maskingMacros: String { replacingMacros { _ in "macro" } }

    func replacingMacros(with replacement: (String) -> String) -> String {
        let macro = /\{\{[ \t]*\.(?:spectro|corbel)\..*?\}\}/
        let lines = Array(utf8).split(separator: 0x0A, omittingEmptySubsequences: false)
        let replaced = lines.map { (bytes: ArraySlice<UInt8>) -> String in
            let line = String(decoding: bytes, as: UTF8.self)
            // A regular expression is slow on megabytes of CRDs, few of whose lines have a brace.
            guard bytes.contains(UInt8(ascii: "{")) else { return line }
            return line.replacing(macro) { replacement(String($0.output)) }
        }
        return replaced.joined(separator: "\n")
    }
}
