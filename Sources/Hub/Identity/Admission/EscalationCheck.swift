import APIMachinery
import APIServer
import CorbelAPI
import ResourceClient

/// Prevents privilege escalation through identities: whoever can become a user, or join a group, gets its roles, and
/// therefore must hold their permissions already.
struct EscalationCheck: Sendable {
    let store: IdentityStore
    let authorizer: any Authorizer

    /// Requires that `actor` may change or delete an object of one of `Tenant.accountKinds`.
    func require(_ actor: UserInfo, controls object: Unstructured) async throws {
        if actor.groups.contains(UserInfo.mastersGroup) { return }
        switch object.groupKind {
        case User.groupKind: try await require(actor, covers: User(object))
        case Team.groupKind: try await require(actor, covers: Team(object))
        case IdentityProvider.groupKind: try await require(actor, covers: IdentityProvider(object))
        default:
            let holder = User(namespace: object.namespace, name: object.spec["user"]?.stringValue ?? "")
            try await require(actor, covers: holder)
        }
    }

    /// Requires that `actor` holds the permissions of a User and of its teams. The User need not exist yet.
    func require(_ actor: UserInfo, covers user: User) async throws {
        let identity = try await store.identity(of: user)
        let teams = identity.groups.filter { $0 != UserInfo.authenticatedGroup }
        let subjects = [RoleSubject(.user, identity.name)] + teams.map { RoleSubject(.group, $0) }
        // Authorization ignores the namespace of a user or a group in a binding, so this must too.
        try await require(actor, toChange: user) { subjects.contains(RoleSubject($0.kind, $0.name)) }
    }

    private func require(_ actor: UserInfo, covers team: Team) async throws {
        try await require(actor, toChange: team) { $0.kind == .group && $0.name == team.tenant.groupName(team.name) }
    }

    /// Requires that `actor` holds the permissions of everybody in the tenant. A provider decides who its users are,
    /// and later changes of teams and bindings cannot check who controls it.
    private func require(_ actor: UserInfo, covers provider: IdentityProvider) async throws {
        try await require(actor, toChange: provider) { TenantName(ofUser: $0.name) == provider.tenant }
    }

    private func require<Kind: TypedResource>(
        _ actor: UserInfo, toChange object: Kind, isAffected: (RoleSubject) -> Bool
    ) async throws {
        if actor.groups.contains(UserInfo.mastersGroup) { return }
        let tenant = object.tenant
        // ClusterRoleBindings apply only to `default`.
        let everywhere = tenant == .default ? try await store.client.list(ClusterRoleBinding.self) : []
        let inTenant = try await store.client.list(RoleBinding.self).filter { $0.tenant == tenant }
        for binding in everywhere.map({ RoleBinding($0) }) + inTenant where binding.subjects.contains(where: isAffected)
        {
            let held = authorizer.rules(of: actor, in: binding.namespace).rules
            if PolicyRule.missing(from: held, of: try await rules(of: binding)).isEmpty { continue }
            let place = binding.namespace.isEmpty ? "everywhere" : "in \(binding.namespace)"
            throw StatusError.forbidden(
                Kind.definition.groupResource, object.name,
                "it gives access to the role \(binding.role.name) \(place), whose permissions \"\(actor.name)\" does "
                    + "not hold; somebody who holds them has to make this change")
        }
    }

    private func rules(of binding: RoleBinding) async throws -> [PolicyRule] {
        let name = binding.role.name
        if binding.role.isClusterRole { return try await store.client.find(ClusterRole.self, name: name)?.rules ?? [] }
        return try await store.client.find(Role.self, namespace: binding.namespace, name: name)?.rules ?? []
    }
}
