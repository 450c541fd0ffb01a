import CorbelAPI

/// The content of an XML element. It reads what EC2, vCenter and virsh write, which has no CDATA sections.
///
/// The agent links neither Foundation nor its XML parser.
struct XMLFragment: Sendable {
    private static let entities: [(String, String)] = [
        ("&", "&amp;"), ("<", "&lt;"), (">", "&gt;"), ("\"", "&quot;"), ("'", "&apos;"), ("\"", "&#34;"),
        ("'", "&#39;"),
    ]

    /// The element's name and attributes.
    private let tag: String
    private let content: ArraySlice<UInt8>

    init(_ content: ArraySlice<UInt8>, tag: String = "") {
        self.content = content
        self.tag = tag
    }

    /// Returns text as it is written within an element or an attribute.
    static func escape(_ text: String) -> String {
        // By scalars, since a combining mark would hide the character before it.
        text.unicodeScalars.map { String($0) }.map { own in entities.first { $0.0 == own }?.1 ?? own }.joined()
    }

    var exists: Bool { !tag.isEmpty }
    /// The name without the prefix of its namespace.
    var name: String { String(tag.prefix { !$0.isWhitespace && $0 != "/" }.split(separator: ":").last ?? "") }
    /// The content as it is written.
    var markup: String { String(repairing: content) }
    var text: String { Self.entities.reversed().reduce(markup) { $0.replacing($1.1, with: $1.0) } }
    /// The attribute `type`.
    var type: String { attribute(after: " type=") }
    /// The attribute `xsi:type`, whatever the prefix is.
    var schemaType: String { attribute(after: ":type=") }

    private func attribute(after start: String) -> String {
        guard let range = tag.firstRange(of: start) else { return "" }
        return String(tag[range.upperBound...].dropFirst().prefix { $0 != "\"" && $0 != "'" })
    }

    /// The first element at a path of names; an empty one if there is none.
    subscript(path: String...) -> XMLFragment {
        path.reduce(self) { parent, name in parent.children.first { $0.name == name } ?? XMLFragment([]) }
    }

    var children: [XMLFragment] {
        var found: [XMLFragment] = []
        var (rest, depth) = (content, 0)
        var outer = (tag: "", start: content.startIndex)
        while let start = rest.firstIndex(of: UInt8(ascii: "<")),
            let end = rest[start...].firstIndex(of: UInt8(ascii: ">"))
        {
            let tag = rest[(start + 1)..<end]
            rest = rest[(end + 1)...]
            if tag.first == UInt8(ascii: "?") || tag.first == UInt8(ascii: "!") { continue }
            if depth == 0 { outer = (String(repairing: tag), end + 1) }
            if tag.first == UInt8(ascii: "/") {
                depth -= 1
            } else if tag.last != UInt8(ascii: "/") {
                depth += 1
            }
            // The limit keeps a hostile server's tiny elements from filling the memory.
            if depth < 0 || found.count == 100_000 { break }
            if depth == 0 { found.append(XMLFragment(content[outer.start..<max(start, outer.start)], tag: outer.tag)) }
        }
        return found
    }
}

extension DefaultStringInterpolation {
    mutating func appendInterpolation(xml text: String) { appendLiteral(XMLFragment.escape(text)) }
}
