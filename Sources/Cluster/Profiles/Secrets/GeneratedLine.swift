import CorbelAPI

/// A line of which a chart generates some fields, such as `host=db client=RANDOM` or `amqp://till:RANDOM@queue`.
///
/// A wrong guess would change a password, so a line that is not clearly of this form is not one.
struct GeneratedLine {
    private struct Field {
        /// The previous field, by which this one is recognized in another version of the line.
        var label = ""
        var separator = ""
        var text = ""

        func corresponds(to other: Field) -> Bool { label == other.label && separator == other.separator }
    }

    /// Shorter random fields are too often the same in two runs.
    private static let shortestRandomField = 6

    /// Each field as the two runs have it.
    private let fields: [(Field, Field)]

    /// - Parameter texts: The line in each of two runs.
    init?(_ texts: [String]) {
        // A time may be the same in both runs, and would then cause an update whenever the chart is rendered.
        guard texts[0].utf8.count <= 4096, !texts[0].contains("\n"),
            !texts[0].contains(#/\d\d:\d\d:\d\d|(?:^|[ =:"])\d{10}(?:$|[ ;,&"])/#)
        else { return nil }
        let runs = texts.map(Self.fields)
        fields = Array(zip(runs[0], runs[1]))
        guard runs[0].count == runs[1].count, fields.allSatisfy({ $0.separator == $1.separator }), !fixedFields.isEmpty,
            randomFields.joined().allSatisfy(Self.isToken)
        else { return nil }
    }

    var fixedFields: [String] { fields.filter { $0.text == $1.text && !$0.text.isEmpty }.map(\.0.text) }

    /// The texts of each generated field in the two runs.
    var randomFields: [[String]] { fields.filter { $0.text != $1.text }.map { [$0.text, $1.text] } }

    /// Returns the line with the generated fields of an earlier version; `nil` unless each is found there.
    func keepingRandomFields(of original: String) -> String? {
        let earlier = Self.fields(of: original)
        var line = ""
        for (field, repeated) in fields {
            let found = field.text == repeated.text ? [field] : earlier.filter(field.corresponds)
            guard found.count == 1, found[0].text.count == field.text.count,
                field.text == repeated.text || fields.count(where: { $0.0.corresponds(to: field) }) == 1
            else { return nil }
            line += field.separator + found[0].text
        }
        return line
    }

    /// Whether a generated text may also be made of values: it has a fixed part, or may be a digest or a ciphertext.
    ///
    /// - Parameter texts: The text in each of two runs.
    static func mayHaveInputs(_ texts: [String]) -> Bool {
        let runs = texts.map { text in text.utf8.filter { $0 != UInt8(ascii: "=") } }
        let start = zip(runs[0], runs[1]).prefix { $0.0 == $0.1 }
        let end = zip(runs[0].reversed(), runs[1].reversed()).prefix { $0.0 == $0.1 }
        let words = texts.map { Set(SecretWords.words(of: $0)) }
        if max(start.count, end.count) >= 3 || words[0].intersection(words[1]).contains(where: { $0.count >= 2 }) {
            return true
        }
        if texts.joined().allSatisfy(\.isHexDigit), !texts.joined().allSatisfy(\.isNumber) { return true }
        // `encryptAES` returns a random block of 16 bytes, and at least one more.
        guard let bytes = Base64.decode(texts[0]), String(checking: bytes) == nil else { return false }
        return bytes.count >= 32 && bytes.count.isMultiple(of: 16)
    }

    /// Other characters come from `randAscii`, whose results may have separators too.
    private static func isToken(_ text: String) -> Bool {
        text.count >= shortestRandomField && text.allSatisfy { $0.isLetter || $0.isNumber || "+/-_.".contains($0) }
    }

    private static func fields(of line: String) -> [Field] {
        var fields: [Field] = []
        var field = Field()
        for character in line {
            guard " ;,&@?:=\"'".contains(character) else {
                field.text.append(character)
                continue
            }
            if !field.text.isEmpty {
                fields.append(field)
                field = Field(label: field.text)
            }
            field.separator.append(character)
        }
        return fields + [field]
    }
}
