/// A fragment of an HTML document.
///
/// Text is escaped when it is inserted, and the names of elements are literals, so untrusted input never becomes
/// markup.
public struct HTML: Sendable, Hashable {
    /// The serialised fragment.
    public private(set) var markup = ""

    /// Creates an empty fragment.
    public init() {}

    /// Creates an element. Attributes that are `nil` are omitted, and a void element ignores `content`.
    public init(_ name: StaticString, _ attributes: Attribute?..., @HTMLBuilder content: () -> HTML = { HTML() }) {
        self.init(name, attributes: attributes, content: content)
    }

    /// Creates an element from a list of attributes.
    public init(_ name: StaticString, attributes: [Attribute?], @HTMLBuilder content: () -> HTML = { HTML() }) {
        markup = "<\(name)"
        for attribute in attributes { if let attribute { markup += attribute.markup } }
        markup += ">"
        if !Self.voidElements.contains("\(name)") { markup += "\(content().markup)</\(name)>" }
    }

    /// Creates a text node, which is escaped.
    public init(text: String) { markup = Self.escaped(text) }

    /// Concatenates fragments.
    public init(_ fragments: some Sequence<HTML>) { markup = fragments.map(\.markup).joined() }

    public var isEmpty: Bool { markup.isEmpty }

    /// Elements without content and end tag (HTML Standard, "Void elements").
    private static let voidElements: Set = ["br", "hr", "img", "input", "link", "meta"]

    private static let specialCharacters = Set("&<>\"'".utf8)

    static func escaped(_ text: String) -> String {
        guard text.utf8.contains(where: { specialCharacters.contains($0) }) else { return text }
        var escaped = ""
        for character in text.unicodeScalars {
            switch character {
            case "&": escaped += "&amp;"
            case "<": escaped += "&lt;"
            case ">": escaped += "&gt;"
            case "\"": escaped += "&quot;"
            case "'": escaped += "&#39;"
            default: escaped.unicodeScalars.append(character)
            }
        }
        return escaped
    }
}
