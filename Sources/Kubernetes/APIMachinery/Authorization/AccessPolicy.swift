public import CorbelAPI

/// The permissions from roles and bindings (Kubernetes' RBAC), prepared for lookup. The policy is rebuilt whenever a
/// role or binding changes.
///
/// Roles only grant permissions. Another authorizer may still allow what no rule does.
public struct AccessPolicy: Sendable {
    /// The rules that one binding grants to one subject.
    struct Grant: Sendable {
        var rules: [PolicyRule]
        /// Why the rules apply, formatted once for all requests.
        var reason: String
    }

    /// The rules of each role by its key, which has no namespace for ClusterRoles.
    private var roles: [ObjectKey: [PolicyRule]] = [:]
    // The keys are JSON values, which are compared by their bytes, as Kubernetes compares names. As strings, names that
    // differ only in their Unicode normalization would be equal, and an identity provider may have a user for each.
    private var byUser: [JSONValue: Grants] = [:]
    private var byGroup: [JSONValue: Grants] = [:]

    /// The grants of one subject by the namespace in which they apply; empty for all. A group may have one in each of
    /// very many namespaces.
    private typealias Grants = [String: [Grant]]

    public init() {}

    /// Creates the policy from these objects. Other kinds are ignored.
    ///
    /// A binding whose role does not exist grants nothing. The order of the objects does not affect what is allowed.
    public init(_ objects: some Sequence<Unstructured>) {
        var bindings: [Unstructured] = []
        for object in objects where object.groupVersion.group == APIGroup.accessControl {
            switch object.kind {
            case "Role", "ClusterRole": roles[object.key] = Role(object).rules
            case "RoleBinding", "ClusterRoleBinding": bindings.append(object)
            default: continue
            }
        }
        for object in bindings { add(RoleBinding(object)) }
    }

    private mutating func add(_ binding: RoleBinding) {
        guard let rules = rules(of: binding.role, in: binding.namespace) else { return }
        for subject in binding.subjects {
            let grant = Grant(rules: rules, reason: Self.reason(of: binding, giving: subject))
            let scope = binding.namespace
            switch subject.kind {
            case .user: byUser[.string(subject.name), default: [:]][scope, default: []].append(grant)
            case .group: byGroup[.string(subject.name), default: [:]][scope, default: []].append(grant)
            case .serviceAccount:
                let namespace = subject.namespace.isEmpty ? binding.namespace : subject.namespace
                guard !namespace.isEmpty else { continue }
                let name = "system:serviceaccount:\(namespace):\(subject.name)"
                byUser[.string(name), default: [:]][scope, default: []].append(grant)
            }
        }
    }

    /// Returns the rules of the role that a binding in `namespace` refers to, or `nil` if there is none. Without a
    /// namespace, a binding can only refer to ClusterRoles.
    public func rules(of role: RoleReference, in namespace: String) -> [PolicyRule]? {
        switch role.kind {
        case "ClusterRole": roles[ClusterRole.key(name: role.name)]
        case "Role" where !namespace.isEmpty: roles[Role.key(namespace: namespace, name: role.name)]
        default: nil
        }
    }

    /// Returns why a user may access a resource, or `nil` if no role allows it.
    public func reason(allowing access: ResourceAccess, user: String, groups: [String]) -> String? {
        grants(of: user, groups, in: access.namespace).first { $0.rules.contains { $0.allows(access) } }?.reason
    }

    /// Returns why a user may access a path that names no resource, or `nil` if no role allows it.
    public func reason(allowingVerb verb: String, path: String, user: String, groups: [String]) -> String? {
        grants(of: user, groups, in: "").first { $0.rules.contains { $0.allows(verb: verb, path: path) } }?.reason
    }

    /// Returns all rules that apply to a user in a namespace, including those that apply everywhere.
    public func rules(user: String, groups: [String], in namespace: String) -> [PolicyRule] {
        grants(of: user, groups, in: namespace).flatMap(\.rules)
    }

    /// Returns the grants that apply to a user in a namespace, including those that apply everywhere.
    private func grants(of user: String, _ groups: [String], in namespace: String) -> [Grant] {
        let subjects = [byUser[.string(user)]] + groups.map { byGroup[.string($0)] }
        let scopes = namespace.isEmpty ? [""] : ["", namespace]
        return subjects.compactMap(\.self).flatMap { grants in scopes.flatMap { grants[$0] ?? [] } }
    }
}

extension AccessPolicy {
    private static func reason(of binding: RoleBinding, giving subject: RoleSubject) -> String {
        let scope = binding.namespace.isEmpty ? binding.name : "\(binding.name)/\(binding.namespace)"
        let who =
            subject.kind == .serviceAccount
            ? "\(subject.name)/\(subject.namespace.isEmpty ? binding.namespace : subject.namespace)" : subject.name
        return "RBAC: allowed by \(binding.kind) \"\(scope)\" of \(binding.role.kind) \"\(binding.role.name)\" to "
            + "\(subject.kind.rawValue) \"\(who)\""
    }
}
