import APIMachinery
import CorbelAPI
import Revisions

/// The errors for which an API server would refuse a server-side apply of an object. Rules that are not certain to
/// apply are left out, because a false refusal would stop a valid change.
enum ObjectValidation {
    /// The objects that kubeadm creates. A layer may apply only some of their fields.
    private static let systemObjects = ["coredns", "kube-dns", "kube-proxy"]

    static func problems(of object: Unstructured, schema: Schema, isBuiltIn: Bool) -> [FieldError] {
        // The defaults in the schemas of built-in kinds only serve to compare the keys of lists.
        let value = isBuiltIn ? object.json : schema.applyDefaults(to: object.json)
        let unknown = schema.prune(value, at: "").unknownFields.map { field -> FieldError in
            let advice = field.similar.first.map { "; did you mean \($0)?" } ?? ""
            return FieldError.forbidden(field.path, "unknown field\(advice)")
        }
        let isPartial = object.namespace == "kube-system" && systemObjects.contains(object.name)
        let invalid = schema.validate(value, old: nil, at: "").filter { error in
            if error.reason == .required { return !isPartial }
            // Of the value behind a placeholder, only the type is known.
            return error.reason == .typeInvalid || SecretPlaceholder.variables(in: error.value ?? .null).isEmpty
        }
        return unknown + invalid + nameProblems(of: object) + (isPartial ? [] : selectorProblems(of: object))
    }

    /// Charts prefix names with that of the release, which can make a Service's name too long for a DNS label.
    private static func nameProblems(of object: Unstructured) -> [FieldError] {
        guard object.groupKind == GroupKind(APIGroup.core, "Service") else { return [] }
        return Schema.name("").validate(.string(object.name), old: nil, at: "metadata.name")
    }

    private static func selectorProblems(of object: Unstructured) -> [FieldError] {
        guard object.groupKind.group == APIGroup.apps, let selector = object.spec["selector", "matchLabels"] else {
            return []
        }
        let labels = object.spec["template", "metadata", "labels"] ?? [:]
        if (selector.objectValue ?? [:]).allSatisfy({ labels[$0.key] == $0.value }) { return [] }
        return [.invalid("spec.selector.matchLabels", selector, "does not match spec.template.metadata.labels")]
    }
}
