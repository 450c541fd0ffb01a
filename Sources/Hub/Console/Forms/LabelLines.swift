import APIMachinery
import CorbelAPI
import WebUI

/// Labels as users read and type them: `key=value`, one on each line.
enum LabelLines {
    static let hint = "One `key=value` on each line."

    static func lines(of labels: [String: String]) -> [String] { labels.map { "\($0.key)=\($0.value)" }.sorted() }

    /// Reads a field of a form.
    ///
    /// - Throws: ``FormError`` if a line is no valid label, or repeats a key.
    static func labels(in field: String, of form: FormState) throws -> [String: String] {
        var labels: [String: String] = [:]
        for word in form.words(field) {
            let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
            guard parts.count == 2 else { throw FormError("\"\(word)\" is not `key=value`.", field: field) }
            guard labels.updateValue(parts[1], forKey: parts[0]) == nil else {
                throw FormError("The key \"\(parts[0])\" appears twice.", field: field)
            }
        }
        try FormError.require(none: LabelSyntax.problems(of: JSONValue(labels), at: field))
        return labels
    }
}
