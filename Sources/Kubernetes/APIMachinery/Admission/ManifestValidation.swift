public import CorbelAPI

/// The rules for a manifest that is meant for another API server, of a kind that may be unknown here.
public enum ManifestValidation {
    /// A definition of what all kinds have in common.
    private static let anyKind = ResourceDefinition(
        group: "", version: "v1", kind: "", plural: "", schema: .anyObject(""))

    /// Returns the errors that any API server would report for the name, the labels and the annotations, including
    /// those of a workload's pod template.
    public static func problems(of manifest: Unstructured) -> [FieldError] {
        var kind = anyKind
        (kind.group, kind.kind) = (manifest.groupKind.group, manifest.kind)
        kind.scope = manifest.namespace.isEmpty ? .cluster : .namespaced
        // Null fields, which many tools write, count as missing.
        let own = kind.validate(kind.prune(manifest).object)
        guard kind.group == APIGroup.apps, let metadata = manifest.spec["template", "metadata"] else { return own }
        let pods = kind.prune(Unstructured(json: ["metadata": metadata])).object.json["metadata"] ?? [:]
        return own + Schema.objectMeta.validate(pods, old: nil, at: "spec.template.metadata")
            + LabelSyntax.problems(of: pods["labels"], at: "spec.template.metadata.labels")
    }
}
