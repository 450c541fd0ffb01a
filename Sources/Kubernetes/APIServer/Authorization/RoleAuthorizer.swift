import APIMachinery
public import CorbelAPI

/// Allows what roles and their bindings grant (Kubernetes' RBAC), within the user's tenant.
public struct RoleAuthorizer: Authorizer {
    private let cache: RoleCache
    /// Groups whose members get nothing from roles.
    private let confinedGroups: Set<String>

    /// - Parameter confinedGroups: Groups whose members get their permissions in another way. They may read the paths
    ///   that every user may. Roles give them nothing, even if a binding names them or all users.
    public init(cache: RoleCache, confinedGroups: Set<String> = []) {
        self.cache = cache
        self.confinedGroups = confinedGroups
    }

    private func isConfined(_ user: UserInfo) -> Bool { user.groups.contains(where: confinedGroups.contains) }

    public func allows(_ attributes: RequestAttributes) async -> Bool { await decide(attributes).isAllowed }

    public func maySee(_ object: Unstructured, user: UserInfo) async -> Bool { false }

    public func decide(_ attributes: RequestAttributes) async -> AuthorizationDecision {
        let user = attributes.user
        guard !isConfined(user) else { return .denied }
        let reason = cache.policy.reason(allowing: attributes.access, user: user.name, groups: user.groups)
        return reason.map { .allowed(reason: $0) } ?? .denied
    }

    public func allowsInSomeNamespace(_ attributes: RequestAttributes) -> Bool {
        let user = attributes.user
        return !isConfined(user)
            && cache.policy.allowsInSomeNamespace(attributes.access, user: user.name, groups: user.groups)
    }

    public func decide(_ attributes: PathAttributes) async -> AuthorizationDecision {
        let user = attributes.user
        // Permission to GET includes HEAD.
        let verb = attributes.verb == "head" ? "get" : attributes.verb
        if isConfined(user) {
            let isCommon = DefaultRoles.commonRules.contains { $0.allows(verb: verb, path: attributes.path) }
            return isCommon ? .allowed(reason: "") : .denied
        }
        let reason = cache.policy.reason(
            allowingVerb: verb, path: attributes.path, user: user.name, groups: user.groups)
        return reason.map { .allowed(reason: $0) } ?? .denied
    }

    public func rules(of user: UserInfo, in namespace: String) -> RuleList {
        if isConfined(user) { return RuleList(DefaultRoles.commonRules.filter { !$0.nonResourceURLs.isEmpty }) }
        return RuleList(cache.policy.rules(user: user.name, groups: user.groups, in: namespace))
    }
}
