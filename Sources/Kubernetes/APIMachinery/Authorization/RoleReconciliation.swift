public import CorbelAPI

/// Brings the default roles and bindings up to date, as Kubernetes does when it starts: missing parts are added,
/// additions by users stay, and objects with the annotation
/// `rbac.authorization.kubernetes.io/autoupdate: "false"` are left alone.
public enum RoleReconciliation {
    public static let autoUpdate = "rbac.authorization.kubernetes.io/autoupdate"

    public enum BindingChange: Sendable, Hashable {
        case update(ClusterRoleBinding)
        /// The role of a binding is immutable, so another binding takes its place.
        case replace(ClusterRoleBinding)
    }

    /// Returns the role to write, or `nil` if nothing is missing.
    public static func change(of existing: ClusterRole, toward expected: ClusterRole) -> ClusterRole? {
        guard existing.annotations[autoUpdate] != "false" else { return nil }
        var role = existing
        merge(expected, into: &role)
        if let wanted = expected.aggregationSelectors {
            let current = existing.aggregationSelectors ?? []
            let missing = wanted.filter { !current.contains($0) }
            if !missing.isEmpty || existing.aggregationSelectors == nil {
                role.aggregationSelectors = current + missing
            }
        } else {
            let missing = expected.rules.filter { !PolicyRule.missing(from: existing.rules, of: [$0]).isEmpty }
            if !missing.isEmpty { role.rules = existing.rules + missing }
        }
        return role == existing ? nil : role
    }

    /// Returns the change to make to the binding, or `nil` if nothing is missing.
    public static func change(of existing: ClusterRoleBinding, toward expected: ClusterRoleBinding) -> BindingChange? {
        guard existing.annotations[autoUpdate] != "false" else { return nil }
        guard existing.role == expected.role else { return .replace(expected) }
        var binding = existing
        merge(expected, into: &binding)
        let missing = expected.subjects.filter { !existing.subjects.contains($0) }
        if !missing.isEmpty { binding.subjects = existing.subjects + missing }
        return binding == existing ? nil : .update(binding)
    }

    private static func merge<Kind: Resource>(_ expected: Kind, into object: inout Kind) {
        for (key, value) in expected.labels { object.json["metadata", "labels", key] = .string(value) }
        for (key, value) in expected.annotations { object.json["metadata", "annotations", key] = .string(value) }
    }
}
