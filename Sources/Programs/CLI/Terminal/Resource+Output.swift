import CorbelAPI

extension Resource {
    /// The object without `metadata.managedFields`, which commands omit from their output, as kubectl does.
    var withoutManagedFields: JSONValue {
        var json = json
        json["metadata", "managedFields"] = nil
        return json
    }
}

extension Array where Element: Resource {
    /// The objects as a `List`, as kubectl prints several.
    var listJSON: JSONValue {
        ["apiVersion": "v1", "kind": "List", "metadata": [:], "items": .array(map(\.withoutManagedFields))]
    }
}
