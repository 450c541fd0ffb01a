import APIServer
import CorbelAPI
import TestSupport
import Testing

@Suite("Metrics page")
struct MetricsPageTests {
    @Test("Gauges have a help text, a type and escaped labels")
    func formatsGauges() async throws {
        let server = try await Server()
        let page = MetricsPage(
            metrics: RequestMetrics(registry: .hub), store: server.store, authorizer: MastersAuthorizer(),
            gauges: {
                [
                    Metric("corbel_none", "None.", labels: ["a"], values: []),
                    Metric(
                        "corbel_things", "Things.", labels: ["a", "b"], values: [(["plain", "a\"b\\c\nd"], 2)]),
                ]
            })
        let request = APIRequest(method: "GET", path: "/metrics", user: Server.admin)
        guard case .document(let document) = await page.handle(request) else {
            Issue.record("a page is a document")
            return
        }
        let text = String(decoding: document.body, as: UTF8.self)
        #expect(
            text.hasSuffix(
                #"""
                # HELP corbel_none None.
                # TYPE corbel_none gauge
                # HELP corbel_things Things.
                # TYPE corbel_things gauge
                corbel_things{a="plain",b="a\"b\\c\nd"} 2

                """#), "\(text)")
        #expect(text.contains("\ncorbel_store_revision "), "\(text)")
    }

    @Test("Requests for every subresource in discovery are counted by its name")
    func countsEverySubresource() async throws {
        let server = try await Server()
        let metrics = RequestMetrics(registry: .hub)
        let handler = MetricsHandler(server.api, metrics: metrics, time: server.clock)
        var labels: [String] = []
        for groupVersion in ResourceRegistry.hub.groupVersions {
            let root = (groupVersion.group.isEmpty ? "/api/" : "/apis/") + groupVersion.description
            let resources = await server.send("GET", root).json["resources"]?.arrayValue ?? []
            for name in resources.compactMap({ $0["name"]?.stringValue }) {
                let parts = name.split(separator: "/")
                guard parts.count == 2 else { continue }
                let path = "\(root)/\(parts[0])/x/\(parts[1])"
                _ = await handler.handle(APIRequest(method: "GET", path: path, user: Server.admin))
                labels.append(#"resource="\#(parts[0])",subresource="\#(parts[1])""#)
            }
        }
        let page = MetricsPage(metrics: metrics, store: server.store, authorizer: MastersAuthorizer())
        let response = await page.handle(APIRequest(method: "GET", path: "/metrics", user: Server.admin))
        guard case .document(let document) = response else {
            Issue.record("a page is a document")
            return
        }
        let text = String(decoding: document.body, as: UTF8.self)
        #expect(labels.contains(#"resource="namespaces",subresource="finalize""#))
        #expect(labels.filter { !text.contains($0) } == [])
    }
}
