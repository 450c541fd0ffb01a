/// Finds macros in texts: `{{ .corbel.… }}` and `{{ .spectro.… }}` on one line.
///
/// Other templates, such as the `{{ $labels.pod }}` of an alert, stay as they are.
public enum MacroText {
    /// Whether the text contains a macro, known or not.
    public static func holdsMacro(_ text: String) -> Bool { next(in: text[...]) != nil }

    /// Returns the range of the first macro and the expression between its braces.
    static func next(in text: Substring) -> (range: Range<String.Index>, expression: String)? {
        var rest = text
        while let opening = rest.firstRange(of: "{{") {
            rest = rest[opening.upperBound...].drop(while: isBlank)
            guard rest.hasPrefix(".corbel.") || rest.hasPrefix(".spectro.") else { continue }
            // Reads no further than necessary, since a line can have any length and number of macros.
            var end = rest.startIndex
            while end < rest.endIndex, !rest[end].isNewline, !rest[end...].hasPrefix("}}") {
                end = rest.index(after: end)
            }
            let (expression, following) = (rest[..<end], rest[end...])
            if following.hasPrefix("}}"), let last = expression.lastIndex(where: { !isBlank($0) }) {
                let closing = following.prefix(2)
                return (opening.lowerBound..<closing.endIndex, String(expression[...last]))
            }
            rest = following
        }
        return nil
    }

    private static func isBlank(_ character: Character) -> Bool { character == " " || character == "\t" }
}
