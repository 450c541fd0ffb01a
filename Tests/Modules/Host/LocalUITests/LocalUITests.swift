import APIServer
import CorbelAPI
import Effects
import Logging
import PKI
import Synchronization
import TestSupport
import Testing

@testable import LocalUI

private final class FakeHost: LocalHost {
    func disruptionPlan() -> [String] { ["Blocked by: nothing"] }

    private let performed = Mutex<[LocalChange]>([])
    let passwordID = Mutex("1")

    var changes: [LocalChange] { performed.withLock { $0 } }

    func account(named name: String) -> LocalAccount? {
        guard ["ada", "bob"].contains(name) else { return nil }
        return LocalAccount(name: name, isAdministrator: name == "ada", passwordID: passwordID.withLock { $0 })
    }

    func status() -> LocalStatus {
        var status = LocalStatus(host: EdgeHost(name: "host-1"))
        status.logUnits = ["corbel-agent"]
        status.host.consumerCluster = "shop"
        status.isOfControlPlane = true
        return status
    }

    func network() -> LocalNetwork {
        var network = LocalNetwork()
        network.own = SiteProperties(json: ["proxy": ["httpProxy": "http://u:hidden-word@p:1"], "ntpServers": ["a"]])
        return network
    }

    func verify(password: String, of account: LocalAccount) -> Bool { password == "right" }
    func checkConnection(to url: String) -> [LocalStatus.Line] { [] }
    func log(of unit: String) -> String { "" }
    var localHub: (any LocalHubControl)? { FakeHub() }
    func startStandbyHub(for user: String) -> String { "" }
    func diagnostics() -> [String: String] { [:] }
    func qrCode(of text: String) -> [UInt8]? { [] }
    func perform(_ change: LocalChange) { performed.withLock { $0.append(change) } }
}

private struct FakeHub: LocalHubControl {
    var status: LocalHubStatus {
        var status = LocalHubStatus()
        status.isReady = true
        return status
    }

    func definition() throws -> ClusterDefinition? {
        var profile = ClusterProfile(name: "shop")
        profile.spec = ["version": "1.0.0", "variables": [["name": "pin", "sensitive": true], ["name": "city"]]]
        var cluster = EdgeCluster(name: "shop")
        cluster.spec = ["profiles": [["name": "shop", "version": "1.0.0"]], "pools": [["name": "main"]]]
        return try ClusterDefinition(["cluster": cluster.json], profiles: [profile])
    }

    func createCluster(_ choices: ClusterDefinition.Choices) throws {
        _ = try definition()?.objects(with: choices, on: "host-1")
    }

    var backupDirectory: String { "/backups" }
    func backups() -> [FileEntry] { [] }
    func recoveryKey() -> String { "hidden-word" }
    func prepareRestore(with key: RecoveryKey) {}
    func startBackup() {}
    func uploadBackup(_ chunk: UploadChunk) -> Int64 { 0 }
    func startHub() {}
    func makeLinkCode() -> OneTimeCode { OneTimeCode(text: "hidden-word", expires: ManualClock.start) }
    func link(code: String) {}
    func hosts() -> [EdgeHost] { [] }
    func recoverHub() {}
    func uploadBundle(_ chunk: UploadChunk) -> Int64 { chunk.offset + Int64(chunk.bytes.count) }
    func uploadDefinition(_ file: [UInt8]) {}
    func cluster() -> EdgeCluster? { nil }
    func makeConsoleCode() -> OneTimeCode { makeLinkCode() }
    func hubKubeconfig(for user: String) -> String { "hidden-word" }
    func clusterKubeconfig(for user: String) -> String { "hidden-word" }
}

@Suite struct LocalUITests {
    private let host = FakeHost()
    private let clock = ManualClock()
    private let files = MemoryFiles()
    private let server: LocalUIServer

    private var sections: [LocalSection] { LocalSection.sections(with: host.localHub) }

    init() {
        server = LocalUIServer(
            host: host, directory: "/ui", files: files, time: clock, random: CountedRandom(),
            logger: Logger(label: "test"))
    }

    private func send(
        _ path: String, _ form: String? = nil, as cookie: String = "", isCrossOrigin: Bool = false,
        query: [(name: String, value: String)] = []
    ) async throws -> APIResponse.Document {
        var request = APIRequest(
            method: form == nil ? "GET" : "POST", path: path, contentType: "application/x-www-form-urlencoded",
            body: Array((form ?? "").utf8), user: .anonymous, source: "192.0.2.9")
        request.cookies = request.isForConsole ? [cookie] : []
        request.query = query
        request.isCrossOrigin = isCrossOrigin
        let response = await LocalHandler(server: server, sections: sections).handle(request)
        guard case .document(let document) = response else { throw StatusError(.internalError, "no document") }
        return document
    }

    private func signIn(_ user: String = "ada") async throws -> String {
        let fields = try await send("/host/sign-in", "user=\(user)&password=right").fields
        let cookie = fields.first { $0.name == "set-cookie" }?.value
        return try #require(cookie)
    }

    @Test("A host shuts down on request, and its site only if that is confirmed by name")
    func shutsDown() async throws {
        let cookie = try await signIn()
        _ = try await send("/host/power-off", "", as: cookie)
        for name in ["other", "shop"] {
            _ = try await send("/host/shutdown", "timeout=2m&back-in=4h&confirmation=\(name)", as: cookie)
        }
        let shutdown = try SiteShutdown(timeout: .seconds(120), backIn: .seconds(4 * 3600), now: clock.now)
        #expect(host.changes == [.reboot(isForced: false, staysOff: true), .shutDownSite(shutdown)])
    }

    @Test("Each page needs a session and hides the proxy's password; each change needs the origin and the right")
    func protectsRoutes() async throws {
        let (ada, bob) = (try await signIn(), try await signIn("bob"))
        for path in sections.flatMap(\.routes).map(\.path) {
            let page = try await send(path, as: ada)
            #expect(
                page.status == 200 && !String(decoding: page.body, as: UTF8.self).contains("hidden-word"), "\(path)")
            #expect(try await send(path).status == 303)
            #expect(try await send(path, "", as: ada, isCrossOrigin: true).status == 403)
            let status = try await send(path, "", as: bob).status
            #expect([403, 404].contains(status) || path == "/host/updates", "\(path)")
        }
        #expect(host.changes.isEmpty)
    }

    @Test("Five failures lock a user out for a while, and no unknown name is logged")
    func locksOut() async throws {
        for user in ["ada", "ada", "ada", "ada", "ada", "mistyped"] {
            #expect(try await send("/host/sign-in", "user=\(user)&password=wrong").status == 403)
        }
        #expect(try await send("/host/sign-in", "user=ada&password=right").status == 429)
        #expect(files.texts["/ui/failed-sign-ins.log"]?.contains("mistyped") == false)
        clock.pass(Lockout.period)
        _ = try await signIn()
    }

    @Test("A session ends", arguments: ["idle", "old", "password", "sign-out"])
    func endsSession(cause: String) async throws {
        let cookie = try await signIn()
        for _ in 0..<(cause == "old" ? 48 : 1) {
            #expect(try await send("/host", as: cookie).status == 200)
            clock.pass(.seconds(cause == "idle" ? 900 : 600))
        }
        if cause == "password" { host.passwordID.withLock { $0 = "2" } }
        if cause == "sign-out" { _ = try await send("/host/sign-out", "", as: cookie) }
        #expect(try await send("/host", as: cookie).status == 303)
    }

    @Test(
        "Wrong input changes nothing, and is audited",
        arguments: [
            ("updates", "reason=sale&hours=9999"), ("reset", "confirmation=other"), ("network/clock", "time=soon"),
            ("network/servers", "nameservers=a"), ("network/interface", "name=e0&mtu=1"),
            ("network/proxy", "http=http://other:1&user=u"), ("hub/pair", "url=https://hub&fingerprint=12"),
            ("hosts/recover", "confirmation=other"), ("cluster/bundle", "file=a"),
        ])
    func refuses(page: String, form: String) async throws {
        let cookie = try await signIn()
        #expect(try await send("/host/\(page)", form, as: cookie).status == 422)
        #expect(host.changes.isEmpty && files.texts["/ui/audit.log"]?.contains("Failed") == true)
    }

    @Test("Only the properties that a user changes become local")
    func editsProperties() async throws {
        let cookie = try await signIn()
        _ = try await send("/host/network/proxy", "http=http://p:1&user=u", as: cookie)
        _ = try await send("/host/network/servers", "ntpServers=a&nameservers=192.0.2.53", as: cookie)
        #expect(host.changes == [.tryProperties(SiteProperties(json: ["nameservers": ["192.0.2.53"]]))])
    }

    @Test("Only the start and the end of an upload are audited")
    func auditsUpload() async throws {
        let cookie = try await signIn()
        for (offset, body) in [("0", ""), ("0", "a"), ("1", "b"), ("2", "c")] {
            let query = [(name: "file", value: "f"), (name: "size", value: "3"), (name: "offset", value: offset)]
            _ = try await send("/host/cluster/bundle", body, as: cookie, query: query)
        }
        let results = await server.audit.entries().compactMap { $0["result"]?.stringValue }
        #expect(results == ["Received f.", "Receiving f from byte 0 of 3.", "Signed in."])
    }

    @Test("Codes and sensitive values are in no audit log, and a refused form does not repeat them")
    func keepsSecrets() async throws {
        let (cookie, values) = (try await signIn(), "variables.pin=hidden-word&variables.city=Oslo")
        let refused = try await send("/host/cluster/create", values, as: cookie)
        let text = String(decoding: refused.body, as: UTF8.self)
        #expect(refused.status == 422 && text.contains("Oslo") && !text.contains("hidden-word"))
        for page in ["cluster/create", "cluster/password", "cluster/kubeconfig", "hosts"] {
            #expect(try await send("/host/\(page)", values + "&pools.main=host-1", as: cookie).status < 400)
        }
        #expect(files.texts["/ui/audit.log"]?.contains("hidden-word") == false)
    }

    @Test("The audit log's times are marked as such, so that they do not wrap")
    func marksTimes() async throws {
        let page = try await send("/host/audit", as: try await signIn())
        #expect(String(decoding: page.body, as: UTF8.self).contains(" UTC</time>"))
    }

    @Test("The audit log drops its oldest entries")
    func boundsAuditLog() async {
        let long = String(repeating: "x", count: 400)
        for index in 0..<300 { await server.audit.record("\(index)", by: long, from: long, result: long) }
        let actions = await server.audit.entries().compactMap { $0["action"]?.stringValue }
        #expect(actions.first == "299" && actions.contains("200") && !actions.contains("0"))
    }

    @Test(
        "Empty, locked and expired accounts never sign in",
        arguments: [
            ("$y$h:20000:0:99999:7:::", true), (":20000::::::", false), ("!$y$h:20000::::::", false),
            ("*:20000::::::", false), ("$y$h:0::::::", false), ("$y$h:20000:0:30::::", false),
            ("$y$h:20000:::::20001:", false),
        ])
    func readsShadow(entry: String, isUsable: Bool) async throws {
        let accounts = SystemAccounts(commands: RecordedCommands(.exited(0), output: "ada:\(entry)\n"), time: clock)
        let account = try await accounts.account(named: "ada")
        #expect((account != nil) == isUsable)
    }
}
