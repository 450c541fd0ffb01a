/// A fragment of a page.
///
/// Text is escaped as soon as it is inserted, so names and messages from outside never become markup.
struct HTML: Sendable, Hashable {
    private(set) var markup = ""

    init() {}

    /// Creates an element with its attributes and its content.
    init(_ name: StaticString, _ attributes: Attribute?..., @HTMLBuilder content: () -> HTML = { HTML() }) {
        markup = "<\(name)"
        for attribute in attributes { if let attribute { markup += attribute.markup } }
        markup += ">"
        if !Self.voidElements.contains("\(name)") { markup += "\(content().markup)</\(name)>" }
    }

    init(text: String) { markup = Self.escaped(text) }

    init(_ pieces: some Sequence<HTML>) { markup = pieces.map(\.markup).joined() }

    /// Elements without content and end tag (HTML Standard, "Void elements").
    private static let voidElements: Set = ["input", "link", "meta"]

    static func escaped(_ text: String) -> String {
        guard text.utf8.contains(where: { special.contains($0) }) else { return text }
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

    private static let special = Set("&<>\"'".utf8)
}

/// An attribute of an element. Its value is escaped.
struct Attribute: Sendable, Hashable {
    let markup: String

    init(_ name: StaticString, _ value: String) { markup = " \(name)=\"\(HTML.escaped(value))\"" }

    /// Creates a Boolean attribute, which has no value.
    init(_ name: StaticString) { markup = " \(name)" }

    static func `class`(_ names: String) -> Attribute { Attribute("class", names) }
    static func href(_ address: String) -> Attribute { Attribute("href", address) }
}

/// Joins fragments in order.
@resultBuilder
enum HTMLBuilder {
    static func buildExpression(_ piece: HTML) -> HTML { piece }
    static func buildExpression(_ text: String) -> HTML { HTML(text: text) }
    static func buildBlock(_ pieces: HTML...) -> HTML { HTML(pieces) }
    static func buildOptional(_ piece: HTML?) -> HTML { piece ?? HTML() }
    static func buildEither(first piece: HTML) -> HTML { piece }
    static func buildEither(second piece: HTML) -> HTML { piece }
    static func buildArray(_ pieces: [HTML]) -> HTML { HTML(pieces) }
}
