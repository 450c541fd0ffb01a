import CorbelAPI
import Revisions
public import YAML

/// Parsed YAML with macros.
///
/// Before the YAML is parsed, each macro is encoded between private-use characters: braces without quotes would be a
/// YAML mapping, and a value inserted before parsing could change the structure. The resulting trees contain these
/// marks in their strings. A macro that is a whole scalar without quotes has a mark of its own, because it takes the
/// type of its value.
public struct MacroTemplate: Sendable {
    /// A piece of a string in a tree.
    enum Piece: Hashable {
        case text(String)
        /// A macro is aligned if its final `indent` or `nindent` has been applied to the YAML text.
        case macro(String, isAligned: Bool)
    }

    private static let mark: Unicode.Scalar = "\u{10FFF1}"
    private static let bareMark: Unicode.Scalar = "\u{10FFF3}"
    private static let alignedMark: Unicode.Scalar = "\u{10FFF4}"
    private static let endMark: Unicode.Scalar = "\u{10FFF2}"

    var documents: [YAMLDocument]

    /// - Throws: ``YAMLError`` with the line in the original text.
    public init(parsing text: String) throws(YAMLError) {
        let marks = [Self.mark, Self.bareMark, Self.alignedMark, Self.endMark]
        guard !Self.mayContainMarks(text) || !text.unicodeScalars.contains(where: marks.contains) else {
            throw YAMLError("characters U+10FFF1 to U+10FFF4 are not accepted", line: 1, column: 1)
        }
        try self.init(encoded: Self.encodingMacros(text))
    }

    /// Parses a text whose macros are encoded already, such as a string of another template.
    init(encoded text: String) throws(YAMLError) {
        // The manifests of packs can be larger than anything in an object. What aliases add to them stays limited.
        var limits = YAMLLimits()
        limits.bytes += text.utf8.count
        limits.values = max(limits.values, text.utf8.count / 8)
        documents = try YAMLDocument.stream(parsing: text, limits: limits, plainScalar: Self.markingBare)
    }

    /// Returns the approximate length of a tree in bytes; `nil` if it may contain a macro.
    static func sizeWithoutMacros(of tree: JSONValue) -> Int? {
        var size = 1
        switch tree {
        case .string(let text): return mayContainMarks(text) ? nil : size + text.utf8.count
        case .array(let elements):
            for element in elements {
                guard let part = sizeWithoutMacros(of: element) else { return nil }
                size += part
            }
        case .object(let object):
            for (key, value) in object {
                guard !mayContainMarks(key), let part = sizeWithoutMacros(of: value) else { return nil }
                size += key.utf8.count + part
            }
        case .null, .bool, .integer, .double: break
        }
        return size
    }

    /// Whether the text contains the byte with which the marks and few other characters start. Scanning bytes is cheap,
    /// and hardly any text contains it.
    private static func mayContainMarks(_ text: String) -> Bool { text.utf8.contains(0xF4) }

    /// Returns the only document, or an empty object for an empty text.
    func singleObject() throws(YAMLError) -> JSONValue {
        let documents = documents.filter { !$0.value.isNull }
        if documents.count > 1 { throw YAMLError("expected one document", line: documents[1].line, column: 1) }
        let value = documents.first?.value ?? .null
        guard value.objectValue != nil || value.isNull else {
            throw YAMLError("values must be a mapping; found: \(value.typeName)", line: documents[0].line, column: 1)
        }
        return value.isNull ? [:] : value
    }

    /// Encodes each expression between the marks as its UTF-8 bytes in hexadecimal, so that a tree needs
    /// no separate table.
    private static func encodingMacros(_ text: String) -> String {
        var encoded = ""
        var remaining = text[...]
        while let (range, expression) = MacroText.next(in: remaining) {
            encoded += remaining[..<range.lowerBound]
            let indentation = indentation(of: expression, after: encoded, before: remaining[range.upperBound...])
            encoded += indentation ?? ""
            encoded.unicodeScalars.append(indentation == nil ? mark : alignedMark)
            encoded += expression.utf8.map { String($0, radix: 16) }.joined(separator: "_")
            encoded.unicodeScalars.append(endMark)
            remaining = remaining[range.upperBound...]
        }
        return encoded + remaining
    }

    /// Returns the space that a macro's final `indent` or `nindent` adds to the structure of the YAML text, as it does
    /// in Palette, which expands macros before it parses. `nil` if the macro is not at the start or the end of a line.
    private static func indentation(of expression: String, after head: String, before tail: Substring) -> String? {
        guard expression.utf8.contains("indent".utf8), let last = (try? MacroPipeline(expression))?.commands.last,
            last.operands.count == 1, case .literal(let value) = last.operands[0], let count = value.intValue,
            (0...MacroFunction.indentLimit).contains(count)
        else { return nil }
        let spaces = String(repeating: " ", count: count)
        let isNewline = { (byte: UInt8) in byte == UInt8(ascii: "\n") || byte == UInt8(ascii: "\r") }
        if last.function == .indent { return head.utf8.last.map(isNewline) == false ? nil : spaces }
        guard last.function == .nindent, tail.utf8.first.map(isNewline) != false else { return nil }
        let line = head.utf8.reversed().prefix { !isNewline($0) }
        return line.last { $0 > UInt8(ascii: " ") } == UInt8(ascii: "#") ? nil : "\n" + spaces
    }

    private static func markingBare(_ scalar: String) -> String {
        let text = scalar.unicodeScalars
        guard text.first == mark, text.firstIndex(of: endMark) == text.indices.last else { return scalar }
        return String(bareMark) + String(text.dropFirst())
    }

    /// Returns the expression of a macro that is a whole scalar without quotes, or `nil` for any other text.
    static func bareExpression(in text: String) -> String? {
        guard text.unicodeScalars.first == bareMark, case .macro(let expression, _)? = pieces(of: text).first else {
            return nil
        }
        return expression
    }

    static func pieces(of text: String) -> [Piece] {
        guard mayContainMarks(text) else { return text.isEmpty ? [] : [.text(text)] }
        var pieces: [Piece] = []
        var remaining = text.unicodeScalars[...]
        while let start = remaining.firstIndex(where: { $0 == mark || $0 == bareMark || $0 == alignedMark }),
            let end = remaining[start...].firstIndex(of: endMark)
        {
            if start > remaining.startIndex { pieces.append(.text(String(remaining[..<start]))) }
            let bytes = remaining[remaining.index(after: start)..<end].split(separator: "_").compactMap {
                UInt8(String($0), radix: 16)
            }
            pieces.append(.macro(String(repairing: bytes), isAligned: remaining[start] == alignedMark))
            remaining = remaining[remaining.index(after: end)...]
        }
        return remaining.isEmpty ? pieces : pieces + [.text(String(remaining))]
    }

    /// Returns a text that parses to these documents; `nil` if they have a macro that is aligned.
    static func text(of documents: [JSONValue]) -> String? {
        var macros: [String: String] = [:]
        var isAligned = false
        // The writer must neither escape an expression nor quote a bare macro, so it gets placeholders.
        func replacing(_ text: String) -> String {
            pieces(of: text).map { piece in
                switch piece {
                case .text(let text): return text
                case .macro(let expression, let aligned):
                    let name = "corbel-macro-\(macros.count)-"
                    let placeholder = bareExpression(in: text) == nil ? "{\(name)}" : "\(name)bare"
                    macros[placeholder] = "{{ \(expression) }}"
                    isAligned = isAligned || aligned
                    return placeholder
                }
            }.joined()
        }
        func replacing(in tree: JSONValue) -> JSONValue {
            if let text = tree.stringValue { return .string(replacing(text)) }
            if let elements = tree.arrayValue { return .array(elements.map(replacing(in:))) }
            guard let fields = tree.objectValue else { return tree }
            return fields.reduce(into: [:]) { $0[replacing($1.key)] = replacing(in: $1.value) }
        }
        let text = documents.map { replacing(in: $0).yamlText }.joined(separator: "---\n")
        return isAligned ? nil : macros.reduce(text) { $0.replacing($1.key, with: $1.value) }
    }

    /// Returns the expressions of all macros in a tree, in order, each with the path of its string.
    static func expressions(
        in tree: JSONValue, at path: ValuePath = ValuePath()
    ) -> [(path: ValuePath, expression: String)] {
        guard sizeWithoutMacros(of: tree) == nil else { return [] }
        switch tree {
        case .string(let text):
            return pieces(of: text).compactMap { piece in
                if case .macro(let expression, _) = piece { (path, expression) } else { nil }
            }
        case .array(let elements):
            return elements.enumerated().flatMap { expressions(in: $1, at: path.index($0)) }
        case .object(let object):
            return object.flatMap {
                expressions(in: .string($0.key), at: path) + expressions(in: $0.value, at: path.field($0.key))
            }
        case .null, .bool, .integer, .double:
            return []
        }
    }
}
