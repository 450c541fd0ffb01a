/// A cache of the regular expressions that one validation needs. Compiling one takes far longer than matching it, and a
/// list may contain a hundred thousand strings with the same pattern.
final class Patterns {
    private var compiled: [String: Regex<AnyRegexOutput>] = [:]

    /// Whether a text matches, or `nil` if the pattern is not a regular expression.
    func matches(_ pattern: String, _ text: String) -> Bool? {
        if let regex = compiled[pattern] { return text.firstMatch(of: regex) != nil }
        guard let regex = try? Regex(pattern).matchingSemantics(.unicodeScalar) else { return nil }
        compiled[pattern] = regex
        return text.firstMatch(of: regex) != nil
    }
}
