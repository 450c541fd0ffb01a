import CorbelAPI

/// Moves objects between kubectl's client-side apply and server-side apply, in both directions. Other
/// managers are not affected.
///
/// Source: "Server-Side Apply", section "Upgrading from client-side apply to server-side apply", of Kubernetes'
/// documentation.
enum ClientSideApply {
    private static let manager = "kubectl"
    /// The annotation with the last applied configuration, as JSON.
    private static let annotation = "kubectl.kubernetes.io/last-applied-configuration"

    /// Returns the fields that kubectl set by client-side apply and that have not changed since. kubectl's server-side
    /// apply takes them over without a conflict.
    static func migratableFields(of live: Unstructured?, to writer: FieldWriter, _ schema: ApplySchema) -> FieldSet {
        guard writer.manager == manager, let live, let text = live.annotation(annotation),
            let last = try? JSONValue(parsing: text)
        else { return FieldSet() }
        let changes = FieldChanges(from: last, to: live.json, schema)
        return ManagedFields.owned(schema.fieldSet(of: last)).subtracting(changes.written).subtracting(changes.removed)
    }

    /// Writes the configuration into the annotation if the object has one, so that the next client-side apply knows
    /// what was applied last. If the configuration is too long, the annotation is removed.
    static func record(_ configuration: Unstructured, in object: inout Unstructured, by writer: FieldWriter) {
        guard writer.manager == manager, writer.subresource.isEmpty, object.annotation(annotation) != nil else {
            return
        }
        var last = configuration
        last.json["metadata", "annotations", annotation] = nil
        let text = last.json.encodedText + "\n"
        let fits = text.utf8.count <= MetadataValidation.annotationBytesLimit
        object.json["metadata", "annotations", annotation] = fits ? .some(.string(text)) : .none
    }
}
