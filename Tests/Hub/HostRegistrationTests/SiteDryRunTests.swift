import APIMachinery
import APIServer
import CorbelAPI
import Effects
import KubeClient
import Logging
import ResourceClient
import Revisions
import Synchronization
import TestKubernetes
import TestSupport
import Testing

@testable import HostAgent
@testable import HostRegistration

/// The cluster `site`, with the control-plane host `cp1` and the worker `w1`.
@Suite("Dry runs at a site", .timeLimit(.minutes(3)))
struct SiteDryRunTests {
    private static let site = EdgeCluster.key(namespace: "default", name: "site")

    private let hub: InMemoryHub
    private let dryRuns: SiteDryRuns
    private let handler: SiteDryRunHandler
    private let clock = ManualClock()

    init() async throws {
        hub = try await InMemoryHub()
        dryRuns = SiteDryRuns(time: clock)
        handler = SiteDryRunHandler(dryRuns, client: hub.client, authorizer: hub.authorizer, time: clock)
        var cluster = EdgeCluster(namespace: "default", name: "site")
        cluster.spec = [
            "profiles": [["name": "p", "version": "1.0.0"]],
            "pools": [
                ["name": "cp", "role": "control-plane", "hosts": ["cp1"]],
                ["name": "tills", "role": "worker", "hosts": ["w1"]],
            ],
        ]
        cluster = try await hub.client.create(cluster, by: "test")
        cluster.controlPlaneMembers = ["cp1"]
        _ = try await hub.client.updateStatus(cluster, by: "test")
    }

    private func post(_ body: [UInt8], as user: UserInfo) async throws -> HTTPResponse {
        switch await handler.handle(APIRequest(method: "POST", path: DryRunVerdict.path, body: body, user: user)) {
        case .document(let document): return HTTPResponse(status: document.status, body: document.body)
        case .stream(_, let produce):
            let writer = Writer()
            try await produce(writer)
            return HTTPResponse(status: 200, body: writer.received.withLock { $0 })
        case .content: return HTTPResponse(status: 500, body: [])
        }
    }

    private func config(_ name: String, in namespace: String = "default", value: JSONValue = "b") -> Unstructured {
        var config = Unstructured(ConfigMap(namespace: namespace, name: name))
        config.json["data"] = ["a": value]
        return config
    }

    @Test("The leader returns the verdicts of a real kube-apiserver, which stores nothing")
    func returnsVerdicts() async throws {
        let server = try await TestControlPlane.shared.client()
        let host = try await hub.approvedHost("cp1", cluster: "site")
        let http = ScriptedHTTPClient { try await post($0.body, as: host) }
        let runner = DryRunner(
            hubURL: "https://hub", httpClient: { http }, site: server, time: clock, logger: Logger(label: "test"))
        let objects = [
            config("dry-run"), config("dry-run", value: 1), config("dry-run", in: "nowhere"),
            Unstructured(Secret(namespace: "default", name: "dry-run")),
        ]
        #expect(try await dryRuns.verdicts(on: objects, at: Self.site).isEmpty)
        try await runTogether([
            runner.run,
            {
                try await until { dryRuns.isConnected(Self.site) }
                for _ in 1...2 {
                    let verdicts = try await dryRuns.verdicts(on: objects, at: Self.site)
                    try #require(verdicts.count == 4)
                    #expect(verdicts[0] == true && verdicts[3].isNull)
                    #expect(verdicts[1]["refused"] != nil && verdicts[2]["notFound"] != nil, "\(verdicts)")
                }
            },
        ])
        #expect(try await server.find(objects[0].key) == nil)
    }

    @Test("The leader reports the pods of a real kube-apiserver, without anything that may be secret")
    func reportsWorkloads() async throws {
        let plane = try await TestControlPlane.shared
        let server = KubeClient(
            server: plane.kubeconfig.server, httpClient: try plane.httpClient, registry: .site, discoversKinds: true)
        let namespace = try await server.create(Namespace(name: "reported"), by: "test")
        var account = Unstructured(json: ["apiVersion": "v1", "kind": "ServiceAccount"])
        (account.namespace, account.name) = (namespace.name, "default")
        _ = try await server.create(account, WriteOptions(fieldManager: "test"))
        var pod = Pod(namespace: account.namespace, name: "reported")
        pod.annotations = ["token": "hunter2"]
        let container: JSONValue = [
            "name": "a", "image": "hunter2", "args": ["hunter2"], "env": [["name": "KEY", "value": "hunter2"]],
            "resources": ["limits": ["cpu": "2"]],
        ]
        pod.spec = ["nodeName": "reporting", "containers": [container]]
        _ = try await server.create(pod, by: "test")
        let host = try await hub.approvedHost("cp1", cluster: "site")
        let http = ScriptedHTTPClient { try await post($0.body, as: host) }
        let runner = DryRunner(
            hubURL: "https://hub", httpClient: { http }, site: server, time: clock, logger: Logger(label: "test"))
        try await runTogether([
            runner.run,
            {
                try await until { dryRuns.isConnected(Self.site) }
                let json = try #require(try await dryRuns.workloads(at: Self.site))
                let reported = SiteWorkloads(received: json).pods.first { $0.name == "reported" }
                #expect(reported?.requests.thousandths["cpu"] == 2000, "\(json)")
                #expect(!json.encodedText.contains("hunter2"))
            },
        ])
    }

    @Test("A site that does not respond is waited for only so long")
    func timesOut() async throws {
        let host = try await hub.approvedHost("cp1", cluster: "site")
        let objects = [config("dry-run")]
        async let request = post(Array("{}".utf8), as: host)
        try await until { dryRuns.isConnected(Self.site) }
        async let verdicts = dryRuns.verdicts(on: objects, at: Self.site)
        let received = try await request
        #expect(try JSONValue(parsing: received.body)["objects"] == [objects[0].json])
        await clock.advance(by: SiteDryRuns.timeout, withSleepers: 1)
        let result = try await verdicts
        #expect(result.isEmpty)
    }

    @Test("Neither a worker nor a user receives the objects")
    func refusesOthers() async throws {
        for user in [try await hub.approvedHost("w1", cluster: "site"), UserInfo(name: "ada", groups: [])] {
            #expect(try await post(Array("{}".utf8), as: user).status == 403)
        }
    }
}

private final class Writer: LineWriter, Sendable {
    let received = Mutex<[UInt8]>([])

    func write(_ lines: [[UInt8]]) async throws { received.withLock { $0 += lines.joined() } }
    func whenDisconnected(_ body: @escaping @Sendable () -> Void) {}
}
