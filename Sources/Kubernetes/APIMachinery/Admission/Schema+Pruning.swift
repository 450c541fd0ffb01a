public import CorbelAPI

/// A field that the schema does not describe.
public struct UnknownField: Sendable, Hashable {
    /// The path of the field, such as `spec.pools[0].labls`.
    public var path: String
    /// The fields of the schema that may have been meant, such as `labels`.
    public var similar: [String]
}

extension Schema {
    /// Returns the value without the fields that the schema does not describe, and lists up to a hundred of those
    /// fields.
    public func prune(_ value: JSONValue, at path: String) -> (value: JSONValue, unknownFields: [UnknownField]) {
        // Nearly all fields are known, and checking them costs less than a copy.
        if knowsAllFields(of: value) { return (value, []) }
        var unknown: [UnknownField] = []
        let pruned = pruned(value, at: .root(path), &unknown)
        return (pruned, unknown)
    }

    private func knowsAllFields(of value: JSONValue) -> Bool {
        switch value {
        case .object(let fields) where type == .object:
            fields.allSatisfy { key, field in child(key)?.knowsAllFields(of: field) ?? keepsUnknownFields }
        case .array(let elements): items.map { elements.allSatisfy($0.schema.knowsAllFields) } ?? true
        default: true
        }
    }

    private func pruned(
        _ value: JSONValue, at path: @autoclosure () -> FieldPath, _ unknown: inout [UnknownField]
    ) -> JSONValue {
        switch value {
        case .object(let fields) where type == .object:
            return .object(
                fields.compactMapValues { key, field in
                    if let child = child(key) { return child.pruned(field, at: path()[key], &unknown) }
                    if keepsUnknownFields { return field }
                    if unknown.count < Self.problemLimit {
                        unknown.append(UnknownField(path: path()[key].description, similar: propertyNames(near: key)))
                    }
                    return nil
                })
        case .array(let elements):
            guard let items = items?.schema else { return value }
            return .array(
                elements.enumerated().map { index, element in items.pruned(element, at: path()[index], &unknown) }
            )
        default: return value
        }
    }

    private func propertyNames(near key: String) -> [String] {
        // A key may be megabytes long.
        key.utf8.count > 64 ? [] : properties.keys.filter(key.isNear).sorted()
    }

    /// Returns the value with the defaults of all missing fields in objects that exist. A null counts as missing if
    /// the schema does not allow it.
    public func applyDefaults(to value: JSONValue) -> JSONValue {
        switch value {
        case .object(let fields) where type == .object:
            var result = fields
            for (key, property) in properties {
                guard let defaultValue = property.defaultValue else { continue }
                let found = result[key]
                if found == nil || (found == .null && !property.isNullable) { result[key] = defaultValue }
            }
            for (key, field) in result {
                guard let complete = child(key)?.applyDefaults(to: field), complete != field else { continue }
                result[key] = complete
            }
            return .object(result)
        case .array(let elements):
            guard let items = items?.schema else { return value }
            return .array(elements.map(items.applyDefaults))
        case .double where type == .integer:
            // Go programs cannot decode 3.0 as an integer, and one such object makes a whole list unreadable.
            return value.wholeNumber.map { .integer($0) } ?? value
        default: return value
        }
    }
}

extension JSONValue {
    /// The number as an integer, or `nil` if it may not be the intended one: beyond 2^53, a floating-point number
    /// stands for several integers.
    var wholeNumber: Int64? {
        switch self {
        case .integer(let number): number
        case .double(let number) where abs(number) <= 0x1p53: Int64(exactly: number)
        default: nil
        }
    }
}
