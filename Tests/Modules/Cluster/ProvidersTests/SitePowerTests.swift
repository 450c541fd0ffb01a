import CorbelAPI
import Effects
import KubeClient
import Logging
import Provisioning
import Synchronization
import TestSupport
import Testing

@Suite("The power orders of a site")
struct SitePowerTests {
    /// A site whose fenced host is due to be switched on again.
    private final class Site: Sendable {
        let cluster = Mutex(EdgeCluster(namespace: "default", name: "shop"))

        init() {
            cluster.withLock { cluster in
                cluster.fences = [Fence(json: ["host": "till", "machineUID": "1", "phase": "PoweringOn"])]
                let bmc: JSONValue = ["address": "https://bmc.example", "credentialsFrom": ["name": "login"]]
                cluster.bmcs = ["till": BMC(json: bmc)]
            }
        }

        func respond(to request: HTTPRequest) throws -> HTTPResponse {
            if request.method == "PUT" {
                let written = try JSONValue(parsing: request.body)
                cluster.withLock { $0.json = written }
                return HTTPResponse(status: 200, body: request.body)
            }
            if request.url.contains("/secrets/") {
                let login: JSONValue = ["data": ["username": "YQ==", "password": "Yg=="]]
                return HTTPResponse(status: 200, body: login.encoded)
            }
            var machine = Machine(namespace: "default", name: ObjectName.machine("till", of: "shop"))
            machine.json["metadata", "uid"] = "1"
            machine.annotations["corbel.dev/host"] = "till"
            let objects = [
                "/edgeclusters": cluster.withLock(\.json), "/machines": machine.json,
                "/clusters": Cluster(namespace: "default", name: "shop").json,
            ]
            let items = objects.filter { request.url.contains($0.key) }.map(\.value)
            let list: JSONValue = ["metadata": ["resourceVersion": "1"], "items": .array(items)]
            return HTTPResponse(status: 200, body: list.encoded)
        }
    }

    @Test("A BMC that refuses the login is reported, and left alone for a minute, so that it locks no account")
    func retriesSlowly() async throws {
        let site = Site()
        let bmc = FakeBMC(RedfishTests.server(["PowerState": "Off"])) { _, _, state in
            state.uptime < .seconds(60) ? FakeBMC.error(401) : nil
        }
        let client = KubeClient(
            server: "https://site", httpClient: ScriptedHTTPClient { try site.respond(to: $0) }, registry: .site)
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        var power = SitePower(namespace: "default", site: client, time: bmc, logger: logger) { _ in bmc }
        for _ in 0..<2 { try await power.reconcile() }
        #expect(bmc.state.requests == 1)
        #expect(site.cluster.withLock(\.waits).map(\.reason) == [.powerFailed])

        bmc.sleep(for: .seconds(60))
        try await power.reconcile()
        #expect(bmc.state.isOn)
        #expect(site.cluster.withLock { $0.fences.map(\.phase) == [.awaitingReturn] && $0.waits.isEmpty })
    }
}
