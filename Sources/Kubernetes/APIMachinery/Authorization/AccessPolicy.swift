public import CorbelAPI

/// The permissions from roles and bindings (Kubernetes' RBAC), prepared for lookup. The policy is rebuilt whenever a
/// role or binding changes.
///
/// Roles only grant permissions. Another authorizer may still allow what no rule does. Unlike in Kubernetes, bindings
/// stop at the boundary of a tenant (`TenantName`):
///
///     binding                             applies to               in
///     RoleBinding in a project            the project's tenant     that project
///     RoleBinding in a system namespace   that namespace's tenant  all projects of the tenant
///     ClusterRoleBinding                  the tenant `default`     all namespaces, and at the cluster scope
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

    /// The grants of one subject by where they apply. A group may have one in each of very many namespaces.
    private typealias Grants = [Scope: [Grant]]

    private enum Scope: Hashable {
        case everywhere
        case namespace(String)
        case projects(of: TenantName)

        /// The only tenant whose users get a grant of this scope.
        var tenant: TenantName {
            switch self {
            case .everywhere: .default
            case .namespace(let name): TenantName(ofProject: name)
            case .projects(let tenant): tenant
            }
        }
    }

    /// What replaces the default ClusterRoleBindings for the users to whom none apply.
    private static let commonGrant = Grant(rules: DefaultRoles.commonRules, reason: "allowed to every user")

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
        let scopes = Self.scopes(of: rules, boundIn: binding.namespace)
        for subject in binding.subjects {
            let reason = Self.reason(of: binding, giving: subject)
            for (scope, rules) in scopes { add(Grant(rules: rules, reason: reason), to: subject, of: binding, scope) }
        }
    }

    private mutating func add(_ grant: Grant, to subject: RoleSubject, of binding: RoleBinding, _ scope: Scope) {
        switch subject.kind {
        case .user: byUser[.string(subject.name), default: [:]][scope, default: []].append(grant)
        case .group: byGroup[.string(subject.name), default: [:]][scope, default: []].append(grant)
        case .serviceAccount:
            let namespace = subject.namespace.isEmpty ? binding.namespace : subject.namespace
            guard !namespace.isEmpty else { return }
            let name = "system:serviceaccount:\(namespace):\(subject.name)"
            byUser[.string(name), default: [:]][scope, default: []].append(grant)
        }
    }

    /// Returns where the rules of a role apply if it is bound in a namespace.
    ///
    /// The Secrets and bindings of a system namespace give control of the tenant's accounts. So a role such as `edit`
    /// does not apply to them just because it is bound there: only a role does that may change users anyway.
    private static func scopes(of rules: [PolicyRule], boundIn namespace: String) -> [(Scope, [PolicyRule])] {
        if namespace.isEmpty { return [(.everywhere, rules)] }
        guard TenantName.isSystemNamespace(namespace) else { return [(.namespace(namespace), rules)] }
        let changeUsers = ResourceAccess(verb: "update", group: APIGroup.corbel, resource: User.definition.plural)
        let managesUsers = rules.contains { $0.allows(changeUsers) }
        let ownRules = managesUsers ? rules : rules.filter { $0.resources.allSatisfy(isOfSystemNamespace) }
        return [(.projects(of: TenantName(ofProject: namespace)), rules), (.namespace(namespace), ownRules)]
    }

    /// Whether a resource, or the one that a subresource belongs to, exists only in system namespaces.
    private static func isOfSystemNamespace(_ resource: String) -> Bool {
        let name = String(resource.prefix { $0 != "/" })
        return name == GroupResource.auditRecords.resource || Tenant.accountKinds.contains { $0.plural == name }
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
        let namespace = Self.controlsSystemAccounts(access) ? "" : access.namespace
        return grants(of: user, groups, in: namespace).first { $0.rules.contains { $0.allows(access) } }?.reason
    }

    /// Whether an access changes an account of the tenant `default`, or touches its identity provider's Secret. Any of
    /// these accounts may become a system administrator's later, so only a ClusterRoleBinding allows that.
    private static func controlsSystemAccounts(_ access: ResourceAccess) -> Bool {
        guard access.namespace == TenantName.default.systemNamespace else { return false }
        if access.resource == Secret.definition.plural { return true }
        return !["get", "list", "watch"].contains(access.verb)
            && Tenant.accountKinds.contains { $0.plural == access.resource }
    }

    /// Returns whether a user has an access in at least one namespace. The namespace of `access` is ignored.
    public func allowsInSomeNamespace(_ access: ResourceAccess, user: String, groups: [String]) -> Bool {
        let tenant = TenantName(ofUser: user)
        return subjects(of: user, groups, in: tenant).joined().contains { scope, grants in
            scope.tenant == tenant && grants.contains { $0.rules.contains { $0.allows(access) } }
        }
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
        let tenant = TenantName(ofUser: user)
        var scopes: [Scope] = tenant == .default ? [.everywhere] : []
        if !namespace.isEmpty, TenantName(ofProject: namespace) == tenant {
            scopes.append(.namespace(namespace))
            if TenantName.isProject(namespace) { scopes.append(.projects(of: tenant)) }
        }
        let bound = subjects(of: user, groups, in: tenant).flatMap { grants in scopes.flatMap { grants[$0] ?? [] } }
        return tenant == .default ? bound : bound + [Self.commonGrant]
    }

    /// Returns the grants of a user and of those of its groups that count in its tenant.
    private func subjects(of user: String, _ groups: [String], in tenant: TenantName) -> [Grants] {
        let own = groups.filter { $0 == DefaultRoles.authenticated || TenantName(ofUser: $0) == tenant }
        return ([byUser[.string(user)]] + own.map { byGroup[.string($0)] }).compactMap(\.self)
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
