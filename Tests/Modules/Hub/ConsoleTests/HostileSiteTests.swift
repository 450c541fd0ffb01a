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

    private struct MachineSite: RequestHandler {
        func handle(_ request: APIRequest) async -> APIResponse {
            let name = JSONValue.string(String(repeating: "<", count: 4000))
            let networks = JSONValue.array(Array(repeating: ["name": "a", "pod": [:]], count: 32))
            let machine: JSONValue = [
                "metadata": ["namespace": "web", "name": "a"], "spec": ["template": ["spec": ["networks": networks]]],
            ]
            let others = [JSONValue](repeating: ["metadata": ["name": name]], count: 100)
            let list: JSONValue = ["items": .array(request.path.hasSuffix("/virtualmachines") ? [machine] : others)]
            return .document(.init(body: list.encoded))
        }
    }

    private func console(of site: any RequestHandler) async throws -> TestConsole {
        let console = try await TestConsole(handlers: { _ in ["/sites/": site] })
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.spec = [
            "profiles": [["name": "infra", "version": "1.0.0"]],
            "pools": [["name": "cp", "role": "control-plane", "hosts": ["a"]]],
        ]
        cluster.owner = .site
        try await console.put(cluster)
        return console
    }

    @Test("The form of a virtual machine stays small, although each interface lists all networks")
    func boundsMachineForm() async throws {
        let page = try await console(of: MachineSite()).get(
            "/clusters/default/shop/workloads/virtual-machines/web/a/edit")
        let showsForm = page.text.contains("New interface")
        #expect(showsForm)
        #expect(page.text.utf8.count < 1 << 19)
    }

    @Test("A pod's page stays small", arguments: [(20_000, 1), (1, 2 << 20)])
    func boundsPage(containers: Int, nameLength: Int) async throws {
        let status: JSONValue = ["name": .string(String(repeating: "<", count: nameLength)), "ready": true]
        let site = Site(statuses: .array(Array(repeating: status, count: containers)))
        let page = try await console(of: site).get("/clusters/default/shop/workloads/namespaces/web/pods/a")
        let showsContainers = page.text.contains("Restarts")
        #expect(showsContainers)
        #expect(page.text.utf8.count < 1 << 19)
    }
}
