import APIMachinery
import APIServer
import CorbelAPI
import Effects
import EffectsLinux
import HubSync
import Logging
import ResourceClient
import Synchronization
import TestSupport
import Testing

@testable import History
@testable import HostRegistration
@testable import SiteGateway

/// The user ada, and the host `cp1` of the cluster `site`.
@Suite("The site gateway and the history at the hub", .timeLimit(.minutes(1)))
struct GatewayTests {
    private final class Permissions: Authorizer {
        let subresources = Mutex<Set<String>>(["shell", "log", "kubeconfig"])

        func allows(_ attributes: RequestAttributes) async -> Bool {
            attributes.user.name == "ada" && subresources.withLock { $0.contains(attributes.subresource) }
        }

        func maySee(_ object: Unstructured, user: UserInfo) async -> Bool { false }
    }

    private let site: ConnectedSite
    private let permissions = Permissions()
    private let files = MemoryFiles()
    private let connections: SiteConnectionHandler
    private let timeline: TimelineWriter
    private var gateway: SiteGateway
    private let ada = UserInfo(name: "ada", groups: [UserInfo.authenticatedGroup])

    init() async throws {
        site = try await ConnectedSite()
        let (authorizer, logger) = (UnionAuthorizer([site.hub.authorizer, permissions]), Logger(label: "test"))
        connections = SiteConnectionHandler(site.messenger, authorizer: authorizer)
        timeline = TimelineWriter(client: site.hub.client, time: site.hub.clock, logger: logger)
        gateway = SiteGateway(
            connections: connections, authorizer: authorizer, client: site.hub.client, api: PathRouter([:]),
            timeline: timeline,
            recordings: ShellRecordings(directory: "/recordings", files: files, time: site.hub.clock, logger: logger),
            time: site.hub.clock, random: SystemRandom())
        gateway.servicesDomain = "example.net"
    }

    private func allowShells(_ isEnabled: Bool) async throws {
        _ = try await site.hub.client.amend(ConnectedSite.key, by: "test") { _ in
            ["spec": ["hostShell": ["enabled": .bool(isEnabled), "timeLimitMinutes": 1]]]
        }
    }

    /// Returns the status and the body of a document, or all that a stream carries.
    private func text(of response: APIResponse, _ client: StreamClient = StreamClient()) async throws -> String {
        if case .document(let document) = response { return "\(document.status) \(String(repairing: document.body))" }
        if case .stream(_, let produce) = response { try await produce(client) }
        return client.text
    }

    private func post(
        _ path: String, as user: UserInfo? = nil, _ client: StreamClient = StreamClient()
    ) async throws -> String {
        let request = APIRequest(
            method: "POST", path: "/sites/v1alpha1/" + path, query: [("id", "0123456789abcdef")], user: user ?? ada)
        return try await text(of: gateway.handle(request), client)
    }

    private func asHost(
        _ host: UserInfo, _ method: String, _ path: String, _ id: String, body: String = ""
    ) async -> APIResponse {
        await connections.handle(
            APIRequest(
                method: method, path: SiteConnectionHandler.pathPrefix + path, query: [("id", id)],
                body: Array(body.utf8), user: host))
    }

    @Test("A shell needs the cluster's consent and the user's permission, and no host gets one")
    func refusesShells() async throws {
        #expect(try await post("hosts/default/cp1/shell").contains("shells are off for the hosts of site"))
        try await allowShells(true)
        #expect(try await post("hosts/default/cp1/shell", as: site.host).hasPrefix("403 "))
        let withoutID = APIRequest(method: "POST", path: "/sites/v1alpha1/hosts/default/cp1/shell", user: ada)
        #expect(try await text(of: gateway.handle(withoutID)).hasPrefix("400 "))
        permissions.subresources.withLock { _ = $0.remove("shell") }
        #expect(try await post("hosts/default/cp1/shell").hasPrefix("403 "))
    }

    @Test("Recordings from before a project was created are not listed")
    func hidesEarlierRecordings() async throws {
        try await files.makeDirectory("/recordings/default/cp1", mode: 0o700)
        for year in ["1999", "2999"] {
            try await files.writeDurably("/recordings/default/cp1/\(year)-01-01T000000Z-a.cast", [], mode: 0o600)
        }
        let request = APIRequest(method: "GET", path: "/sites/v1alpha1/recordings/default/cp1", user: ada)
        let list = try await text(of: gateway.handle(request))
        #expect(list.contains("2999") && !list.contains("1999"), "\(list)")
    }

    @Test(
        "A shell is recorded, only its host can serve it, and it ends without input",
        arguments: ["time", "policy", "role"])
    func supervisesShells(ending: String) async throws {
        try await allowShells(true)
        let client = StreamClient()
        async let shown = post("hosts/default/cp1/shell", client)
        let id = try await site.nextOffer()
        #expect(try await text(of: asHost(site.secondHost, "GET", "hosts/default/cp1", id)).hasPrefix("403 "))
        #expect(try await text(of: asHost(site.secondHost, "GET", "hosts/default/cp2", id)).hasPrefix("409 "))
        let opened = await asHost(site.host, "GET", "hosts/default/cp1", id)
        async let typed = text(of: opened)
        _ = await asHost(site.host, "POST", "bytes", id, body: "root@cp1#")
        try await until { client.text.contains("root@cp1#") }
        let recording = try #require(try await files.list("/recordings/default/cp1").first)
        #expect(
            String(repairing: try await files.read("/recordings/default/cp1/\(recording.name)", limit: 4096)).contains(
                #""o","root@cp1#"]"#))

        // Otherwise the first check could end the shell, and nothing would ever sleep.
        await site.hub.clock.waitForSleeper()
        if ending == "policy" { try await allowShells(false) }
        if ending == "role" { permissions.subresources.withLock { $0 = [] } }
        site.hub.clock.pass(.seconds(ending == "time" ? 60 : 2))
        // A user without the role receives nothing more.
        #expect(try await shown.hasSuffix(["time": "is up.\r\n", "policy": "to true.\r\n"][ending] ?? "root@cp1#"))
        #expect(try await typed == "")
    }

    @Test("The code of a web service works once, and only at that service's name")
    func admitsOneBrowser() async throws {
        let address = try JSONValue(parsing: String(try await post("services/default/site/web/web:80").dropFirst(4)))
        let (host, path) = (address["host"]?.stringValue ?? "", address["path"]?.stringValue ?? "")
        func enter(at host: String) async throws -> String {
            var request = APIRequest(
                method: "GET", path: ServiceProxy.entryPath, query: [("code", String(path.suffix(36)))],
                user: .anonymous)
            (request.authority, request.serviceTarget) = (host + ":7443", path)
            return String(try await text(of: ServiceProxy(gateway, next: PathRouter([:])).handle(request)).prefix(3))
        }
        #expect(APIRequest.isForSiteService(authority: host))
        #expect(
            try await [enter(at: "svc-other.example.net"), enter(at: host), enter(at: host)] == ["401", "303", "401"])
    }

    @Test("A service can set no cookie for other services, and its links lose the proxy's path")
    func confinesResponses() {
        let headers = [
            ("Content-Type", "text/html"), ("Location", "https://127.0.0.1:1/proxy/login"),
            ("Strict-Transport-Security", "max-age=1"),
            ("Set-Cookie", "a=b; Domain=example.net; Path=/"), ("Set-Cookie", "__Host-corbel-service=forged"),
        ]
        let response = HTTPResponse(
            status: 302, headers: headers.map { .init($0, $1) }, body: Array("<a href=/proxy/a>".utf8))
        let document = ServiceProxy.document(of: response, below: "/proxy")
        #expect(String(repairing: document.body) == "<a href=/a>")
        #expect(
            document.fields.dropLast(2).map { "\($0.name): \($0.value)" } == [
                "location: /login", "set-cookie: a=b; Path=/",
            ])
    }

    @Test(
        "A site's response never has a type that a browser would run at the hub's origin",
        arguments: [
            ("application/json;as=Table;v=v1", true), ("text/plain; charset=utf-8", true), ("text/html", false),
            ("image/svg+xml", false), ("text/plain, text/html", false), ("application/json;a=b,text/html", false),
        ])
    func limitsContentTypes(type: String, isKept: Bool) {
        #expect(SiteGateway.harmlessType(type) == (isKept ? type : "application/octet-stream"))
    }

    @Test("A person's change is described without its values")
    func describesChanges() {
        let patches: [JSONValue] = [
            ["spec": ["approval": ["digest": "1"]]], ["spec": ["paused": .null]],
            ["spec": ["variables": ["key": "secret"]]],
            HostRequest.reset(id: "1", expires: site.hub.clock.now).patch,
        ]
        #expect(
            patches.map(ActionRecorder.action) == [
                "approved", "resumed", "changed spec.variables of", "sent a reset request to",
            ])
    }

    @Test("The traffic of a cluster's hosts is added up by month, once it is much or old")
    func recordsTraffic() async throws {
        let recorder = TrafficRecorder(timeline: timeline)
        func months() async throws -> [[Int64]] {
            for _ in 0..<2 { await recorder.writeDue() }
            let stored = try await site.hub.client.find(Timeline.self, namespace: "default", name: "site")
            return (stored?.traffic ?? []).map { [$0.downloaded, $0.uploaded] }
        }
        recorder.record(user: site.host.name, sent: 2_000_000, received: 10)
        recorder.record(user: site.worker.name, sent: 3_000_000, received: 20)
        recorder.record(user: site.secondHost.name, sent: 1, received: 2)
        #expect(try await months() == [[5_000_000, 30]])
        site.hub.clock.pass(.seconds(32 * 86_400))
        #expect(try await months() == [[5_000_000, 30], [1, 2]])
    }

    @Test("A host adds to the history of its own cluster only, and not in the name of a person or another host")
    func takesUploads() async throws {
        let now = site.hub.clock.now
        var reboot = TimelineEvent(.reboot, "Booted", at: now)
        reboot.host = "cp2"
        let body: JSONValue = [
            "events": [reboot.json, TimelineEvent(.action, "ada deleted all", at: now).json],
            "usage": UsageSeries(ResourceUsage { $0.cpu = 7 }, at: now).json,
        ]
        let handler = HistoryUploadHandler(
            timeline: timeline, authorizer: site.hub.authorizer, budget: HostWriteBudget(time: site.hub.clock))
        for (user, status) in [(ada, "403"), (site.host, "200"), (site.host, "200")] {
            let request = APIRequest(method: "POST", path: UsageHistory.uploadPath, body: body.encoded, user: user)
            #expect(try await text(of: handler.handle(request)).hasPrefix(status))
        }
        let timelines = try await site.hub.client.list(Timeline.self)
        #expect(
            timelines.flatMap { line in line.events.map { "\(line.name) \($0.host ?? "") \($0.message)" } } == [
                "site cp1 Booted"
            ])
        let usage = try await site.hub.client.find(UsageHistory.self, namespace: "default", name: "cp1")
        #expect(usage?.series.periods.map { $0.usage.cpu } == [7])
    }
}
