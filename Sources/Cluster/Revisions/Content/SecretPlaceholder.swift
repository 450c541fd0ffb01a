public import CorbelAPI

/// The text that takes the place of a secret value in a revision. In objects, it names an entry of the layer's
/// Secret. In values, it names a sensitive variable, or is the fingerprint of a value that ends up in a Secret.
public enum SecretPlaceholder {
    private static let start = "{{ .corbel.secret."
    private static let end = " }}"

    public static func text(for variable: String) -> String { start + variable + end }

    /// Returns the sensitive variables that occur in strings of the tree, sorted.
    public static func variables(in tree: JSONValue) -> [String] {
        var names: Set<String> = []
        collect(from: tree, into: &names)
        return names.sorted()
    }

    /// Returns the paths at which sensitive variables occur in strings of the tree, in the tree's order.
    public static func occurrences(in tree: JSONValue, at path: ValuePath) -> [(path: ValuePath, variable: String)] {
        switch tree {
        case .string: variables(in: tree).map { (path, $0) }
        case .array(let elements): elements.enumerated().flatMap { occurrences(in: $1, at: path.index($0)) }
        case .object(let object): object.flatMap { occurrences(in: $0.value, at: path.field($0.key)) }
        case .null, .bool, .integer, .double: []
        }
    }

    /// Returns the tree with placeholders replaced by values. A variable without a value keeps its placeholder.
    public static func filling(_ tree: JSONValue, with values: [String: String]) -> JSONValue {
        if variables(in: tree).isEmpty { return tree }
        return map(tree) { text in
            pieces(of: text).map { piece in
                switch piece {
                case .text(let text): text
                case .variable(let name): values[name] ?? Self.text(for: name)
                }
            }.joined()
        }
    }

    /// Returns a message for users with words in place of its placeholders.
    public static func describing(_ message: String) -> String {
        pieces(of: message).map { piece -> String in
            if case .text(let text) = piece { text } else { "(a secret value)" }
        }.joined()
    }

    private enum Piece {
        case text(String)
        case variable(String)
    }

    private static func collect(from tree: JSONValue, into names: inout Set<String>) {
        switch tree {
        case .string(let text):
            // Few strings contain a placeholder, and scanning bytes is cheap.
            guard text.utf8.contains(UInt8(ascii: "{")) else { return }
            for case .variable(let name) in pieces(of: text) { names.insert(name) }
        case .array(let elements):
            for element in elements { collect(from: element, into: &names) }
        case .object(let object):
            for field in object { collect(from: field.value, into: &names) }
        case .null, .bool, .integer, .double: break
        }
    }

    private static func map(_ tree: JSONValue, _ transform: (String) -> String) -> JSONValue {
        switch tree {
        case .string(let text): .string(transform(text))
        case .array(let elements): .array(elements.map { map($0, transform) })
        case .object(let object):
            .object(JSONObject(object.map { ($0.key, map($0.value, transform)) }) { $1 })
        case .null, .bool, .integer, .double: tree
        }
    }

    private static func pieces(of text: String) -> [Piece] {
        var pieces: [Piece] = []
        var remaining = Substring(text)
        while let opening = remaining.firstRange(of: start),
            let closing = remaining[opening.upperBound...].firstRange(of: end)
        {
            pieces.append(.text(String(remaining[..<opening.lowerBound])))
            pieces.append(.variable(String(remaining[opening.upperBound..<closing.lowerBound])))
            remaining = remaining[closing.upperBound...]
        }
        return pieces + [.text(String(remaining))]
    }
}
