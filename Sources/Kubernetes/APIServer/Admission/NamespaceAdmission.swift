import CorbelAPI

/// Keeps a deleted namespace until it is empty, and reports in its phase that it is terminating.
///
/// As in Kubernetes, its finalizers are in `spec.finalizers`, separate from those in the metadata. The creator of the
/// namespace may add finalizers; afterwards they change only through `/finalize`.
struct NamespaceAdmission: AdmissionPlugin {
    static let finalizer = "kubernetes"
    static let finalize = "finalize"

    let kinds: Set<GroupKind>? = [Namespace.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        var object = request.object
        if let old = request.old {
            if request.subresource != Self.finalize {
                object.json["spec", "finalizers"] = old.json["spec", "finalizers"]
            }
        } else {
            let given = object.json["spec", "finalizers"]?.stringList ?? []
            object.json["spec", "finalizers"] = JSONValue(
                given.contains(Self.finalizer) ? given : given + [Self.finalizer])
        }
        object.json["metadata", "labels", "kubernetes.io/metadata.name"] = .string(object.name)
        object.json["status", "phase"] = object.isDeleting ? "Terminating" : "Active"
        return object
    }

    /// Rejects the deletion of the built-in namespaces.
    static func requireDeletable(_ target: Target) throws {
        guard target.definition.groupKind == Namespace.groupKind, ["default", "kube-system"].contains(target.name)
        else { return }
        throw StatusError.forbidden(
            target.definition.groupResource, target.name, "this namespace may not be deleted")
    }
}
