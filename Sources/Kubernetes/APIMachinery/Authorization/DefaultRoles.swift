public import CorbelAPI

/// The default ClusterRoles and bindings of a server: Kubernetes' own names, with Corbel's kinds in `admin`,
/// `edit` and `view`, and `tenant-admin`.
public struct DefaultRoles: Sendable {
    public var roles: [ClusterRole]
    public var bindings: [ClusterRoleBinding]

    /// - Parameter registry: The served kinds. The roles cover no others.
    public init(for registry: ResourceRegistry) {
        roles = Self.fixed + Self.aggregated + Self.sources(registry)
        bindings = [
            Self.binding("cluster-admin", ["system:masters"]), Self.binding("system:discovery", [Self.authenticated]),
            Self.binding("system:basic-user", [Self.authenticated]),
            Self.binding("system:public-info-viewer", [Self.authenticated, "system:unauthenticated"]),
            Self.binding("system:monitoring", ["system:monitoring"]),
        ]
    }

    /// The roles that are meant to be granted to people. Each of the first four includes those before it.
    public static let userRoles = ["view", "edit", "admin", "tenant-admin", "host-shell"]

    /// What the default roles allow every authenticated user: discovery, health checks, and reviews of oneself.
    public static let commonRules = discoveryRules + selfReviewRules

    static let authenticated = "system:authenticated"
    private static let readVerbs = ["get", "list", "watch"]
    private static let writeVerbs = ["create", "delete", "deletecollection", "patch", "update"]
    private static let publicPaths = ["/healthz", "/livez", "/readyz", "/version", "/version/"]

    private static let discoveryRules = [
        PolicyRule(
            ["get"],
            paths: [
                "/api", "/api/*", "/apis", "/apis/*", "/healthz", "/livez", "/openapi", "/openapi/*", "/readyz",
                "/version", "/version/", "/version/corbel",
            ])
    ]

    private static let selfReviewRules = [
        PolicyRule(
            ["create"], of: ["selfsubjectaccessreviews", "selfsubjectrulesreviews"], in: [APIGroup.authorization]),
        PolicyRule(["create"], of: ["selfsubjectreviews"], in: [APIGroup.authentication]),
    ]

    /// Opening a root shell on a host, and reading the recordings of such shells.
    private static let shellRule = PolicyRule(["create", "get"], of: ["edgehosts/shell"], in: [APIGroup.corbel])

    private static let fixed = [
        role("cluster-admin", PolicyRule.everything),
        role("host-shell", [shellRule]),
        role("system:discovery", discoveryRules),
        role("system:basic-user", selfReviewRules),
        role("system:public-info-viewer", [PolicyRule(["get"], paths: publicPaths)]),
        role(
            "system:monitoring",
            [
                PolicyRule(
                    ["get"],
                    paths: ["/healthz", "/healthz/*", "/livez", "/livez/*", "/metrics", "/readyz", "/readyz/*"])
            ]),
    ]

    /// `tenant-admin` aggregates `admin`, which aggregates `edit`, which aggregates `view`.
    private static let aggregated = [
        aggregatedRole("tenant-admin", []), aggregatedRole("admin", ["tenant-admin"]),
        aggregatedRole("edit", ["admin"]), aggregatedRole("view", ["edit"]),
    ]

    // MARK: Corbel's kinds

    /// Kinds that grant permissions or admit hosts, reserved for the administrators of a project.
    private static let adminOnly: Set<GroupResource> = [
        Role.definition.groupResource, RoleBinding.definition.groupResource, RegistrationToken.definition.groupResource,
    ]

    /// Kinds that only the server and its reconcilers write.
    private static let serverWritten: Set<GroupResource> = [
        ClusterRevision.definition.groupResource, Event.definition.groupResource,
        Event.newerDefinition.groupResource, AlertLog.definition.groupResource, Timeline.definition.groupResource,
        UsageHistory.definition.groupResource, SpecRevision.definition.groupResource,
    ]

    private static func sources(_ registry: ResourceRegistry) -> [ClusterRole] {
        let accountKinds = Set(Tenant.accountKinds.map(\.groupKind))
        let kinds = registry.definitions.filter { $0.isNamespaced && !accountKinds.contains($0.groupKind) }
        let otherKinds = kinds.filter { !adminOnly.contains($0.groupResource) }
        let namespaces = PolicyRule(readVerbs, of: ["namespaces"], in: [APIGroup.core])
        let visible = otherKinds.filter { $0.groupResource != Secret.definition.groupResource }
        let writable = otherKinds.filter { !serverWritten.contains($0.groupResource) }
        let secrets = PolicyRule(readVerbs, of: ["secrets"], in: [APIGroup.core])
        let adminKinds = kinds.filter { adminOnly.contains($0.groupResource) }
        let reviews = PolicyRule(["create"], of: ["localsubjectaccessreviews"], in: [APIGroup.authorization])
        let log = PolicyRule(["get"], of: ["edgehosts/log"], in: [APIGroup.corbel])
        let pull = PolicyRule(["get"], of: [GroupResource.repositories.resource], in: [APIGroup.corbel])
        let push = PolicyRule(["create", "delete"], of: [GroupResource.repositories.resource], in: [APIGroup.corbel])
        // An earlier text of a profile may have a password.
        let forget = PolicyRule(["delete"], of: [SpecRevision.definition.groupResource.resource], in: [APIGroup.corbel])
        return [
            source("view", rules(readVerbs, visible, withStatus: true) + [namespaces, access(to: .view), pull]),
            // A user who writes a cluster's manifests and its hosts' user data is already its administrator.
            source(
                "edit",
                [secrets, access(to: .admin), push, log, forget] + rules(writeVerbs, writable, withStatus: false)),
            source("admin", rules(readVerbs + writeVerbs, adminKinds, withStatus: false) + [reviews, shellRule]),
            source("tenant-admin", tenantRules),
        ]
    }

    /// What a tenant's administrators may do besides administering each of its projects.
    private static let tenantRules =
        rules(readVerbs + writeVerbs, Tenant.accountKinds, withStatus: false) + [
            PolicyRule(["create", "delete", "patch", "update"], of: ["namespaces"], in: [APIGroup.core]),
            PolicyRule(["get", "list"], of: [GroupResource.auditRecords.resource], in: [APIGroup.corbel]),
        ]

    /// Returns the rule that lets users obtain certificates for the sites.
    private static func access(to role: CertificateSigningRequest.SiteRole) -> PolicyRule {
        PolicyRule([role.verb], of: ["edgeclusters/kubeconfig"], in: [APIGroup.corbel])
    }

    /// Returns one rule per API group.
    private static func rules(
        _ verbs: [String], _ definitions: [ResourceDefinition], withStatus: Bool
    ) -> [PolicyRule] {
        let groups = Dictionary(grouping: definitions, by: \.group)
        return groups.keys.sorted().map { group in
            let resources = (groups[group] ?? []).flatMap { definition -> [String] in
                var names = [definition.plural]
                if definition.scale != nil { names.append("\(definition.plural)/scale") }
                if withStatus, definition.hasStatus { names.append("\(definition.plural)/status") }
                return names
            }
            return PolicyRule(verbs, of: resources.sorted(), in: [group])
        }
    }

    // MARK: Objects

    private static func role(_ name: String, _ rules: [PolicyRule]) -> ClusterRole {
        var role = ClusterRole(name: name)
        mark(&role)
        role.rules = rules
        return role
    }

    private static func aggregation(to name: String) -> String { "rbac.authorization.k8s.io/aggregate-to-\(name)" }

    private static func source(_ name: String, _ rules: [PolicyRule]) -> ClusterRole {
        var role = role("system:aggregate-to-\(name)", rules)
        role.labels[aggregation(to: name)] = "true"
        return role
    }

    private static func aggregatedRole(_ name: String, _ others: [String]) -> ClusterRole {
        var role = role(name, [])
        role.aggregationSelectors = [["matchLabels": [aggregation(to: name): "true"]]]
        for other in others { role.labels[aggregation(to: other)] = "true" }
        return role
    }

    private static func binding(_ role: String, _ groups: [String]) -> ClusterRoleBinding {
        var binding = ClusterRoleBinding(name: role)
        mark(&binding)
        binding.role = RoleReference(kind: "ClusterRole", name: role)
        binding.subjects = groups.map { RoleSubject(.group, $0) }
        return binding
    }

    private static func mark(_ object: inout some Resource) {
        object.labels = ["kubernetes.io/bootstrapping": "rbac-defaults"]
        object.annotations = [RoleReconciliation.autoUpdate: "true"]
    }
}
