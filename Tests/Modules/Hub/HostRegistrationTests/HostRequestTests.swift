import APIServer
import CorbelAPI
import HubSync
import Logging
import ResourceClient
import TestSupport
import Testing

@testable import HostRegistration

@Suite("Users' requests to a host, at the hub")
struct HostRequestTests {
    let hub: InMemoryHub
    let user: UserInfo

    init() async throws {
        hub = try await InMemoryHub()
        user = try await hub.approvedHost("h")
    }

    private func submit(_ request: HostRequest) async throws {
        _ = try await hub.client.amend(try await hub.host("h").key, by: "test") { _ in request.patch }
    }

    private func requestLogs(id: String = "logs", for time: Duration = .seconds(600)) async throws {
        try await submit(.logs(of: .seconds(3600), id: id, expires: hub.clock.now + time))
    }

    /// Returns the requests that the host receives with a new session, by kind.
    private func received() async throws -> JSONValue? {
        try await hub.openSession(as: user).messages(2).last?.json["requests"]
    }

    /// Cleans up as the hub does regularly.
    private func clean() async throws {
        try await HostRequestCleaner(client: hub.client, time: hub.clock, logger: Logger(label: "test")).removeExpired()
    }

    private func respond(_ text: String, to id: String, as user: UserInfo) async -> Int {
        await hub.post("response", ["id": .string(id), "text": .string(text)], as: user).status
    }

    private func logs() async throws -> Secret? {
        try await hub.client.find(try await hub.host("h").logsKey).map(Secret.init(_:))
    }

    @Test("A restart and a power-off replace each other", arguments: [false, true])
    func replacesRestart(staysOff: Bool) async throws {
        for isOff in [!staysOff, staysOff] {
            try await submit(.restart(endingBoot: "1", staysOff: isOff, id: "a", expires: hub.clock.now + .seconds(60)))
        }
        let host = try await hub.host("h")
        #expect((host.request(.powerOff) != nil) == staysOff && (host.request(.restart) == nil) == staysOff)
    }

    @Test("The host receives each request until it has responded")
    func deliversUntilResponse() async throws {
        #expect(try await received() == nil)
        try await submit(.restart(endingBoot: "boot-1", id: "restart", expires: hub.clock.now + .seconds(600)))
        try await requestLogs()
        for _ in 0..<2 {
            let requests = try await received()
            #expect(requests?["restart", "bootID"] == "boot-1" && requests?["logs", "sinceSeconds"] == 3600)
        }
        #expect(await respond("it is busy", to: "restart", as: user) == 200)
        let remaining = try await received()
        #expect(remaining?["restart"] == nil && remaining?["logs"] != nil)
        #expect(await respond("a line", to: "logs", as: user) == 200)
        #expect(try await received() == nil)
        let host = try await hub.host("h")
        #expect(host.request(.restart)?.response == "it is busy" && host.request(.logs)?.response == "")
    }

    @Test("The state of a site is kept apart from the host's logs, and no longer than its request")
    func keepsSiteState() async throws {
        try await submit(.siteState(id: "site", expires: hub.clock.now + .seconds(600)))
        #expect(try await received()?["site-state", "site"] == true)
        #expect(await respond("nodes", to: "site", as: user) == 200)
        let host = try await hub.host("h")
        #expect(try await hub.client.response(to: .siteState, of: host) == "nodes")
        #expect(try await logs() == nil)
        hub.clock.pass(.seconds(600))
        try await clean()
        #expect(try await hub.client.response(to: .siteState, of: host) == nil)
    }

    @Test("Only the newest logs of a host are kept, in a Secret, and no longer than the request")
    func keepsOnlyNewestLogs() async throws {
        for text in ["old", "new"] {
            try await requestLogs(id: text)
            #expect(await respond(text, to: text, as: user) == 200)
        }
        let secret = try #require(try await logs())
        #expect(secret.json["data"] == ["logs": .string(Base64.encode(Array("new".utf8)))])
        #expect(secret.ownerReferences.map(\.name) == ["h"])
        try await clean()
        #expect(try await logs() != nil)
        hub.clock.pass(.seconds(600))
        // Without a session: the host may never return.
        try await clean()
        #expect(try await logs() == nil)
        #expect(try await hub.host("h").request(.logs) == nil)
    }

    @Test("A host that returns after the request has expired does not receive it")
    func dropsExpiredRequest() async throws {
        try await submit(.restart(endingBoot: "boot-1", id: "restart", expires: hub.clock.now + .seconds(600)))
        hub.clock.pass(.seconds(600))
        #expect(await respond("late", to: "restart", as: user) == 409)
        #expect(try await received() == nil)
    }

    @Test("The hub stores only what a user has requested from this host, and truncates long responses")
    func rejectsUnrequestedResponses() async throws {
        let other = try await hub.approvedHost("other")
        try await requestLogs()
        #expect(await respond("x", to: "another", as: user) == 409)
        #expect(await respond("x", to: "logs", as: other) == 409)
        #expect(await respond("x", to: "logs", as: .anonymous) == 401)
        #expect(try await logs() == nil)
        #expect(await respond(String(repeating: "x", count: 1_000_001), to: "logs", as: user) == 200)
        let stored = try #require(try await logs()?.json["data", "logs"]?.stringValue.flatMap(Base64.decode))
        #expect(stored.count == 1_000_000)
        #expect(await respond("x", to: "logs", as: user) == 409)
    }

    @Test("A user's Secret with the name of a host's logs is not changed")
    func preservesForeignSecret() async throws {
        var secret = Secret(namespace: "default", name: try await hub.host("h").logsKey.name)
        secret.json["data"] = ["logs": "eA=="]
        let created = try await hub.client.create(secret, by: "test")
        try await requestLogs()
        #expect(await respond("x", to: "logs", as: user) == 422)
        hub.clock.pass(.seconds(600))
        try await clean()
        #expect(try await logs()?.resourceVersion == created.resourceVersion)
    }
}
