import APIServer
import CorbelAPI
import Effects
import HTML
import KubeClient
import Operations
import Reports
import ResourceClient
import WebUI
import YAML

/// Downloads a kubeconfig, as `corbel cluster kubeconfig` does. Its private key exists only in the response.
enum KubeconfigForm {
    private typealias Role = CertificateSigningRequest.SiteRole

    private static let hours = [1, 8, 24]
    private static let timeout = Duration.seconds(45)

    /// Returns the roles at a site that the user may request.
    static func roles(for cluster: EdgeCluster, _ context: PageContext) async -> [CertificateSigningRequest.SiteRole] {
        var roles: [Role] = []
        for role in Role.allCases {
            let isAllowed = await context.may(
                role.verb, EdgeCluster.self, in: cluster.namespace, name: cluster.name, subresource: "kubeconfig")
            if isAllowed { roles.append(role) }
        }
        return roles
    }

    static func page(_ context: PageContext) async throws -> any Page {
        let (form, cluster) = (context.form, try await context.read(EdgeCluster.self))
        let choices = await roles(for: cluster, context).map(choice)
        guard let first = choices.first else {
            throw StatusError(.forbidden, "you have no role that gives access to the site of \(cluster.name)")
        }
        let validities = hours.map { Choice("\($0)", $0 == 1 ? "1 hour" : "\($0) hours") }
        let fields = HTML.card {
            form.radios("role", "Access", choices, value: first.value)
            form.select("hours", "Valid for", validities, value: "8", hint: "A kubeconfig cannot be revoked earlier.")
        }
        let subtitle = "The site signs a certificate for a new key. The hub keeps no copy of the key."
        return BasicPage(
            "Download Kubeconfig", section: .fleet, breadcrumbs: [PageLink(to: cluster)], subtitle: subtitle
        ) {
            form.render(submit: "Download", cancel: ConsolePath.cluster(cluster), showsYAML: false) { fields }
            usage(of: cluster)
        }
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let cluster = try await context.read(EdgeCluster.self)
        guard let role = Role.allCases.first(where: { $0.verb == context.form["role"] }) else {
            throw FormError("Choose the access that the kubeconfig grants.", field: "role")
        }
        guard let validity = try context.form.integer("hours"), hours.contains(validity) else {
            throw FormError("Choose 1, 8 or 24 hours.", field: "hours")
        }
        let request = try AccessRequest(
            cluster: cluster, user: context.user.name, role: role, validity: .seconds(validity * 3600))
        return Submission([]) { _ in
            let issued = try await request.issue(with: context.client, time: context.services.time, timeout: timeout)
            let text = issued.file.json.yamlText
            return .download(Array(text.utf8), name: "\(cluster.name).kubeconfig", contentType: "application/yaml")
        }
    }

    private static func choice(_ role: Role) -> Choice {
        switch role {
        case .admin: Choice(role.verb, "Administrator", detail: "Full access to the cluster.")
        case .view: Choice(role.verb, "Read-only", detail: "Reads everything except secret values.")
        }
    }

    private static func usage(of cluster: EdgeCluster) -> HTML {
        let connect = "corbel connect \(cluster.name) -n \(cluster.namespace) -- kubectl get nodes"
        return HTML.card("Use it") {
            HTML.codeBlock("kubectl --kubeconfig \(cluster.name).kubeconfig get nodes")
            HTML.paragraph("Your machine has to reach the site's network. If it cannot, connect through the hub:")
            HTML.codeBlock(connect)
        }
    }
}
