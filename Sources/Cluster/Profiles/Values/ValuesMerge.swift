import CorbelAPI

extension JSONValue {
    /// Returns a layer's values with `changes` merged over them, as Helm does: objects merge, `null` removes a field,
    /// and everything else is replaced. The values of charts keep a `null`, so that it removes the chart's default too.
    func mergingLayerValues(_ changes: JSONValue) -> JSONValue {
        let merged = (objectValue ?? [:]).merging(changes.objectValue ?? [:]) { key, old, value in
            value.isNull ? nil : (old ?? .null).merging(value, keepsNull: PackChart.Section(rawValue: key) != nil)
        }
        return .object(merged)
    }

    private func merging(_ changes: JSONValue, keepsNull: Bool) -> JSONValue {
        guard let new = changes.objectValue else { return changes }
        let merged = (objectValue ?? [:]).merging(new) { _, old, value in
            value.isNull && !keepsNull ? nil : (old ?? .null).merging(value, keepsNull: keepsNull)
        }
        return .object(merged)
    }
}
