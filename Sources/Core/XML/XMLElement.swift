import APICore
import CExpat

/// An element of an XML document. Names have no namespace prefixes.
///
/// An element that a document lacks is empty, so that a path needs no unwrapping:
///
///     XMLElement(document: bytes)["Response", "Error", "Code"].text
public struct XMLElement: Sendable {
    /// The name; empty for a missing element, and for a whole document.
    public private(set) var name = ""
    /// The character data directly within the element, with references and CDATA sections resolved.
    public var text: String { String(repairing: characters) }
    public private(set) var children: [XMLElement] = []

    private var attributes: [String: String] = [:]
    private var characters: [UInt8] = []
    private var content: ArraySlice<UInt8> = []

    /// Creates a missing element.
    public init() {}

    /// Creates an element with only text.
    public init(_ name: String, attributes: [String: String], text: String) {
        self.name = name
        self.attributes = attributes
        characters = Array(text.utf8)
        content = ArraySlice(Self.escape(text).utf8)
    }

    /// Parses a document, whose only child is its root element.
    ///
    /// It has no child if it is malformed or truncated, declares a document type, or has more than a million elements
    /// or 64 levels.
    public init(document bytes: [UInt8]) {
        self = Builder(bytes)?.parse() ?? XMLElement()
    }

    /// Whether the document has this element.
    public var exists: Bool { !name.isEmpty }

    /// What is written between the element's tags.
    public var markup: String { String(repairing: content) }

    /// The attribute `type`; empty if there is none.
    public var type: String { attributes["type"] ?? "" }

    /// The attribute `xsi:type`, whatever its prefix is; empty if there is none.
    public var schemaType: String { attributes.first { $0.key.hasSuffix(":type") }?.value ?? "" }

    /// The first element at a path of names.
    public subscript(path: String...) -> XMLElement {
        path.reduce(self) { parent, name in parent.children.first { $0.name == name } ?? XMLElement() }
    }

    /// Returns text as it is written within an element or an attribute.
    public static func escape(_ text: String) -> String {
        // By scalars, since a combining mark would hide the character before it.
        text.unicodeScalars.map { "&<>\"'\r".unicodeScalars.contains($0) ? "&#\($0.value);" : String($0) }.joined()
    }
}

extension DefaultStringInterpolation {
    /// Appends text that is escaped for an XML element or attribute.
    public mutating func appendInterpolation(xml text: String) { appendLiteral(XMLElement.escape(text)) }
}

extension XMLElement {
    /// Collects the events of Expat.
    private final class Builder {
        private static let limits = (depth: 64, elements: 1_000_000)

        private let bytes: [UInt8]
        private let parser: XML_Parser
        /// The document, and the elements whose end tags are still to come, with the offsets of their content.
        private var open = [(element: XMLElement(), start: 0)]
        private var count = 0

        init?(_ bytes: [UInt8]) {
            guard bytes.count < Int32.max, let parser = XML_ParserCreate("UTF-8") else { return nil }
            self.bytes = bytes
            self.parser = parser
        }

        deinit { XML_ParserFree(parser) }

        func parse() -> XMLElement? {
            XML_SetUserData(parser, Unmanaged.passUnretained(self).toOpaque())
            XML_SetStartElementHandler(parser) { Builder.at($0)?.start($1, attributes: $2) }
            XML_SetEndElementHandler(parser) { builder, _ in Builder.at(builder)?.end() }
            XML_SetCharacterDataHandler(parser) {
                Builder.at($0)?.append(UnsafeRawBufferPointer(start: $1, count: Int($2)))
            }
            // A document type can define entities that expand without bounds.
            XML_SetStartDoctypeDeclHandler(parser) { builder, _, _, _, _ in Builder.at(builder)?.stop() }
            let status = bytes.withUnsafeBytes {
                XML_Parse(parser, $0.baseAddress?.assumingMemoryBound(to: CChar.self), Int32($0.count), 1)
            }
            return status == XML_STATUS_OK ? open[0].element : nil
        }

        private static func at(_ pointer: UnsafeMutableRawPointer?) -> Builder? {
            pointer.map { Unmanaged.fromOpaque($0).takeUnretainedValue() }
        }

        private func start(_ name: UnsafePointer<CChar>?, attributes: UnsafeMutablePointer<UnsafePointer<CChar>?>?) {
            var element = XMLElement()
            element.name = name.flatMap { String(cString: $0).split(separator: ":").last }.map { String($0) } ?? ""
            var index = 0
            while let key = attributes?[index], let value = attributes?[index + 1] {
                element.attributes[String(cString: key)] = String(cString: value)
                index += 2
            }
            open.append((element, XML_GetCurrentByteIndex(parser) + Int(XML_GetCurrentByteCount(parser))))
            count += 1
            if open.count > Self.limits.depth || count > Self.limits.elements { stop() }
        }

        private func end() {
            var (element, start) = open.removeLast()
            let end = XML_GetCurrentByteIndex(parser)
            if start < end { element.content = bytes[start..<end] }
            open[open.count - 1].element.children.append(element)
        }

        private func append(_ characters: UnsafeRawBufferPointer) {
            open[open.count - 1].element.characters += characters
        }

        private func stop() { XML_StopParser(parser, 0) }
    }
}
