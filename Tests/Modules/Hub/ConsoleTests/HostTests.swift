import APIServer
import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import HostRegistration
import ImageBuilder
import OCI
import Registry
import ResourceClient
import TestSupport
import Testing
import WebUI

@testable import Console

@Suite("The console's hosts")
struct HostTests {
    private static let path = "/hosts/default/a"
    private static let ca = "-----BEGIN CERTIFICATE-----\nMIIAAQA=\n-----END CERTIFICATE-----\n"
    private static let (right, wrong) = (String(repeating: "ab", count: 10), String(repeating: "cd", count: 10))

    /// Returns a console with the free host `a`.
    private func consoleWithHost(authorizer: any Authorizer = MastersAuthorizer()) async throws -> TestConsole {
        let console = try await TestConsole(authorizer: authorizer)
        var host = Samples.host("a")
        host.bootID = "boot-1"
        host.labels = ["region": "north"]
        try await console.put(host)
        return console
    }

    private func stored(_ name: String = "a", in console: TestConsole) async throws -> EdgeHost {
        try #require(try await console.client.find(EdgeHost.self, namespace: "default", name: name))
    }

    @Test(
        "The list is filtered by its address, and starts with what needs attention",
        arguments: [
            ("", "new gone expected a"), ("?state=unregistered", "expected"), ("?search=SITE", "gone"),
            ("?cluster=-&state=free", "a"), ("?labels=region%3Dnorth", "a"), ("?sort=name", "a expected gone new"),
        ])
    func filtersList(query: String, expected: String) async throws {
        let console = try await consoleWithHost()
        var (gone, announced) = (Samples.host("gone", of: "site"), EdgeHost(namespace: "default", name: "expected"))
        gone.set(Condition(.reachable, .isFalse, reason: .heartbeatMissing), now: console.time.now)
        announced.isApproved = true
        for host in [gone, announced, Samples.host("new", isApproved: false)] { try await console.put(host) }
        let names = await console.get("/hosts" + query).main.matches(of: /href="\/hosts\/default\/(\w+)"/).map { $0.1 }
        #expect(names.joined(separator: " ") == expected)
    }

    @Test("An unreachable host shows for how long, and what to check")
    func showsUnreachableHost() async throws {
        let console = try await TestConsole()
        var host = Samples.host("a", of: "site")
        host.certificateExpiry = console.time.now + .seconds(86_400)
        host.set(Condition(.reachable, .isFalse, reason: .heartbeatMissing), now: console.time.now - .seconds(7200))
        try await console.put(host)
        #expect(await console.get(Self.path).text.contains("has been unreachable for 120m. Check its power"))
        #expect(await console.get("/hosts").text.contains("for 120m"))
    }

    @Test("Every page of a host escapes what the host has reported, and offers a viewer no action")
    func rendersPages() async throws {
        let console = try await consoleWithHost(authorizer: ProjectViewers())
        var host = try await stored(in: console)
        host.address = "<script>"
        host.json["status", "slots"] = ["booted": "B", "committed": "A", "b": ["version": "<script>", "digest": "x"]]
        _ = try await console.client.updateStatus(host, by: "test")
        let pages = ["site", "events", "logs", "site/edit", "labels", "system", "restart", "maintenance", "revoke"]
        for path in ["/hosts", "/registration", Self.path] + pages.map({ "\(Self.path)/\($0)" }) {
            let reply = await console.get(path)
            #expect(reply.status == 200 && !reply.main.contains("<script>"), "\(path)")
        }
        #expect(await console.get(Self.path).text.contains("Booted, not committed"))
        #expect(await !console.get(Self.path, as: TestConsole.viewer).text.contains("/revoke"))
        #expect(await console.post(Self.path + "/maintenance", ["start": "yes"], as: TestConsole.viewer).status == 403)
    }

    @Test(
        "A form changes the host",
        arguments: [
            ("labels", ["labels": "rack=4\nrow="], ["metadata", "labels"], ["rack": "4", "row": ""]),
            ("site/edit", ["site": "ntpServers: [time]"], ["spec", "site"], ["ntpServers": ["time"]]),
            ("system", ["system": "edge:2.1.0", "timeout": "5m"], ["spec", "os", "version"], "2.1.0"),
            ("maintenance", [:], ["spec", "maintenance"], true),
            ("revoke", ["confirmation": "a"], ["spec", "revoked"], true),
        ] as [(String, [String: String], [String], JSONValue)])
    func changesHost(page: String, typed: [String: String], field: [String], expected: JSONValue) async throws {
        let (console, path) = (try await consoleWithHost(), "\(Self.path)/\(page)")
        let reply = await console.post(path, await console.get(path).hiddenFields.merging(typed) { $1 })
        #expect(reply.status == 303, "\(reply.main)")
        #expect(try await stored(in: console).json[path: field] == expected)
    }

    @Test(
        "A mistake changes nothing, and is named",
        arguments: [
            ("labels", ["labels": "rack"], "key=value"), ("site/edit", ["site": "ntp: [time]"], "unknown key"),
            ("restart", ["boot": "boot-0"], "has restarted since"), ("delete", ["confirmation": "b"], "to confirm"),
        ])
    func refusesMistakes(page: String, typed: [String: String], message: String) async throws {
        let console = try await consoleWithHost()
        let before = try await stored(in: console)
        let reply = await console.post("\(Self.path)/\(page)", typed)
        #expect(reply.status == 422 && reply.text.contains(message))
        #expect(try await stored(in: console) == before)
    }

    @Test("A restart and logs are requested from the host, and the pages say that they wait")
    func sendsRequests() async throws {
        let console = try await consoleWithHost()
        #expect(await console.post(Self.path + "/restart", ["boot": "boot-1"]).status == 303)
        #expect(await console.post(Self.path + "/logs", ["since": "600"]).status == 303)
        #expect(try await stored(in: console).request(.restart)?.bootID == "boot-1")
        let text = await console.get(Self.path + "/logs").text
        #expect(text.contains("A restart is requested") && text.contains("Waiting for the logs"))
    }

    @Test("The shutdown of a site goes to a control-plane host, once it is confirmed")
    func requestsShutdown() async throws {
        let console = try await TestConsole()
        var host = Samples.host("site-a", of: "site")
        host.bootID = "boot-1"
        host.agentCapabilities = AgentRelease.current.capabilities
        try await console.put(host)
        try await console.put(
            Samples.cluster("site", ["owner": "Site", "members": ["site-a"], "controlPlaneMembers": ["site-a"]]))
        for name in ["other", "site"] {
            let form = ["timeout": "5m", "back-in": "24h", "confirmation": name]
            _ = await console.post("/clusters/default/site/shutdown", form)
            #expect(try await (stored("site-a", in: console).request(.shutdown) != nil) == (name == "site"))
        }
    }

    @Test("A support bundle asks the cluster's hosts, and can be downloaded before they respond")
    func collectsSupportBundle() async throws {
        let console = try await TestConsole()
        try await console.put(Samples.host("site-a", of: "site"))
        try await console.put(Samples.cluster("site", ["controlPlaneMembers": ["site-a"]]))
        let path = "/clusters/default/site/support-bundle"
        #expect(await console.post(path).status == 303)
        #expect(try await stored("site-a", in: console).request(.siteState) != nil)
        #expect(await console.get(path).text.contains("no response yet"))
        #expect(await console.get(path + "/download").text.contains("missing: hosts/site-a.log: no response yet"))
    }

    @Test("The page of a QR code approves the key of that code, whether or not the hub knows the host")
    func approvesPairingCode() async throws {
        let console = try await TestConsole()
        var known = Samples.host("known", isApproved: false)
        known.inventory.processors = 4
        try await console.put(known)
        #expect(await console.get("/hosts/default/known").text.contains("/known/pair/\(Self.right)"))
        #expect(await console.get("/hosts/default/known/pair/\(Self.wrong)").text.contains("Another machine"))
        #expect(await console.post("/hosts/default/known/pair/\(Self.wrong)").status == 409)
        for name in ["known", "unknown"] {
            let page = "/hosts/default/\(name)/pair/\(Self.right)"
            let text = await console.get(page).text
            #expect(text.contains("The codes match") && text.contains("Processors") == (name == "known"))
            #expect(await console.post(page).location == page)
            let host = try await stored(name, in: console)
            #expect(host.isApproved && host.signingRequestDigest?.hasPrefix(Self.right) == true)
            #expect(await console.get(page).text.contains("The host is approved"))
        }
    }

    @Test("Registration by ID approves a host only with its pairing code", arguments: ["", HostTests.right])
    func registersByID(code: String) async throws {
        let console = try await TestConsole()
        #expect(await console.post("/registration/by-id/default", ["name": "a", "code": code]).location == Self.path)
        #expect(try await stored(in: console).state == (code.isEmpty ? .unapproved : .unregistered))
    }

    private func mediaConsole(scratch: String) async throws -> TestConsole {
        let builder = MediaBuilder(
            files: LinuxFiles(), devices: LinuxDevices(), commands: SubprocessRunner(), random: SystemRandom()
        ) { _ in }
        let media = HostMedia(
            hubURL: { "https://hub:7443" }, names: { ["hub"] }, ca: Self.ca, commands: SubprocessRunner(),
            userDataISO: {
                try await builder.userDataISO($0, scratch: scratch)
            })
        return try await TestConsole(configure: { services, _ in services.media = media })
    }

    @Test("A token is shown once, and goes into a site's ISO, of which the hub keeps nothing")
    func makesUserData() async throws {
        try await ScratchDirectory.with { directory in
            let console = try await mediaConsole(scratch: directory)
            let created = await console.post("/registration/tokens/default", ["days": "7", "uses": "2"])
            let token = String(try #require(created.main.firstMatch(of: /<code>(\w{6}\.\w{16})</)).1)
            let listed = await console.get("/registration").text
            #expect(listed.contains(token.prefix(6)) && !listed.contains(token))

            let fields = [
                "url": "https://hub:7443", "token": token, "address": "192.0.2.11/24", "interface": "eno1",
                "yaml": "install: {poweroff: true}", "user": "ada", "password": "correct horse battery",
            ]
            let iso = await console.post("/registration/user-data/default", fields)
            let parts = ["CD001", "cidata", token, "MIIAAQA=", "192.0.2.11/24", "poweroff", "corbel-admin", "$6$"]
            #expect(!iso.bytes.contains(Array("correct horse".utf8)))
            #expect(parts.filter { !iso.bytes.contains(Array($0.utf8)) }.isEmpty, "\(iso.status)")
            #expect(try await LinuxFiles().list(directory).isEmpty)
        }
    }

    @Test("An ISO gets a token of its own, but only when it is downloaded")
    func createsToken() async throws {
        try await ScratchDirectory.with { directory in
            let console = try await mediaConsole(scratch: directory)
            let before = try await console.client.list(RegistrationToken.self).map(\.name)
            let (path, fields) = ("/registration/user-data/default", ["url": "https://hub", "newToken": "yes"])
            #expect(await console.post(path, fields.merging(["address": "x"]) { $1 }).status == 422)
            let iso = await console.post(path, fields)
            let new = try await console.client.list(RegistrationToken.self).filter { !before.contains($0.name) }
            #expect(new.count == 1 && iso.bytes.contains(Array("\(new.first?.name ?? "none").".utf8)), "\(iso.status)")
        }
    }

    @Test(
        "User data that would fail at the site is not downloaded",
        arguments: [
            (["address": "192.0.2.11", "interface": "eno1"], "with a prefix length"),
            (["yaml": "install: {powerof: true}"], "did you mean poweroff"),
            (["token": "abcdef.0123456789abcdef"], "has no such token"),
            (["url": "https://console.example.com:7443"], "would not trust the hub"),
        ])
    func refusesUserData(typed: [String: String], message: String) async throws {
        let console = try await mediaConsole(scratch: "/dev/null")
        let reply = await console.post("/registration/user-data/default", ["url": "https://hub"].merging(typed) { $1 })
        #expect(reply.status == 422 && reply.text.contains(message))
    }

    @Test("An installer is downloaded from the registry; without one, the page says how to make it")
    func downloadsInstaller() async throws {
        try await ScratchDirectory.with { directory in
            let registry = Registry(
                directory: directory, files: LinuxFiles(), time: SystemClock(), random: SystemRandom())
            let handler = RegistryHandler(registry: registry, projects: { ["default"] }, authorize: { _, _ in })
            let console = try await TestConsole(handlers: { _ in [RegistryHandler.pathPrefix: handler] })
            #expect(await console.get("/registration").text.contains("corbel init -n default"))

            let repository = Repository.installers(of: "default")
            let file = try await registry.writeBlob([1, 2, 3], as: .installer, in: repository)
            let empty = try await registry.writeBlob(Array("{}".utf8), as: .empty, in: repository)
            let manifest = try ImageManifest(artifactType: .installer, configuration: empty, layers: [file])
            try await registry.writeManifest(manifest, tag: "one", in: repository)
            #expect(await console.get("/registration").text.contains("/registration/installers/default/one"))
            #expect(await console.get("/registration/installers/default/one").bytes == [1, 2, 3])
        }
    }
}
