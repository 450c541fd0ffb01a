/// The reason why a text is not a JSON document that Corbel accepts.
public struct JSONError: Error, Hashable, CustomStringConvertible {
    public var message: String
    /// The offset of the error in bytes: that of an unexpected byte, of the start of an invalid number, or of a
    /// duplicate key.
    public var offset: Int
    /// Whether a duplicate key is the only known error.
    var isDuplicate = false

    public var description: String { "\(message) at byte \(offset)" }
}

/// The limits of a parser in addition to the grammar of RFC 8259. They apply to all external input.
public struct JSONLimits: Sendable {
    /// The maximum nesting depth of arrays and objects.
    public var depth: Int
    /// The maximum length of the text in bytes.
    public var bytes: Int

    /// The maximum number of values. Each takes up to a hundred bytes of memory, however short its text is.
    public var values: Int
    /// Whether a string that is not stream-safe is an error. Otherwise it is repaired, so that one object in a list
    /// cannot make the list unreadable.
    public var requiresStreamSafeText = false

    public init(depth: Int = 256, bytes: Int = 16 << 20, values: Int = 2_000_000) {
        self.values = values
        self.depth = depth
        self.bytes = bytes
    }
}

extension JSONValue {
    /// Parses exactly one JSON document (RFC 8259).
    ///
    /// Rejects duplicate keys in an object, as Kubernetes' strict decoding does, instead of guessing which one was
    /// meant.
    ///
    /// - Throws: ``JSONError``, also if the text is deeper or longer than `limits` allow.
    public init(parsing bytes: some Collection<UInt8>, limits: JSONLimits = JSONLimits()) throws {
        let parsed = try bytes.withContiguousStorageIfAvailable { try JSONParser.parse($0, limits: limits) }
        self = try parsed ?? Array(bytes).withUnsafeBufferPointer { try JSONParser.parse($0, limits: limits) }
    }

    /// Parses a document in which an object may have duplicate keys. The last value counts, as in Kubernetes for
    /// requests without strict validation.
    ///
    /// - Parameter repeated: The paths of the duplicate fields, such as `spec.pools[0].name`; only the first ones if
    ///   there are many.
    public init(parsing bytes: [UInt8], limits: JSONLimits = JSONLimits(), repeated: inout [String]) throws {
        repeated = []
        do {
            try self.init(parsing: bytes, limits: limits)
        } catch let error as JSONError where error.isDuplicate {
            let found = try bytes.withUnsafeBufferPointer { try JSONParser.parseTolerantly($0, limits: limits) }
            self = found.value
            repeated = found.repeated
        }
    }

    /// Parses one JSON document.
    public init(parsing text: String, limits: JSONLimits = JSONLimits()) throws {
        try self.init(parsing: Array(text.utf8), limits: limits)
    }
}

extension JSONObject {
    /// Reads some fields of the object at the beginning of a text. Skips all other fields and ignores everything
    /// after the object, so it is only for text that was validated when it was stored.
    ///
    /// - Throws: ``JSONError`` if the fields cannot be read.
    public init(beginning bytes: ArraySlice<UInt8>, only names: Set<String>) throws {
        self = try bytes.withUnsafeBufferPointer { try JSONParser.parse($0, only: names) }
    }
}

/// A recursive-descent parser over bytes. It exists because no library in the dependency graph keeps integers exact,
/// rejects duplicate keys and limits the depth (see `docs/decisions/json.md`).
private struct JSONParser {
    private let bytes: UnsafeBufferPointer<UInt8>
    private let limits: JSONLimits
    private var offset = 0
    private var valueCount = 0
    /// The duplicate fields found so far; `nil` if a duplicate key is an error.
    private var repeats: Repeats?

    /// The fields that occur more than once.
    private struct Repeats {
        /// Limits the list, since a document may consist only of such fields.
        private static let limit = 100
        private static let bytesLimit = 64 << 10

        /// The path from the root to the parser's position.
        var path: [String] = []
        private(set) var fields: [String] = []
        private var bytes = 0

        mutating func append(_ keys: [String]) {
            for key in keys where fields.count < Self.limit {
                let length = (path + [key]).reduce(0) { $0 + $1.utf8.count + 1 }
                guard bytes + length <= Self.bytesLimit else { return }
                bytes += length
                fields.append((path + [key]).reduce("") { $0.isEmpty || $1.hasPrefix("[") ? $0 + $1 : "\($0).\($1)" })
            }
        }
    }

    static func parseTolerantly(
        _ bytes: UnsafeBufferPointer<UInt8>, limits: JSONLimits
    ) throws -> (value: JSONValue, repeated: [String]) {
        var parser = JSONParser(bytes: bytes, limits: limits)
        parser.repeats = Repeats()
        let value = try parser.document()
        return (value, parser.repeats?.fields ?? [])
    }

    static func parse(_ bytes: UnsafeBufferPointer<UInt8>, limits: JSONLimits) throws -> JSONValue {
        var parser = JSONParser(bytes: bytes, limits: limits)
        guard bytes.count <= limits.bytes else {
            throw JSONError(message: "document of \(bytes.count) bytes is longer than \(limits.bytes)", offset: 0)
        }
        return try parser.document()
    }

    static func parse(_ bytes: UnsafeBufferPointer<UInt8>, only names: Set<String>) throws -> JSONObject {
        var parser = JSONParser(bytes: bytes, limits: JSONLimits())
        var object = JSONObject()
        guard parser.current == UInt8(ascii: "{") else { throw parser.error("expected an object") }
        parser.offset += 1
        repeat {
            let key = try parser.key()
            if names.contains(key) { object[key] = try parser.value(depth: 1) } else { try parser.skipValue() }
        } while try !parser.endOfList(closing: UInt8(ascii: "}"))
        return object
    }

    /// Skips a value of any depth.
    private mutating func skipValue() throws {
        var depth = 0
        var isText = false
        while let byte = current {
            switch byte {
            case UInt8(ascii: "\\"): offset += 1
            case UInt8(ascii: "\""): isText.toggle()
            case UInt8(ascii: "{") where !isText, UInt8(ascii: "[") where !isText: depth += 1
            case UInt8(ascii: ",") where !isText && depth == 0: return
            case UInt8(ascii: "}") where !isText, UInt8(ascii: "]") where !isText:
                if depth == 0 { return }
                depth -= 1
            default: break
            }
            offset += 1
        }
        throw error("unexpected end of the document")
    }

    private mutating func document() throws -> JSONValue {
        let value = try value(depth: 0)
        skipWhitespace()
        guard offset == bytes.count else { throw error("unexpected text after the document") }
        return value
    }

    private init(bytes: UnsafeBufferPointer<UInt8>, limits: JSONLimits) {
        self.bytes = bytes
        self.limits = limits
    }

    private func error(_ message: String) -> JSONError { JSONError(message: message, offset: offset) }

    private var current: UInt8? { offset < bytes.count ? bytes[offset] : nil }

    private mutating func skipWhitespace() {
        while let byte = current, byte == 0x20 || byte == 0x0A || byte == 0x0D || byte == 0x09 { offset += 1 }
    }

    private mutating func value(depth: Int) throws -> JSONValue {
        skipWhitespace()
        valueCount += 1
        guard valueCount <= limits.values else { throw error("more than \(limits.values) values") }
        let isContainer = current == UInt8(ascii: "{") || current == UInt8(ascii: "[")
        guard !isContainer || depth < limits.depth else { throw error("nesting deeper than \(limits.depth)") }
        switch current {
        case UInt8(ascii: "{"): return .object(try object(depth: depth))
        case UInt8(ascii: "["): return .array(try array(depth: depth))
        case UInt8(ascii: "\""): return .string(try string())
        case UInt8(ascii: "t"): return try literal("true", .bool(true))
        case UInt8(ascii: "f"): return try literal("false", .bool(false))
        case UInt8(ascii: "n"): return try literal("null", .null)
        case let byte? where byte == UInt8(ascii: "-") || byte.isDigit: return try number()
        case nil: throw error("unexpected end of the document")
        default: throw error("unexpected character")
        }
    }

    private mutating func literal(_ text: StaticString, _ value: JSONValue) throws -> JSONValue {
        for index in 0..<text.utf8CodeUnitCount {
            guard current == text.utf8Start[index] else { throw error("expected `\(text)`") }
            offset += 1
        }
        return value
    }

    private mutating func object(depth: Int) throws -> JSONObject {
        let start = offset
        offset += 1
        skipWhitespace()
        if current == UInt8(ascii: "}") {
            offset += 1
            return JSONObject()
        }
        var fields = JSONObject.Builder()
        repeat {
            let (key, value) = try field(depth: depth)
            fields.append(key, value)
        } while try !endOfList(closing: UInt8(ascii: "}"))
        switch fields.build() {
        case .success(let object): return object
        case .failure where repeats != nil:
            let (object, repeated) = fields.merged()
            repeats?.append(repeated)
            return object
        case .failure(let duplicate):
            offset = try offset(ofField: duplicate.position, inObjectAt: start, depth: depth)
            var error = error("duplicate field \"\(duplicate.key)\"")
            error.isDuplicate = true
            throw error
        }
    }

    /// Reads a key and skips the colon after it.
    private mutating func key() throws -> String {
        skipWhitespace()
        guard current == UInt8(ascii: "\"") else { throw error("expected a key in quotes") }
        let key = try string()
        skipWhitespace()
        guard current == UInt8(ascii: ":") else { throw error("expected `:`") }
        offset += 1
        return key
    }

    private mutating func field(depth: Int) throws -> (key: String, value: JSONValue) {
        let key = try key()
        repeats?.path.append(key)
        defer { repeats?.path.removeLast() }
        return (key, try value(depth: depth + 1))
    }

    /// Returns the offset of a field in an object that was already read. It reads the object again, which is
    /// worthwhile only for an error.
    private func offset(ofField position: Int, inObjectAt start: Int, depth: Int) throws -> Int {
        var parser = self
        parser.offset = start + 1
        for _ in 0..<position {
            _ = try parser.field(depth: depth)
            _ = try parser.endOfList(closing: UInt8(ascii: "}"))
        }
        parser.skipWhitespace()
        return parser.offset
    }

    private mutating func array(depth: Int) throws -> [JSONValue] {
        offset += 1
        var elements: [JSONValue] = []
        skipWhitespace()
        if current == UInt8(ascii: "]") {
            offset += 1
            return elements
        }
        repeat {
            repeats?.path.append("[\(elements.count)]")
            elements.append(try value(depth: depth + 1))
            repeats?.path.removeLast()
        } while try !endOfList(closing: UInt8(ascii: "]"))
        return elements
    }

    /// Skips `,` or the closing bracket. Returns whether it was the bracket.
    private mutating func endOfList(closing: UInt8) throws -> Bool {
        skipWhitespace()
        guard let byte = current, byte == closing || byte == UInt8(ascii: ",") else {
            throw error("expected `,` or `\(Character(Unicode.Scalar(closing)))`")
        }
        offset += 1
        return byte == closing
    }

    private mutating func number() throws -> JSONValue {
        let start = offset
        var isInteger = true
        if current == UInt8(ascii: "-") { offset += 1 }
        let firstDigit = current
        try digits()
        if firstDigit == UInt8(ascii: "0") && offset - start > (bytes[start] == UInt8(ascii: "-") ? 2 : 1) {
            throw JSONError(message: "a number must not start with 0", offset: start)
        }
        if current == UInt8(ascii: ".") {
            isInteger = false
            offset += 1
            try digits()
        }
        if current == UInt8(ascii: "e") || current == UInt8(ascii: "E") {
            isInteger = false
            offset += 1
            if current == UInt8(ascii: "+") || current == UInt8(ascii: "-") { offset += 1 }
            try digits()
        }
        let text = String(decoding: bytes[start..<offset], as: UTF8.self)
        if isInteger, let value = Int64(text) { return .integer(value) }
        guard let value = Double(text), value.isFinite else {
            throw JSONError(message: "number out of range", offset: start)
        }
        return .double(value)
    }

    private mutating func digits() throws {
        let start = offset
        while let byte = current, byte.isDigit { offset += 1 }
        guard offset > start else { throw error("expected a digit") }
    }

    private mutating func string() throws -> String {
        offset += 1
        let start = offset
        var allBits: UInt8 = 0
        while offset < bytes.count {
            let byte = bytes[offset]
            if byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") || byte < 0x20 { break }
            allBits |= byte
            offset += 1
        }
        guard current == UInt8(ascii: "\"") else { return try escapedString(from: start) }
        defer { offset += 1 }
        let slice = bytes[start..<offset]
        // Nearly all strings are ASCII, which needs no validation.
        if allBits < 0x80 { return String(decoding: UnsafeBufferPointer(rebasing: slice), as: UTF8.self) }
        return try text(slice, from: start)
    }

    /// The slow path: a string with an escape.
    private mutating func escapedString(from start: Int) throws -> String {
        var scalars = Array(bytes[start..<offset])
        while let byte = current {
            if byte < 0x20 { throw error("control character in a string") }
            offset += 1
            switch byte {
            case UInt8(ascii: "\""): return try scalars.withUnsafeBufferPointer { try text($0[...], from: start) }
            case UInt8(ascii: "\\"): scalars.append(contentsOf: try escape().utf8)
            default: scalars.append(byte)
            }
        }
        throw error("unterminated string")
    }

    /// Returns the text of `slice`, the content of the string at `start` with its escapes resolved.
    private func text(_ slice: Slice<UnsafeBufferPointer<UInt8>>, from start: Int) throws -> String {
        guard let text = String(validating: UnsafeBufferPointer(rebasing: slice), as: UTF8.self) else {
            throw JSONError(message: "invalid UTF-8", offset: invalidOffset(from: start))
        }
        if text.isStreamSafe { return text }
        if limits.requiresStreamSafeText { throw JSONError(message: StatusError.tooManyMarks.message, offset: start) }
        return text.streamSafe
    }

    /// Returns the offset of the first invalid UTF-8 sequence after `start`. Escapes are ASCII, so they neither
    /// repair nor break the sequences next to them.
    private func invalidOffset(from start: Int) -> Int {
        var parser = Unicode.UTF8.ForwardParser()
        var rest = bytes[start..<offset].makeIterator()
        var position = start
        while case .valid(let scalar) = parser.parseScalar(from: &rest) { position += scalar.count }
        return position
    }

    private mutating func escape() throws -> String {
        guard let byte = current else { throw error("unterminated string") }
        offset += 1
        switch byte {
        case UInt8(ascii: "\""): return "\""
        case UInt8(ascii: "\\"): return "\\"
        case UInt8(ascii: "/"): return "/"
        case UInt8(ascii: "b"): return "\u{08}"
        case UInt8(ascii: "f"): return "\u{0C}"
        case UInt8(ascii: "n"): return "\n"
        case UInt8(ascii: "r"): return "\r"
        case UInt8(ascii: "t"): return "\t"
        case UInt8(ascii: "u"): return String(Character(try unicodeEscape()))
        default: throw JSONError(message: "unknown escape", offset: offset - 1)
        }
    }

    /// Reads a `\u` escape with its four digits, including the second half of a surrogate pair. An unpaired surrogate
    /// becomes the replacement character, as in Go.
    private mutating func unicodeEscape() throws -> Unicode.Scalar {
        let high = try hexadecimal()
        if let scalar = Unicode.Scalar(high) { return scalar }
        guard high < 0xDC00, current == UInt8(ascii: "\\"), offset + 1 < bytes.count,
            bytes[offset + 1] == UInt8(ascii: "u")
        else { return "\u{FFFD}" }
        let rewind = offset
        offset += 2
        let low = try hexadecimal()
        guard (0xDC00...0xDFFF).contains(low) else {
            offset = rewind
            return "\u{FFFD}"
        }
        return Unicode.Scalar(0x10000 + (high - 0xD800) << 10 + (low - 0xDC00)) ?? "\u{FFFD}"
    }

    private mutating func hexadecimal() throws -> UInt32 {
        var value: UInt32 = 0
        for _ in 0..<4 {
            guard let byte = current, let digit = Character(Unicode.Scalar(byte)).hexDigitValue, byte < 0x80 else {
                throw error("expected four hexadecimal digits")
            }
            value = value << 4 + UInt32(digit)
            offset += 1
        }
        return value
    }
}
