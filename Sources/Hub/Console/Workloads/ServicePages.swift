import APIServer
import CorbelAPI
import Effects
import HTML
import Operations
import Reports
import WebUI

/// The Services of a site, which a browser opens through the hub.
enum ServicePages {
    static func list(_ context: PageContext) async throws -> any Page {
        let frame = try await WorkloadFrame(context)
        let mayOpen = frame.mayChange && context.services.opensWebServices
        let note =
            !context.services.opensWebServices
            ? "To open these here, start the hub with `--services-domain`."
            : mayOpen
                ? "A port opens in a new tab, at an address of its own, for an hour."
                : "You need the role `edit` to open these."
        return try await frame.tab {
            let rows = try await frame.site.list(.service).filter { $0.spec["selector"] != nil }.map {
                service -> [HTML] in
                let ports = (service.spec["ports"]?.arrayValue ?? []).filter { $0["protocol"] == "TCP" }.prefix(12)
                let links = ports.map { link(to: $0, of: service, in: frame.cluster, isEnabled: mayOpen) }
                return [HTML(text: service.name), HTML(text: service.namespace), .row { HTML(links) }]
            }
            return .card("Services", subtitle: note) { HTML.table(["Service", "Namespace", "Ports"], rows) }
        }
    }

    /// Sends the browser to the service's own origin.
    static func open(_ context: PageContext) async throws -> Outcome {
        let cluster = try await context.read(EdgeCluster.self)
        guard !context.request.isCrossOrigin else { return .redirect(ConsolePath.workloads(of: cluster, "services")) }
        let path = GatewayPath.service(context.parameter("port"), in: context.parameter("namespace"), of: cluster.key)
        let address = try await context.gateway("POST", path)
        let port = context.request.authority.firstMatch(of: /:\d+$/)?.output ?? ""
        return .redirect("https://\(address["host"]?.stringValue ?? "")\(port)\(address["path"]?.stringValue ?? "")")
    }

    private static func link(
        to port: JSONValue, of service: Unstructured, in cluster: EdgeCluster, isEnabled: Bool
    ) -> HTML {
        let (number, name) = (port["port"]?.intValue ?? 0, port["name"]?.stringValue ?? "")
        let label = name.isEmpty ? "\(number)" : "\(name) (\(number))"
        guard isEnabled else { return .tags([label]) }
        let usesTLS = port["appProtocol"] == "https" || name.hasPrefix("https") || [443, 8443].contains(number)
        let path = ConsolePath.workloads(
            of: cluster, "services", service.namespace, "\(usesTLS ? "https:" : "")\(service.name):\(number)")
        return HTML(
            "a", .class("button small"), .href(path), Attribute("target", "_blank"),
            Attribute("rel", "noopener noreferrer")
        ) { label }
    }
}

extension PageContext {
    /// Sends a request without a body to the site gateway, and returns its JSON.
    func gateway(_ method: String, _ path: String) async throws -> JSONValue {
        let response = try await http.send(HTTPRequest(method, Self.baseURL + path), limit: 1 << 20)
        let json = try JSONValue(parsing: response.body)
        guard response.status == 200 else { throw StatusError(json: json) }
        return json
    }
}
