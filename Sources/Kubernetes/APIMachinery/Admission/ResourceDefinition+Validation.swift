public import CorbelAPI

extension ResourceDefinition {
    /// Returns the errors in an object. The rules that all kinds share apply to its metadata, and the schema to the
    /// rest. Unchanged values always satisfy the schema.
    ///
    /// - Parameter old: The object that is replaced, with its defaults, to compare immutable fields with;
    ///   `nil` for a new one.
    public func validate(_ object: Unstructured, old: Unstructured? = nil) -> [FieldError] {
        let metadata = object.json["metadata"] ?? [:]
        return MetadataValidation(definition: self, metadata: metadata).errors()
            + Schema.objectMeta.validate(metadata, old: old?.json["metadata"], at: "metadata")
            + schema.validate(object.json, old: old?.json, at: "")
    }

    /// Checks that an object is valid.
    ///
    /// - Throws: ``StatusError`` of reason `Invalid` that names every invalid field.
    public func requireValid(_ object: Unstructured, old: Unstructured? = nil) throws {
        let errors = validate(object, old: old)
        guard errors.isEmpty else { throw StatusError.invalid(groupKind, object.name, errors) }
    }
}
