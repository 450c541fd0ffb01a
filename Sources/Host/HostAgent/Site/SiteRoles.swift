import CorbelAPI
import ResourceClient

/// The permissions at a site of users with a certificate from `corbel kubeconfig`.
enum SiteRoles {
    private static let viewers = CertificateSigningRequest.SiteRole.view.rawValue
    private static let reading = ["get", "list", "watch"]

    static let objects = [Unstructured(kinds), Unstructured(cluster)] + bindings

    /// Only kubeadm binds the administrators' group itself, and only from 1.29 on.
    private static let bindings = [
        binding(cluster.name, to: viewers), binding("view", to: viewers),
        binding("cluster-admin", to: CertificateSigningRequest.SiteRole.admin.rawValue),
    ]

    /// Read access to Corbel's kinds and Cluster API's, for everyone who may view workloads: Kubernetes aggregates
    /// the role into `view`.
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

    /// Read access to cluster-scoped objects that contain no secrets.
    private static let cluster = {
        var role = ClusterRole(name: viewers)
        role.rules = [
            PolicyRule(reading, of: ["nodes", "namespaces", "persistentvolumes"], in: [APIGroup.core]),
            PolicyRule(reading, of: ["storageclasses"], in: ["storage.k8s.io"]),
            PolicyRule(reading, of: [CustomResourceDefinition.definition.plural], in: [APIGroup.extensions]),
        ]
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
