/// What one release writes and another one reads, apart from the kinds. `make check` guards both in the same way.
public enum Formats {
    /// The schema of each format, by its name.
    public static var schemas: [String: Schema] {
        [
            "ImageHeader": ImageHeaderFormat.fieldSchema, "Journal": JournalFormat.fieldSchema,
            "PivotBundle": PivotBundleFormat.fieldSchema, "Placement": PlacementFormat.fieldSchema,
            "Session": SessionFormat.fieldSchema,
        ]
    }
}
