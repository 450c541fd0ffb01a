import CorbelAPI
import ResourceClient

/// The permissions at a site of users with a certificate from `corbel kubeconfig`.
///
/// Viewers do not get Kubernetes' role `view`: a chart may put a sensitive variable into any object, and from there it
/// reaches pods, events and logs.
enum SiteRoles {
    private static let viewers = CertificateSigningRequest.SiteRole.view.rawValue
    private static let reading = ["get", "list", "watch"]

    static let objects = [Unstructured(kinds), Unstructured(cluster)] + bindings

    /// Only kubeadm binds the administrators' group itself, and only from 1.29 on.
    private static let bindings = [
        binding(cluster.name, to: viewers), binding(kinds.name, to: viewers),
        binding("cluster-admin", to: CertificateSigningRequest.SiteRole.admin.rawValue),
    ]

    /// Read access to Corbel's kinds and Cluster API's, also for everyone who may view workloads: Kubernetes
    /// aggregates the role into `view`.
    private static let kinds = {
        var role = ClusterRole(name: "corbel:view")
        role.labels["rbac.authorization.k8s.io/aggregate-to-view"] = "true"
        role.rules = [
            PolicyRule(
                reading, of: [PolicyRule.any],
                in: [
                    APIGroup.corbel, APIGroup.cluster, APIGroup.controlPlane, APIGroup.bootstrap,
                    APIGroup.infrastructure, APIGroup.providers,
                ])
        ]
        return role
    }()

    /// Read access to the kinds in which the hub refuses sensitive variables.
    private static let cluster = {
        var role = ClusterRole(name: viewers)
        role.rules = [PolicyRule(reading, of: ["nodes", "namespaces"], in: [APIGroup.core])]
        return role
    }()

    private static func binding(_ role: String, to group: String) -> Unstructured {
        var binding = ClusterRoleBinding(name: "\(group):\(role)")
        binding.role = RoleReference(kind: ClusterRole.definition.kind, name: role)
        binding.subjects = [RoleSubject(.group, group)]
        return Unstructured(binding)
    }

    static func write(to site: any ResourceClient) async throws {
        for object in objects { _ = try await site.apply(object, by: "corbel-agent", force: true) }
    }
}
