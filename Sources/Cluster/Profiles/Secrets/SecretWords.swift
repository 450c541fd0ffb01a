import CorbelAPI

/// The words in the data of Secrets, by which the values that they come from are recognized.
///
/// A chart may quote a value, embed it in a file or encode it, but keeps its words.
struct SecretWords {
    /// Shorter numbers are in many texts by chance.
    private static let shortestNumber = 4

    private var words: Set<String> = []

    mutating func insert(_ text: String) {
        for form in [text, text.base64Decoded].compactMap(\.self) {
            // A pull secret has the password in base64 once more.
            let nested = form.split(separator: "\"").compactMap { String($0).base64Decoded }
            words.formUnion([form] + ([form] + nested).flatMap(Self.words(of:)))
        }
    }

    mutating func formUnion(_ other: SecretWords) { words.formUnion(other.words) }

    /// Whether a string or a number may be a part of the data.
    func contains(_ value: JSONValue) -> Bool {
        guard !words.isEmpty, value.boolValue == nil, value != "" else { return false }
        let text = value.interpolated
        if value.stringValue == nil, text.count < Self.shortestNumber { return false }
        let own = Self.words(of: text)
        return words.contains(text) || (!own.isEmpty && own.allSatisfy(words.contains))
    }

    static func words(of text: String) -> [String] {
        text.split { !$0.isLetter && !$0.isNumber }.map(String.init)
    }
}
