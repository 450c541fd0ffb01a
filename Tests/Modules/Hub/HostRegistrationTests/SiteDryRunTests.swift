import APIMachinery
import APIServer
import CorbelAPI
import Effects
import KubeClient
import Logging
import ResourceClient
import Revisions
import TestKubernetes
import TestSupport
import Testing

@testable import HostAgent
@testable import HostRegistration

@Suite("Dry runs at a site", .timeLimit(.minutes(3)))
struct SiteDryRunTests {
    private let site: ConnectedSite
    private let dryRuns: SiteDryRuns
    private let handler: SiteDryRunHandler

    init() async throws {
        site = try await ConnectedSite()
        dryRuns = SiteDryRuns(site.messenger)
        handler = SiteDryRunHandler(dryRuns, client: site.hub.client, authorizer: site.hub.authorizer)
    }

    private func post(_ body: JSONValue, as user: UserInfo) async -> HTTPResponse {
        let request = APIRequest(method: "POST", path: DryRunVerdict.path, body: body.encoded, user: user)
        guard case .document(let document) = await handler.handle(request) else { return HTTPResponse(status: 500) }
        return HTTPResponse(status: document.status, body: document.body)
    }

    /// Lets the agent of `cp1` handle its next offer.
    private func perform(at server: (any ResourceClient)?) async throws {
        let http = ScriptedHTTPClient { await post(try JSONValue(parsing: $0.body), as: site.host) }
        let runner = DryRunner(
            hubURL: "https://hub", httpClient: { http }, site: { server }, time: site.hub.clock,
            logger: Logger(label: "test"))
        await runner.perform(id: try await site.nextOffer())
    }

    private func config(_ name: String, in namespace: String = "default", value: JSONValue = "b") -> Unstructured {
        var config = Unstructured(ConfigMap(namespace: namespace, name: name))
        config.json["data"] = ["a": value]
        return config
    }

    @Test("A host returns the verdicts of a real kube-apiserver, which stores nothing")
    func returnsVerdicts() async throws {
        let server = try await TestControlPlane.shared.client()
        let objects = [
            config("dry-run"), config("dry-run", value: 1), config("dry-run", in: "nowhere"),
            Unstructured(Secret(namespace: "default", name: "dry-run")),
        ]
        async let result = dryRuns.verdicts(on: objects, at: ConnectedSite.key)
        try await perform(at: server)
        let verdicts = try await result
        try #require(verdicts.count == 4)
        #expect(verdicts[0] == true && verdicts[3].isNull)
        #expect(verdicts[1]["refused"] != nil && verdicts[2]["notFound"] != nil, "\(verdicts)")
        #expect(try await server.find(objects[0].key) == nil)
    }

    @Test("A host reports the pods of a real kube-apiserver, without anything that may be secret")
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
        async let result = dryRuns.workloads(at: ConnectedSite.key)
        try await perform(at: server)
        let json = try await result ?? .null
        let reported = SiteWorkloads(received: json).pods.first { $0.name == "reported" }
        #expect(reported?.requests.thousandths["cpu"] == 2000, "\(json)")
        #expect(!json.encodedText.contains("hunter2"))
    }

    @Test("The caller goes on if no host claims its request, and at once if none is connected")
    func goesOnWithoutSite() async throws {
        async let result = dryRuns.workloads(at: ConnectedSite.key)
        try await perform(at: nil)
        await site.hub.clock.advance(by: SiteDryRuns.claimTimeout, withSleepers: 1)
        let unclaimed = try await result
        #expect(unclaimed == nil)
        site.session.end()
        #expect(try await dryRuns.workloads(at: ConnectedSite.key) == nil)
    }

    @Test("A host that claims a request and sends no result is waited for only so long")
    func timesOut() async throws {
        try await runTogether([
            {
                let result = try await dryRuns.workloads(at: ConnectedSite.key)
                #expect(result == nil)
            },
            {
                let id = try await site.nextOffer()
                #expect(await post(["id": .string(id)], as: site.host).status == 200)
                while !Task.isCancelled { await site.hub.clock.advance(by: SiteDryRuns.timeout, withSleepers: 1) }
            },
        ])
    }

    @Test("Only the first control-plane host of the site gets the objects, and only its verdicts count")
    func refusesOthers() async throws {
        let objects = [config("dry-run")]
        async let result = dryRuns.verdicts(on: objects, at: ConnectedSite.key)
        let id = JSONValue.string(try await site.nextOffer())
        let claims: [(UserInfo, Int)] = [
            (site.worker, 403), (UserInfo(name: "ada", groups: []), 403), (site.foreignHost, 409), (site.host, 200),
            (site.secondHost, 409),
        ]
        for (user, status) in claims { #expect(await post(["id": id], as: user).status == status, "\(user.name)") }
        #expect(await post(["id": id, "verdicts": [false]], as: site.secondHost).status == 409)
        #expect(await post(["id": id, "verdicts": [true]], as: site.host).status == 200)
        let verdicts = try await result
        #expect(verdicts == [true])
    }
}
