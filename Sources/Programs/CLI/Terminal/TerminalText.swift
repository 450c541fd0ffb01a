/// Makes text safe for a terminal, which obeys every control sequence that it receives. Much of the output comes from
/// elsewhere, possibly from a stolen host.
enum TerminalText {
    /// Returns the text with control characters escaped, such as `\u001b`. This is JSON's own notation, so JSON
    /// documents keep their meaning; the YAML writer leaves nothing to escape.
    static func visible(_ text: String) -> String {
        written(text) { $0 != "\n" && $0 != "\t" && isControlCharacter($0) }
    }

    /// Returns the text as a single line, with line breaks and tabs escaped as well.
    static func line(_ text: String) -> String { written(text, isControlCharacter) }

    private static func written(_ text: String, _ isHidden: (Unicode.Scalar) -> Bool) -> String {
        guard text.unicodeScalars.contains(where: isHidden) else { return text }
        return text.unicodeScalars.reduce(into: "") { result, scalar in
            guard isHidden(scalar) else { return result.unicodeScalars.append(scalar) }
            let digits = String(scalar.value, radix: 16)
            result += "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
        }
    }

    /// Whether a terminal acts on a character: control characters, and those that change the direction of text
    /// (Unicode, UAX #9, "Explicit Directional Formatting Characters").
    private static func isControlCharacter(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        case 0..<0x20, 0x7F...0x9F, 0x202A...0x202E, 0x2066...0x2069: true
        default: false
        }
    }
}

extension String {
    /// The text without trailing line breaks.
    var trimmingLineEnd: String { String(reversed().drop(while: \.isNewline).reversed()) }
}
