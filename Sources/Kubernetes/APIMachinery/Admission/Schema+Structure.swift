import CorbelAPI

// Finding values by schema, which pruning, merging and apply share.
extension Schema {
    /// Returns the schema of an object's field, or `nil` if the schema does not describe it.
    func child(_ key: String) -> Schema? {
        properties[key] ?? additionalProperties?.schema ?? unsupportedKeys[key].map { .any($0) }
    }

    /// Whether a field that `child` does not describe is kept.
    var keepsUnknownFields: Bool { preservesUnknownFields || type == .any }
}

extension JSONValue {
    /// Returns the fields that identify an element of a keyed list. A missing key has its default. `nil` if the
    /// element is not an object or lacks a key.
    func listKey(_ keys: [String], items: Schema?) -> JSONObject? {
        guard objectValue != nil else { return nil }
        var key = JSONObject()
        for name in keys {
            guard let value = self[name] ?? items?.properties[name]?.defaultValue, !value.isNull else { return nil }
            key[name] = value
        }
        return key
    }
}
