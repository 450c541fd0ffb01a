import CorbelAPI

/// The functions of macros, which have the names and arguments of Sprig's (https://masterminds.github.io/sprig/).
enum MacroFunction: String, CaseIterable {
    case `default`, upper, lower, trim, trimPrefix, trimSuffix, substr, trunc, replace, quote, squote
    case b64enc, b64dec, indent, nindent, toString, toJson, int

    /// The maximum number of spaces that `indent` adds to a line.
    static let indentLimit = 256

    /// The number of arguments, including the one from the pipeline.
    var argumentCount: Int {
        switch self {
        case .substr, .replace: 3
        case .default, .trimPrefix, .trimSuffix, .trunc, .indent, .nindent: 2
        default: 1
        }
    }

    /// Returns the result for ``argumentCount`` arguments; `nil` if they are unsuitable or the result would be huge.
    func callAsFunction(_ arguments: [JSONValue]) -> JSONValue? {
        guard let first = arguments.first, let input = arguments.last else { return nil }
        switch self {
        case .default: return ([.null, "", 0, false, [], [:]] as [JSONValue]).contains(input) ? first : input
        case .toJson: return .string(input.encodedText)
        case .int: return (input.intValue ?? Int(input.interpolated)).map { JSONValue($0) }
        default:
            guard arguments.allSatisfy(\.isScalar) else { return nil }
            return transform(input.interpolated, first, arguments.dropFirst().first ?? .null).map { .string($0) }
        }
    }

    private func transform(_ text: String, _ first: JSONValue, _ second: JSONValue) -> String? {
        switch self {
        case .upper: return text.uppercased()
        case .lower: return text.lowercased()
        case .trim: return String(text.reversed().drop(while: \.isWhitespace).reversed().drop(while: \.isWhitespace))
        case .trimPrefix: return String(text.trimmingPrefix(first.interpolated))
        case .trimSuffix:
            return text.hasSuffix(first.interpolated) ? String(text.dropLast(first.interpolated.count)) : text
        case .substr:
            guard let start = first.intValue, let end = second.intValue else { return nil }
            return String(text.prefix(end < 0 ? text.count : end).dropFirst(max(start, 0)))
        case .trunc:
            return first.intValue.map { String($0 < 0 ? text.suffix(-max($0, -text.count)) : text.prefix($0)) }
        case .replace: return Self.replacing(first.interpolated, with: second.interpolated, in: text)
        case .quote: return JSONValue.string(text).encodedText
        case .squote: return "'\(text)'"
        case .b64enc: return text.base64Encoded
        case .b64dec: return text.base64Decoded
        case .indent, .nindent:
            guard let count = first.intValue, (0...Self.indentLimit).contains(count) else { return nil }
            let spaces = String(repeating: " ", count: count)
            return Self.replacing("\n", with: "\n" + spaces, in: (self == .indent ? spaces : "\n") + text)
        case .toString, .default, .toJson, .int: return text
        }
    }

    private static func replacing(_ old: String, with new: String, in text: String) -> String? {
        guard !old.isEmpty, text.ranges(of: old).count * new.utf8.count <= MacroEvaluator.insertionLimit else {
            return nil
        }
        return text.replacing(old, with: new)
    }
}

extension String {
    var base64Encoded: String { Base64.encode(Array(utf8)) }

    /// The text that this string encodes; `nil` if it is not base64, or does not encode text.
    var base64Decoded: String? { Base64.decode(self).flatMap { String(validating: $0, as: UTF8.self) } }
}
