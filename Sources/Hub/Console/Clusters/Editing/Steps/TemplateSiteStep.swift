import CorbelAPI
import HTML
import Planning
import Reports
import WebUI

/// Chooses what a template leaves to each site: the hosts of its pools, and the endpoint.
struct TemplateSiteStep: EditStep {
    private static let endpointField = "hosts.endpoint"
    private static let versionField = "hosts.template"

    let template: ClusterTemplate
    let title = "Hosts"
    let prefix = "hosts."
    let paths = ["spec.pools", "spec.network"]

    func fields(for edit: ClusterEdit, _ context: PageContext) async throws -> HTML {
        let (form, pools) = (context.form, template.poolsOfHosts)
        let picker = HostPicker(try await HostPicker.freeHosts(for: edit.cluster, context), form)
        let choices = picker.choices(selected: pools.flatMap { form.all(field(of: $0)) })
        let lists = pools.map { pool in
            let hint = pool.requestedReplicas.map { "Select \($0)." } ?? "Select the site's other hosts."
            return form.checkboxes(field(of: pool), "Pool \(pool.name)", choices, hint: hint)
        }
        let hosts = picker.card("Free hosts") { if !choices.isEmpty { HTML.columns { HTML(lists) } } }
        let endpoint = HTML.card("API endpoint", subtitle: "Where clients reach Kubernetes, whichever hosts are up.") {
            form.text(
                Self.endpointField, "Virtual IP or DNS name",
                value: edit.cluster.network?.controlPlaneEndpoint?.host ?? "",
                hint: "An address in the site's network that no machine and no DHCP range uses.",
                path: "spec.network.controlPlaneEndpoint.host")
        }
        return HTML([pools.isEmpty ? HTML() : hosts, endpoint, .hidden(Self.versionField, template.resourceVersion)])
    }

    func apply(to edit: inout ClusterEdit, _ context: PageContext) throws {
        guard context.form[Self.versionField] == template.resourceVersion else {
            throw FormError("Somebody has changed the template. Continue, and read the plan again.")
        }
        var hosts: [String] = []
        for pool in template.poolsOfHosts {
            let selected = context.form.all(field(of: pool))
            if let count = pool.requestedReplicas, count != selected.count {
                throw FormError("Select \(count) hosts for this pool, not \(selected.count).", field: field(of: pool))
            }
            if let host = selected.first(where: hosts.contains) {
                throw FormError("\(host) is in another pool too. A host has one pool.", field: field(of: pool))
            }
            hosts += selected
        }
        do {
            edit.cluster.pools = try template.pools(with: hosts)
        } catch let error as UserFacingError {
            throw FormError(error.message)
        }
        let host = context.form[Self.endpointField]
        if !host.isEmpty { edit.cluster.json["spec", "network", "controlPlaneEndpoint", "host"] = .string(host) }
    }

    private func field(of pool: HostPool) -> String { "hosts.pool.\(pool.name)" }
}
