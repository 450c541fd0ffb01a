import Components
import CorbelAPI
import ResourceClient
import Revisions

/// The permissions at a site of users with a certificate from `corbel cluster kubeconfig`.
///
/// Viewers lose their access to workloads before a layer puts a sensitive variable outside a Secret. Only an
/// administrator gives it back, since the value stays in old ReplicaSets, events and logs.
enum SiteRoles {
    private static let viewers = CertificateSigningRequest.SiteRole.view.rawValue
    private static let reading = ["get", "list", "watch"]

    static let objects = [Unstructured(kinds), Unstructured(cluster), Unstructured(storage)] + bindings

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

    /// Read access to the cluster-scoped kinds that `view` lacks.
    private static let storage = {
        var role = ClusterRole(name: "corbel:view-cluster")
        role.rules = [
            PolicyRule(reading, of: ["persistentvolumes"], in: [APIGroup.core]),
            PolicyRule(reading, of: ["storageclasses"], in: ["storage.k8s.io"]),
            PolicyRule(reading, of: [CustomResourceDefinition.definition.plural], in: [APIGroup.extensions]),
        ]
        return role
    }()

    /// The bindings with which viewers would read sensitive values.
    private static let workloadBindings = [binding("view", to: viewers), binding(storage.name, to: viewers)]

    private static func binding(_ role: String, to group: String) -> Unstructured {
        var binding = ClusterRoleBinding(name: "\(group):\(role)")
        binding.role = RoleReference(kind: ClusterRole.definition.kind, name: role)
        binding.subjects = [RoleSubject(.group, group)]
        return Unstructured(binding)
    }

    static func write(to site: any ResourceClient) async throws {
        for object in objects { _ = try await site.apply(object, by: "corbel-agent", force: true) }
        // Creating, unlike applying, cannot undo ``restrictViewers(before:in:at:)``.
        for binding in workloadBindings {
            do {
                _ = try await site.create(ClusterRoleBinding(binding), by: "corbel-agent")
            } catch let error as StatusError where error.reason == .alreadyExists {
                continue
            }
        }
    }

    /// Ends the viewers' access to workloads if the layer with this content exposes sensitive values.
    static func restrictViewers(
        before content: BlobReference, in namespace: String, at site: any ResourceClient
    ) async throws {
        let layers = try await site.list(ClusterRevision.self, namespace: namespace).flatMap(\.layers)
        guard layers.contains(where: { $0.content == content && $0.exposesSensitiveValues }) else { return }
        for var binding in workloadBindings {
            binding.json["subjects"] = []
            _ = try await site.apply(binding, by: "corbel-agent", force: true)
        }
    }
}

/// Writes the ``SiteRoles`` once in each term. A policy of the site may refuse them, and perhaps only an update by this
/// leader changes it.
struct SiteRolesController: Component {
    let name = "site roles"
    let interval: Duration? = nil
    let site: any ResourceClient

    func reconcile() async throws { try await SiteRoles.write(to: site) }
}
