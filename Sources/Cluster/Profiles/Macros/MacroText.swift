import CorbelAPI

/// Finds macros in texts: what is between `{{` and `}}`, if it refers to `.corbel.…` or `.spectro.…`.
///
/// Other templates, such as the `{{ $labels.pod }}` of an alert, stay as they are.
public enum MacroText {
    /// Whether the text contains a macro, valid or not.
    public static func containsMacro(_ text: String) -> Bool { next(in: text[...]) != nil }

    /// Returns the range of the first macro and the expression between its braces. The expression of a macro that is
    /// not closed starts with its opening braces, which makes it invalid.
    static func next(in text: Substring) -> (range: Range<String.Index>, expression: String)? {
        let bytes = text.utf8
        var position = bytes.startIndex
        while let opening = bytes[position...].firstIndex(of: UInt8(ascii: "{")) {
            position = bytes.index(after: opening)
            guard bytes[opening...].starts(with: "{{".utf8) else { continue }
            let start = bytes.index(after: position)
            // Reads no further than the next braces, since a text can have any length and number of macros.
            let end = braces(in: bytes[position...])
            guard end >= start else { continue }
            let body = bytes[start..<end]
            position = end
            let firstLine = body.drop(while: isSpace).prefix { $0 != UInt8(ascii: "\n") }
            if bytes[end...].starts(with: "}}".utf8), endOfReference(in: body) != nil {
                let expression = unfolded(body)
                // Braces on a later line may belong to something else.
                if firstLine.endIndex == end || (try? MacroPipeline(expression)) != nil {
                    return (opening..<bytes.index(end, offsetBy: 2), expression)
                }
            }
            if let last = endOfReference(in: firstLine) { return (opening..<last, unfolded(bytes[opening..<last])) }
        }
        return nil
    }

    /// Returns the macro of an expression, for messages.
    static func written(_ expression: String) -> String {
        expression.utf8.starts(with: "{{".utf8) ? expression : "{{ \(expression) }}"
    }

    /// Returns the position of the first `{{` or `}}`, or the end.
    private static func braces(in bytes: Substring.UTF8View) -> String.Index {
        bytes.indices.first { index in
            (bytes[index] == UInt8(ascii: "{") || bytes[index] == UInt8(ascii: "}"))
                && bytes[index...].dropFirst().first == bytes[index]
        } ?? bytes.endIndex
    }

    /// Returns the end of the first word that starts with `.corbel.` or `.spectro.`, or is a misspelt macro.
    private static func endOfReference(in bytes: Substring.UTF8View) -> String.Index? {
        for word in bytes.split(whereSeparator: { isSpace($0) || "(|$".utf8.contains($0) }) {
            let name = word.drop { $0 == UInt8(ascii: "-") }
            guard name.starts(with: ".corbel.".utf8) || name.starts(with: ".spectro.".utf8) || isMisspelt(name)
            else { continue }
            return name.prefix { !"\"',:]}".utf8.contains($0) }.endIndex
        }
        return nil
    }

    /// Whether a word starts like a macro, apart from its first dot and its case, as `Corbel.var.domain` does.
    private static func isMisspelt(_ word: Substring.UTF8View) -> Bool {
        let parts = String(repairing: word.prefix(20)).lowercased().split(separator: ".")
        guard parts.count >= 2, parts[0] == "corbel" || parts[0] == "spectro" else { return false }
        return ["var", "macro", "pack", "system"].contains { parts[1].hasPrefix($0) }
    }

    /// Joins the lines into which a YAML writer has folded a macro.
    private static func unfolded(_ bytes: Substring.UTF8View) -> String {
        bytes.split(separator: UInt8(ascii: "\n")).compactMap { line in
            line.lastIndex { !isSpace($0) }.map { String(repairing: line[...$0].drop(while: isSpace)) }
        }.joined(separator: " ")
    }

    private static func isSpace(_ byte: UInt8) -> Bool { byte <= UInt8(ascii: " ") }
}
