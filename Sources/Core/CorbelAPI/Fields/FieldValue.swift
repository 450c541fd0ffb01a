/// A type that a ``Field`` can hold. An enumeration with `String` raw values only needs to be `CaseIterable`.
public protocol FieldValue: Sendable {
    /// The schema of the type, without a description.
    static var fieldSchema: Schema { get }
    /// Returns `nil` if `json` is not a valid value of the type.
    static func decodeField(_ json: JSONValue) -> Self?
    /// The value as JSON; `nil` removes the field.
    var encodedField: JSONValue? { get }
}

/// A type with an obvious value for an absent field.
public protocol EmptyFieldValue: FieldValue {
    static var emptyField: Self { get }
}

extension FieldValue where Self: RawRepresentable & CaseIterable, RawValue == String {
    public static var fieldSchema: Schema { .string("", oneOf: allCases.map { $0.rawValue }) }

    @inlinable public static func decodeField(_ json: JSONValue) -> Self? {
        json.stringValue.flatMap { Self(rawValue: $0) }
    }

    @inlinable public var encodedField: JSONValue? { .string(rawValue) }
}

extension Architecture: FieldValue {}

extension Slot: FieldValue {}

extension String: EmptyFieldValue {
    public static var fieldSchema: Schema { Schema(.string) }
    public static var emptyField: String { "" }
    @inlinable public static func decodeField(_ json: JSONValue) -> String? { json.stringValue }
    @inlinable public var encodedField: JSONValue? { .string(self) }
}

extension Int: EmptyFieldValue {
    public static var fieldSchema: Schema { .integer("", Schema.countRange) }
    public static var emptyField: Int { 0 }
    @inlinable public static func decodeField(_ json: JSONValue) -> Int? { json.intValue }
    @inlinable public var encodedField: JSONValue? { .integer(Int64(self)) }
}

extension Int64: EmptyFieldValue {
    public static var fieldSchema: Schema { .integer("", Schema.sizeRange) }
    public static var emptyField: Int64 { 0 }
    @inlinable public static func decodeField(_ json: JSONValue) -> Int64? { json.intValue.map { Int64($0) } }
    @inlinable public var encodedField: JSONValue? { .integer(self) }
}

extension Bool: EmptyFieldValue {
    public static var fieldSchema: Schema { Schema(.boolean) }
    public static var emptyField: Bool { false }
    @inlinable public static func decodeField(_ json: JSONValue) -> Bool? { json.boolValue }
    @inlinable public var encodedField: JSONValue? { .bool(self) }
}

/// Stored in Go's notation, such as `1h30m`.
extension Duration: EmptyFieldValue {
    public static var fieldSchema: Schema { .duration("") }
    public static var emptyField: Duration { .zero }
    public static func decodeField(_ json: JSONValue) -> Duration? {
        json.stringValue.flatMap(Self.init(goNotation:)).map { min($0, Schema.longestDuration) }
    }
    public var encodedField: JSONValue? { .string(goNotation) }
}

/// Stored in RFC 3339, to the second.
extension Timestamp: FieldValue {
    public static var fieldSchema: Schema { .time("") }
    public static func decodeField(_ json: JSONValue) -> Timestamp? { json.stringValue.flatMap(Self.init(rfc3339:)) }
    public var encodedField: JSONValue? { .string(rfc3339) }
}

extension JSONValue: FieldValue {
    public static var fieldSchema: Schema { .any("") }
    @inlinable public static func decodeField(_ json: JSONValue) -> JSONValue? { json }
    @inlinable public var encodedField: JSONValue? { self }
}

extension Unstructured: FieldValue {
    public static var fieldSchema: Schema { .anyObject("") }
    @inlinable public static func decodeField(_ json: JSONValue) -> Unstructured? { Unstructured(json: json) }
    @inlinable public var encodedField: JSONValue? { json }
}

extension Optional: FieldValue, EmptyFieldValue where Wrapped: FieldValue {
    public static var fieldSchema: Schema { Wrapped.fieldSchema }
    public static var emptyField: Wrapped? { nil }

    @inlinable public static func decodeField(_ json: JSONValue) -> Wrapped?? {
        guard let value = Wrapped.decodeField(json) else { return .none }
        return .some(.some(value))
    }

    @inlinable public var encodedField: JSONValue? { flatMap { $0.encodedField } }
}

/// Invalid elements are skipped.
extension Array: FieldValue, EmptyFieldValue where Element: FieldValue {
    public static var fieldSchema: Schema { .array("", of: Element.fieldSchema) }
    public static var emptyField: [Element] { [] }

    @inlinable public static func decodeField(_ json: JSONValue) -> [Element]? {
        json.arrayValue?.compactMap { Element.decodeField($0) }
    }

    @inlinable public var encodedField: JSONValue? { .array(compactMap { $0.encodedField }) }
}

/// Invalid values are skipped.
extension Dictionary: FieldValue, EmptyFieldValue where Key == String, Value: FieldValue {
    public static var fieldSchema: Schema { .map("", of: Value.fieldSchema) }
    public static var emptyField: [String: Value] { [:] }

    @inlinable public static func decodeField(_ json: JSONValue) -> [String: Value]? {
        guard let object = json.objectValue else { return nil }
        var map: [String: Value] = [:]
        for (key, value) in object { map[key] = Value.decodeField(value) }
        return map
    }

    @inlinable public var encodedField: JSONValue? {
        let fields: [(String, JSONValue)] = compactMap { key, value in value.encodedField.map { (key, $0) } }
        return .object(JSONObject(fields) { _, last in last })
    }
}
