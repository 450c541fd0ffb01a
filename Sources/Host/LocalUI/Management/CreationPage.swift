import CorbelAPI
import HTML
import WebUI

/// The form that completes a ``ClusterDefinition``. The hub checks its values.
struct CreationPage: Sendable {
    static let path = "/host/cluster/create"

    let hub: any LocalHubControl

    var route: LocalRoute { LocalRoute(path: Self.path, page: page, action: "Create the cluster", submit: submit) }

    private func definition() async throws -> ClusterDefinition {
        if let found = try await hub.definition() { return found }
        throw StatusError(.notFound, "This host has no cluster definition. Upload one.")
    }

    private func variables(of definition: ClusterDefinition) -> [ProfileVariable] {
        definition.variables.filter { !$0.isHidden || $0.needsValue }
    }

    private func page(_ context: LocalContext) async throws -> LocalResponse {
        let (form, definition) = (context.form, try await self.definition())
        let cluster = definition.cluster
        let free = try await hub.hosts().filter { $0.consumerCluster == nil && !$0.isRevoked }
        let hosts: [Choice] = free.map { Choice($0.name, detail: $0.address ?? "") }
        let pools: [HTML] = cluster.pools.map { pool in
            form.checkboxes(
                "pools.\(pool.name)", pool.name, hosts, values: pool.hosts, hint: "Role: \(pool.role.rawValue)")
        }
        let address: String = cluster.network?.controlPlaneEndpoint?.host ?? ""
        let endpoint = form.text(
            "endpoint", "Virtual IP", value: address,
            hint: "A free address in the hosts' network, or a DNS name, for Kubernetes and the hub.",
            isRequired: !address.isEmpty)
        let fields = variables(of: definition).map { field(of: $0, in: cluster, form) }
        return .page("Create the cluster \(cluster.name)") {
            form.html(submit: "Create", cancel: ClusterPages.path) {
                HTML.card("Hosts") { HTML(pools) }
                HTML.card("Network") { endpoint }
                if !fields.isEmpty { HTML.card("Variables") { HTML(fields) } }
            }
        }
    }

    private func field(of variable: ProfileVariable, in cluster: EdgeCluster, _ form: FormState) -> HTML {
        let name = "variables.\(variable.name)"
        let hint: String = variable.summary ?? ""
        guard variable.isSensitive else { return form.variable(name, variable, of: cluster, hint: hint) }
        return form.sensitiveVariable(name, variable, hint: hint + " Leave it empty if the definition has it.")
    }

    private func submit(_ context: LocalContext) async throws -> LocalResponse {
        let (form, definition) = (context.form, try await self.definition())
        var choices = ClusterDefinition.Choices()
        choices.endpoint = form.nonEmpty("endpoint")
        for pool in definition.cluster.pools { choices.hosts[pool.name] = form.all("pools.\(pool.name)") }
        for variable in variables(of: definition) {
            let text = form.typed("variables.\(variable.name)", for: variable)
            if !text.isEmpty || !variable.isSensitive { choices.variables[variable.name] = text }
        }
        try await hub.createCluster(choices)
        return .redirect(ClusterPages.path, notice: "The cluster \(definition.cluster.name) is being created.")
    }
}
