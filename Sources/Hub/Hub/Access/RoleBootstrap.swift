import APIMachinery
import CorbelAPI
import ResourceClient

/// Creates the default roles and bindings, and reconciles them at every start. Additions by users are kept.
struct RoleBootstrap: Sendable {
    private static let manager = "corbel"
    /// Hubs that share a store may bootstrap concurrently.
    private static let attempts = 8

    let client: any ResourceClient
    let defaults: DefaultRoles

    func run() async throws {
        let roles = try await client.list(ClusterRole.self)
        let bindings = try await client.list(ClusterRoleBinding.self)
        for role in defaults.roles {
            try await ensure(role, roles.first { $0.name == role.name }) { existing in
                guard let changed = RoleReconciliation.change(of: existing, toward: role) else { return }
                _ = try await client.update(changed, by: Self.manager)
            }
        }
        for binding in defaults.bindings {
            try await ensure(binding, bindings.first { $0.name == binding.name }) { existing in
                switch RoleReconciliation.change(of: existing, toward: binding) {
                case .update(let changed): _ = try await client.update(changed, by: Self.manager)
                case .replace(let replacement):
                    try await client.delete(existing.key)
                    _ = try await client.create(replacement, by: Self.manager)
                case nil: return
                }
            }
        }
    }

    /// Creates `expected` if it does not exist, and otherwise passes the existing object to `update`. Retries after a
    /// conflict.
    private func ensure<Kind: TypedResource>(
        _ expected: Kind, _ known: Kind?, update: (Kind) async throws -> Void
    ) async throws {
        var existing = known
        for _ in 0..<Self.attempts {
            do {
                if let existing { return try await update(existing) }
                _ = try await client.create(expected, by: Self.manager)
                return
            } catch let error as StatusError where [.alreadyExists, .conflict, .notFound].contains(error.reason) {
                existing = try await client.find(Kind.self, name: expected.name)
            }
        }
        throw StatusError(.conflict, "\(Kind.groupKind) \(expected.name) keeps changing; start the hub again")
    }
}
