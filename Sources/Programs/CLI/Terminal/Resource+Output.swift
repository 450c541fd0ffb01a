import CorbelAPI

extension Resource {
    /// The object without `metadata.managedFields`, which commands omit from their output, as kubectl does.
    var withoutManagedFields: JSONValue {
        var json = json
        json["metadata", "managedFields"] = nil
        return json
    }
}
