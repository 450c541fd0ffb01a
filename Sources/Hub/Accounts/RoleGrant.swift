import APIMachinery
public import CorbelAPI
public import ResourceClient

/// One role of one user or team, in a project or in all projects of a tenant.
public struct RoleGrant: Sendable, Hashable {
    /// The built-in roles that users are usually granted, from the fewest permissions to the most.
    public static let builtInRoles = DefaultRoles.userRoles
    /// The role that manages a tenant. It has its full effect only tenant-wide.
    public static let tenantAdministrator = "tenant-admin"

    public var role: RoleReference
    /// The user or group, by its full name.
    public var subject: RoleSubject
    /// A project's namespace, or the tenant's system namespace for all of its projects.
    public var namespace: String

    /// Creates a grant of a ClusterRole.
    ///
    /// - Parameters:
    ///   - kind: `.group` for a team.
    ///   - name: The name of the user or the team, without the prefix of the namespace's tenant.
    ///   - namespace: A project's namespace, or the tenant's system namespace for all of its projects.
    public init(role: String, to kind: RoleSubject.Kind, _ name: String, in namespace: String) {
        self.role = RoleReference(kind: "ClusterRole", name: role)
        subject = RoleSubject(kind, TenantName(ofProject: namespace).userName(name))
        self.namespace = namespace
    }

    private init(_ subject: RoleSubject, of binding: RoleBinding) {
        role = binding.role
        self.subject = subject
        namespace = binding.namespace
    }

    /// Returns what the bindings grant, each grant once, ordered by namespace, subject and role.
    public static func all(in bindings: [RoleBinding]) -> [RoleGrant] {
        let grants = bindings.flatMap { binding in binding.subjects.map { RoleGrant($0, of: binding) } }
        return Set(grants).sorted { $0.sortKey.lexicographicallyPrecedes($1.sortKey) }
    }

    private var sortKey: [String] { [namespace, subject.name, subject.kind.rawValue, role.name, role.kind] }

    /// The name of the user or the team, without the tenant's prefix.
    public var subjectName: String { TenantName.shortName(ofUser: subject.name) }

    /// Whether the role applies to all projects of the tenant.
    public var isTenantWide: Bool { TenantName.isSystemNamespace(namespace) }

    /// The binding that makes this grant and no other.
    public var binding: RoleBinding {
        // A name must not contain a slash or a percent sign, which the names of a provider's users may.
        let escapes: [Character: String] = ["/": "=2F", "%": "=25", "=": "=3D"]
        let name = subjectName.map { escapes[$0] ?? String($0) }.joined()
        var binding = RoleBinding(
            namespace: namespace, name: "\(role.name):\(subject.kind.rawValue.lowercased()):\(name)")
        binding.role = role
        binding.subjects = [subject]
        return binding
    }

    /// Takes the grant out of every binding that makes it, and deletes those that have no other subject.
    ///
    /// - Throws: `notFound` if no binding makes it; `conflict` if one has changed meanwhile.
    public func revoke(using client: any ResourceClient, by manager: String) async throws {
        let bindings = try await client.list(RoleBinding.self, namespace: namespace).filter {
            $0.role == role && $0.subjects.contains(subject)
        }
        guard !bindings.isEmpty else {
            throw StatusError(.notFound, "no RoleBinding in \(namespace) grants \(role.name) to \(subjectName)")
        }
        for var binding in bindings {
            binding.subjects.removeAll { $0 == subject }
            if binding.subjects.isEmpty {
                var options = DeleteOptions()
                options.preconditions = Preconditions(uid: binding.uid, resourceVersion: binding.resourceVersion)
                try await client.delete(binding.key, options)
            } else {
                _ = try await client.update(binding, by: manager)
            }
        }
    }
}
