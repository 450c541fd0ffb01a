/// Prevents terminal escape injection. Much of the output is untrusted, and may come from a compromised host.
enum TerminalText {
    /// Returns the text with control characters escaped, such as `\u001b`. This is JSON's own notation, so JSON
    /// documents keep their meaning; the YAML writer leaves nothing to escape.
    static func visible(_ text: String) -> String {
        escaping(text) { $0 != "\n" && $0 != "\t" && isControlCharacter($0) }
    }

    /// Returns the text as a single line, with line breaks and tabs escaped as well.
    static func line(_ text: String) -> String { escaping(text, isControlCharacter) }

    private static func escaping(_ text: String, _ needsEscape: (Unicode.Scalar) -> Bool) -> String {
        guard text.unicodeScalars.contains(where: needsEscape) else { return text }
        return text.unicodeScalars.reduce(into: "") { result, scalar in
            guard needsEscape(scalar) else { return result.unicodeScalars.append(scalar) }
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
