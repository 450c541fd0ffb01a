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
        // Comparing characters, or finding their boundaries from the end, takes quadratic time for some texts.
        let scalars = text.unicodeScalars
        switch self {
        case .upper: return text.uppercased()
        case .lower: return text.lowercased()
        case .trim:
            guard let last = scalars.lastIndex(where: { !$0.properties.isWhitespace }) else { return "" }
            return String(scalars[...last].drop(while: \.properties.isWhitespace))
        case .trimPrefix:
            let prefix = first.interpolated.unicodeScalars
            return scalars.starts(with: prefix) ? String(scalars.dropFirst(prefix.count)) : text
        case .trimSuffix:
            let suffix = first.interpolated.unicodeScalars
            return scalars.suffix(suffix.count).elementsEqual(suffix) ? String(scalars.dropLast(suffix.count)) : text
        case .substr:
            guard let start = first.intValue, let end = second.intValue else { return nil }
            return String(scalars.prefix(end < 0 ? scalars.count : end).dropFirst(max(start, 0)))
        case .trunc:
            guard let count = first.intValue else { return nil }
            return String(count < 0 ? scalars.suffix(-max(count, -scalars.count)) : scalars.prefix(count))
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

    /// Replaces bytes in linear time (Knuth, Morris and Pratt); `nil` if `old` is empty or the result would be huge.
    static func replacing(_ old: String, with new: String, in text: String) -> String? {
        let pattern = Array(old.utf8)
        guard !pattern.isEmpty else { return nil }
        // For each prefix of the pattern, the length of the longest shorter prefix that it ends with.
        var borders = [0]
        func extending(_ length: Int, by byte: UInt8) -> Int {
            var length = length
            while length > 0, pattern[length] != byte { length = borders[length - 1] }
            return pattern[length] == byte ? length + 1 : 0
        }
        for index in 1..<pattern.count { borders.append(extending(borders[index - 1], by: pattern[index])) }
        var (result, matched) = ([UInt8](), 0)
        for byte in text.utf8 {
            result.append(byte)
            matched = extending(matched, by: byte)
            guard matched == pattern.count else { continue }
            result.removeLast(matched)
            result += new.utf8
            matched = 0
            if result.count > MacroEvaluator.insertionLimit { return nil }
        }
        return String(repairing: result)
    }
}

extension String {
    var base64Encoded: String { Base64.encode(Array(utf8)) }

    /// The text that this string encodes; `nil` if it is not base64, or does not encode text.
    var base64Decoded: String? { Base64.decode(self).flatMap { String(checking: $0) } }
}
