extension ResourceDefinition.PrinterColumn {
    /// Creates a column that shows a field, with the field's type and description.
    ///
    /// - Parameters:
    ///   - parent: The field of the kind that contains `field`, if `field` belongs to a nested object.
    ///   - fallback: What the column shows while the field is absent.
    init(
        _ name: String, field: some AnyField, in parent: (any AnyField)? = nil, otherwise fallback: JSONValue? = nil,
        wide: Bool = false
    ) {
        let schema = field.declaration.schema
        let path = (parent?.declaration.path ?? []) + field.declaration.path
        let source: Source = fallback.map { .firstOf([path], otherwise: $0) } ?? .field(path)
        self.init(name, schema.type.rawValue, source, schema.description, wide: wide)
    }

    /// The Cluster that an object belongs to according to Cluster API's label.
    static let clusterLabel = Self(
        "Cluster", .field(["metadata", "labels", WellKnown.clusterName]), "The name of the Cluster.")
}
