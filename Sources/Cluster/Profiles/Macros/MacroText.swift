/// Finds macros in texts: `{{ .corbel.… }}` and `{{ .spectro.… }}` on one line.
///
/// Other templates, such as the `{{ $labels.pod }}` of an alert, stay as they are.
public enum MacroText {
    /// Whether the text contains a macro, known or not.
    public static func containsMacro(_ text: String) -> Bool { next(in: text[...]) != nil }

    /// Returns the range of the first macro and the expression between its braces.
    static func next(in text: Substring) -> (range: Range<String.Index>, expression: String)? {
        var remaining = text
        while let opening = remaining.firstRange(of: "{{") {
            remaining = remaining[opening.upperBound...].drop(while: isBlank)
            guard remaining.hasPrefix(".corbel.") || remaining.hasPrefix(".spectro.") else { continue }
            // Reads no further than necessary, since a line can have any length and number of macros.
            var end = remaining.startIndex
            while end < remaining.endIndex, !remaining[end].isNewline, !remaining[end...].hasPrefix("}}") {
                end = remaining.index(after: end)
            }
            let (expression, following) = (remaining[..<end], remaining[end...])
            if following.hasPrefix("}}"), let last = expression.lastIndex(where: { !isBlank($0) }) {
                let closing = following.prefix(2)
                return (opening.lowerBound..<closing.endIndex, String(expression[...last]))
            }
            remaining = following
        }
        return nil
    }

    private static func isBlank(_ character: Character) -> Bool { character == " " || character == "\t" }
}
