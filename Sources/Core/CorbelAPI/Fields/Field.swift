/// The declaration of a field: its path, type, schema, default and sync direction. See ``JSONView``.
///
/// A path consists of keys separated by dots, such as `status.latestRevision`. Every object on the path needs a
/// declaration too. The description appears in OpenAPI and in `kubectl explain`.
public final class Field<Value: FieldValue>: AnyField {
    public let path: [String]
    /// What a reader gets if the field is absent or invalid. ``KnownValues`` keeps unknown values from decisions.
    public let absentValue: Value
    public let declaration: FieldSchema
    /// The value that removes the field when it is written; see ``FieldOption/omitEmpty``.
    @usableFromInline let omittedValue: JSONValue?
    /// What integers are clamped to, since not every tree has been validated: a report may hold a copy of an object.
    @usableFromInline let range: ClosedRange<Int>?

    private init(_ path: String, _ description: String, absent: Value, stored: JSONValue?, options: [FieldOption]) {
        var schema = Value.fieldSchema
        schema.description = description
        schema.defaultValue = stored
        let declaration = FieldSchema(path, schema, options: options)
        self.declaration = declaration
        self.path = declaration.path
        absentValue = absent
        range = declaration.schema.integerRange
        omittedValue = declaration.omitsEmpty ? absent.encodedField : nil
    }

    /// Declares a field with a default, which the API server stores and readers assume.
    convenience init(_ path: String, _ description: String, default value: Value, _ options: FieldOption...) {
        self.init(path, description, absent: value, stored: value.encodedField, options: options)
    }

    /// Declares a field that reads as `value` while it is absent. The API server stores no default.
    convenience init(_ path: String, _ description: String, ifAbsent value: Value, _ options: FieldOption...) {
        self.init(path, description, absent: value, stored: nil, options: options)
    }

    /// Declares a field that reads as `nil`, zero, false or empty while it is absent.
    public convenience init(_ path: String, _ description: String, _ options: FieldOption...)
    where Value: EmptyFieldValue {
        self.init(path, description, absent: Value.emptyField, stored: nil, options: options)
    }

    /// The last key of the path.
    public var key: String { path.last ?? "" }

    /// Returns the field's value in `json`, the tree of the view that declares the field.
    @inlinable public func value(in json: JSONValue) -> Value {
        guard var stored = json[path: path] else { return absentValue }
        if let range { stored = stored.clamped(to: range) }
        return Value.decodeField(stored) ?? absentValue
    }

    /// Writes the field in `json`, the tree of the view that declares the field. `nil` removes the field.
    @inlinable public func set(_ value: Value, in json: inout JSONValue) {
        let encoded = value.encodedField
        json[path: path] = encoded == omittedValue ? nil : encoded
    }
}

/// A ``Field`` of any value type.
public protocol AnyField: Sendable {
    var declaration: FieldSchema { get }
}
