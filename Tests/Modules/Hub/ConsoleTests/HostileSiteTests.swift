import APIServer
import CorbelAPI
import Testing

@Suite("A site that sends too much")
struct HostileSiteTests {
    private struct Site: RequestHandler {
        let statuses: JSONValue

        func handle(_ request: APIRequest) async -> APIResponse {
            let pod: JSONValue = [
                "metadata": ["namespace": "web", "name": "a", "uid": "1"], "status": ["containerStatuses": statuses],
            ]
            let list: JSONValue = ["items": request.path.hasSuffix("/pods") ? [pod] : []]
            // White space is free with gzip, and raises the number of values that a response may have.
            return .document(.init(body: list.encoded + [UInt8](repeating: 0x20, count: 1 << 20)))
        }
    }

    @Test("A pod's page stays small", arguments: [(20_000, 1), (1, 2 << 20)])
    func boundsPage(containers: Int, nameLength: Int) async throws {
        let status: JSONValue = ["name": .string(String(repeating: "<", count: nameLength)), "ready": true]
        let site = Site(statuses: .array(Array(repeating: status, count: containers)))
        let console = try await TestConsole(handlers: { _ in ["/sites/": site] })
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.spec = [
            "profiles": [["name": "infra", "version": "1.0.0"]],
            "pools": [["name": "cp", "role": "control-plane", "hosts": ["a"]]],
        ]
        cluster.owner = .site
        try await console.put(cluster)
        let page = await console.get("/clusters/default/shop/workloads/namespaces/web/pods/a")
        let showsContainers = page.text.contains("Restarts")
        #expect(showsContainers)
        #expect(page.text.utf8.count < 1 << 19)
    }
}
