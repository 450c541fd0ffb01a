import APIServer
import Accounts
import CorbelAPI
import Effects
import HTML
import KubeClient
import Operations
import Reports
import ResourceClient
import WebUI
import YAML

/// Downloads a kubeconfig that leads through the hub, or directly to the site. Its secret exists only in the response.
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
        let routes = [
            Choice("hub", "Through the hub", detail: "Works wherever this console does. It ends with your access."),
            Choice(
                "direct", "Directly", detail: "For the site's network, also without the hub. It cannot be revoked."),
        ]
        let hasSession = CredentialID(extra: context.user.extra)?.kind == .session
        let fields = HTML.card {
            form.radios(
                "route", "Connect", hasSession ? routes : [routes[1]], value: hasSession ? "hub" : "direct",
                hint: hasSession ? "" : "To connect through the hub, sign in with a password or with single sign-on.")
            form.radios("role", "Access", choices, value: first.value)
            form.select("hours", "Valid for", validities, value: "8")
        }
        let subtitle = "For `kubectl`, `helm` and other Kubernetes clients. It needs no program of Corbel."
        return BasicPage(
            "Download Kubeconfig", section: .fleet, breadcrumbs: [PageLink(to: cluster)], subtitle: subtitle
        ) {
            form.render(submit: "Download", cancel: ConsolePath.cluster(cluster), showsYAML: false) { fields }
            HTML.card("Use it") { HTML.codeBlock("kubectl --kubeconfig \(cluster.name).kubeconfig get nodes") }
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
        guard await roles(for: cluster, context).contains(role) else {
            throw StatusError(.forbidden, "your role does not give this access to \(cluster.name)")
        }
        let source = context.form["route"] == "hub" ? throughHub : direct
        return Submission([]) { _ in
            let file = try await source(cluster, role, .seconds(validity * 3600), context)
            return .download(
                Array(file.yamlText.utf8), name: "\(cluster.name).kubeconfig", contentType: "application/yaml")
        }
    }

    @Sendable private static func direct(
        to cluster: EdgeCluster, as role: Role, for validity: Duration, _ context: PageContext
    ) async throws -> JSONValue {
        try await AccessRequest(cluster: cluster, user: context.user.name, role: role, validity: validity)
            .issue(with: context.client, time: context.services.time, timeout: timeout).file.json
    }

    @Sendable private static func throughHub(
        to cluster: EdgeCluster, as role: Role, for validity: Duration, _ context: PageContext
    ) async throws -> JSONValue {
        let hub = try await context.services.endpoint()
        let token = try await context.accounts(of: context.tenant)
            .createToken(for: cluster.key, isReadOnly: role == .view, validity: validity)
        return token.kubeconfig(
            named: cluster.name, server: hub.url + GatewayPath.api(of: cluster.key), caBundle: hub.ca,
            user: "\(cluster.name)-\(role)", namespace: "default")
    }

    private static func choice(_ role: Role) -> Choice {
        switch role {
        case .admin: Choice(role.verb, "Administrator", detail: "Full access to the cluster.")
        case .view: Choice(role.verb, "Read-only", detail: "Reads workloads, nodes and logs, but no Secrets.")
        }
    }
}
