import CorbelAPI
import HTML
import Planning
import WebUI

/// The API endpoint and the address ranges of a new cluster. The API server validates them.
struct NetworkStep: EditStep {
    let title = "Network"
    let prefix = "network."
    let paths = ["spec.network"]

    func fields(for _: ClusterEdit, _ context: PageContext) -> HTML {
        let form = context.form
        let endpoint = HTML.card("API endpoint", subtitle: "Where clients reach Kubernetes, whichever hosts are up.") {
            form.text(
                "network.host", "Virtual IP or DNS name",
                hint: "An address in the site's network that no machine and no DHCP range uses. A cluster with one "
                    + "control-plane host can do without.", path: "spec.network.controlPlaneEndpoint.host")
            form.text(
                "network.port", "Port", value: "\(Defaults.apiServerPort)", kind: .number,
                path: "spec.network.controlPlaneEndpoint.port")
        }
        let ranges = HTML.card(
            "Address ranges", subtitle: "They must overlap neither each other nor the site's network."
        ) {
            form.text(
                "network.pods", "Pod addresses", value: Defaults.podCIDR,
                hint: "The pod network's layer has to use the same range.", path: "spec.network.podCIDR",
                isRequired: true)
            form.text(
                "network.services", "Service addresses", value: Defaults.serviceCIDR, path: "spec.network.serviceCIDR",
                isRequired: true)
        }
        let hint = "The site reaches no registry but the hub's. A container image that the hub lacks blocks an update."
        return HTML([
            endpoint, ranges, HTML.card("Site") { form.checkbox("network.air-gapped", "Air-gapped", hint: hint) },
        ])
    }

    func apply(to edit: inout ClusterEdit, _ context: PageContext) throws {
        let form = context.form
        let (host, port) = (form["network.host"], try form.integer("network.port") ?? Defaults.apiServerPort)
        var network = NetworkSpec()
        network.podCIDR = try form.required("network.pods")
        network.serviceCIDR = try form.required("network.services")
        if !host.isEmpty || port != Defaults.apiServerPort {
            network.controlPlaneEndpoint = APIEndpoint {
                $0.host = host.isEmpty ? nil : host
                $0.port = port
            }
        }
        edit.cluster.network = network
        edit.cluster.isAirGapped = form.isChecked("network.air-gapped")
    }
}
