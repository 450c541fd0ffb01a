import CorbelAPI

/// A cache of the regular expressions that one validation needs. Compiling one takes far longer than matching it, and a
/// list may contain a hundred thousand strings with the same pattern.
final class Patterns {
    // Safe because it has no transform closures, and a `Regex` stores its compiled program atomically.
    private struct Compiled: @unchecked Sendable {
        let regex: Regex<AnyRegexOutput>

        init?(_ pattern: String) {
            guard let regex = try? Regex(pattern).matchingSemantics(.unicodeScalar) else { return nil }
            self.regex = regex
        }
    }

    /// The patterns of the kinds that a fleet writes most, which all validations share.
    private static let common: [String: Compiled] = {
        let kinds = [EdgeCluster.definition, EdgeHost.definition, ClusterRevision.definition, ClusterUpdate.definition]
        var compiled: [String: Compiled] = [:]
        for pattern in Set(kinds.flatMap(\.schema.patterns)) { compiled[pattern] = Compiled(pattern) }
        return compiled
    }()

    private var others: [String: Compiled] = [:]

    /// Whether a text matches, or `nil` if the pattern is not a regular expression.
    func matches(_ pattern: String, _ text: String) -> Bool? {
        if Self.common[pattern] == nil, others[pattern] == nil { others[pattern] = Compiled(pattern) }
        return (Self.common[pattern] ?? others[pattern]).map { text.firstMatch(of: $0.regex) != nil }
    }
}

extension Schema {
    fileprivate var patterns: [String] {
        let nested: [Schema] = properties.values + [items, additionalProperties].compactMap { $0?.schema }
        return [pattern].compactMap(\.self) + nested.flatMap(\.patterns)
    }
}
