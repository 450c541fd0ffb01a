import CorbelAPI

/// Fields that an apply would change although another manager owns them.
struct ApplyConflict {
    let owner: ManagedFieldsEntry
    let fields: FieldSet

    /// Returns the error that lists all conflicts, with one cause per field.
    static func error(_ conflicts: [ApplyConflict]) -> StatusError {
        let causes = conflicts.flatMap(\.causes)
        let details =
            causes.count == 1
            ? "conflict: \(causes[0].message): \(causes[0].field)"
            : "conflicts: " + conflicts.map(\.summary).joined(separator: "\n")
        return StatusError(.conflict, "Apply failed with \(causes.count) \(details)", causes: causes)
    }

    /// The names of at most a thousand fields. More do not help a reader, and an object may have a
    /// hundred times as many.
    private var fieldNames: [String] { fields.paths.prefix(1000).map { $0.map(\.description).joined() } }

    private var summary: String {
        "conflicts with \(ownerName):\n" + fieldNames.map { "- \($0)" }.joined(separator: "\n")
    }

    private var causes: [StatusError.Cause] {
        fieldNames.map {
            StatusError.Cause(reason: "FieldManagerConflict", message: "conflict with \(ownerName)", field: $0)
        }
    }

    /// The owner as named in messages. Several updaters may have the same name, so theirs includes the API
    /// version.
    private var ownerName: String {
        var text = "\"\(owner.manager)\""
        if !owner.subresource.isEmpty { text += " with subresource \"\(owner.subresource)\"" }
        return owner.operation == .update ? "\(text) using \(owner.apiVersion)" : text
    }
}
