import CorbelAPI

extension JSONValue {
    /// Returns the values with `changes` merged over them, as Helm does: objects merge, `null` removes a field, and
    /// everything else is replaced.
    func merging(_ changes: JSONValue) -> JSONValue {
        guard let new = changes.objectValue else { return changes }
        let merged = (objectValue ?? [:]).merging(new) { _, old, value in
            value.isNull ? nil : (old ?? .null).merging(value)
        }
        return .object(merged)
    }
}
