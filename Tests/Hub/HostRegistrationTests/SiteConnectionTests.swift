import APIServer
import CorbelAPI
import Effects
import ResourceClient
import Synchronization
import TestSupport
import Testing

@testable import HostRegistration

/// The cluster `site`, whose control-plane host `cp1` connects the user ada.
@Suite("Connections between users and sites", .timeLimit(.minutes(1)))
struct SiteConnectionTests {
    private static let site = EdgeCluster.key(namespace: "default", name: "site")

    let hub: InMemoryHub
    let handler: SiteConnectionHandler
    let host: UserInfo
    private let users = Users()
    let ada = UserInfo(name: "ada", groups: [UserInfo.authenticatedGroup])

    init() async throws {
        hub = try await InMemoryHub()
        host = try await hub.approvedHost("cp1", cluster: "site")
        handler = SiteConnectionHandler(
            hub.connections, client: hub.client, authorizer: UnionAuthorizer([hub.authorizer, users]),
            time: hub.clock)
        for (name, member) in [("site", "cp1"), ("other", "cp2")] {
            var cluster = EdgeCluster(namespace: "default", name: name)
            cluster.spec = [
                "profiles": [["name": "p", "version": "1.0.0"]],
                "pools": [["name": "cp", "role": "control-plane", "hosts": [.string(member)]]],
            ]
            var created = try await hub.client.create(cluster, by: "test")
            created.controlPlaneMembers = [member]
            _ = try await hub.client.updateStatus(created, by: "test")
        }
    }

    private static func id(_ name: String) -> String { "\(name)-0123456789abcdef" }

    private func call(
        _ method: String, _ path: String, _ id: String, as user: UserInfo, body: String = ""
    ) async -> APIResponse {
        let request = APIRequest(
            method: method, path: SiteConnectionHandler.pathPrefix + path, query: [("id", Self.id(id))],
            body: Array(body.utf8), user: user)
        return await handler.handle(request)
    }

    /// Opens one end of a connection, and returns everything that it receives, or the error that refuses it.
    private func open(
        _ id: String, as user: UserInfo, to cluster: String = "site", _ client: Client = Client()
    ) async throws -> String {
        let method = user == ada ? "POST" : "GET"
        switch await call(method, "clusters/default/\(cluster)", id, as: user) {
        case .document(let document):
            let message = try JSONValue(parsing: document.body)["message"]?.stringValue ?? ""
            return "\(document.status) \(message)"
        case .stream(_, let produce):
            try await produce(client)
            return client.text
        case .content: return ""
        }
    }

    /// Returns the status code.
    private func send(_ text: String, _ id: String, as user: UserInfo) async -> Int {
        guard case .document(let document) = await call("POST", "bytes", id, as: user, body: text) else { return 0 }
        return document.status
    }

    /// Returns once the host has offered a connection.
    private func waitForOffer() async throws {
        let caller = SiteConnections.Caller(user: host, id: Self.id("host"))
        try await until { hub.connections.route(of: caller) != nil }
    }

    private func heartbeat() async -> JSONValue? { await hub.post("heartbeat", [:], as: host).json["requests"] }

    @Test("A host learns that a user waits, and each of them receives what the other one sends before it ends")
    func relaysBothDirections() async throws {
        #expect(await heartbeat() == nil)
        async let user = open("user", as: ada)
        await hub.clock.waitForSleeper()
        #expect(await heartbeat() == ["connect": ["cluster": "site"]])
        let client = Client()
        async let relayed = open("host", as: host, client)
        try await waitForOffer()
        hub.clock.pass(.milliseconds(100))
        try await until { await send("request", "user", as: ada) == 200 }
        #expect(await send("res", "host", as: host) == 200)
        #expect(await send("ponse", "host", as: host) == 200)
        client.disconnect()
        #expect(try await relayed == "request")
        #expect(try await user == "response")
        #expect(await send("late", "user", as: ada) == 410)
    }

    @Test("Only users with access to a site connect to it, and only its control-plane hosts relay them")
    func authorizesBothEnds() async throws {
        try hub.connections.recordDemand(for: Self.site, by: "ada")
        let worker = try await hub.approvedHost("w1", cluster: "site")
        let otherHost = try await hub.approvedHost("cp2", cluster: "other")
        for other in [worker, otherHost] {
            #expect(try await open("host", as: other).hasPrefix("403 "))
        }
        #expect(try await open("user", as: ada, to: "other").hasPrefix("403 "))
        #expect(try await open("host", as: otherHost, to: "other") == "409 no user has requested a connection to other")
    }

    @Test("Nobody else can send bytes over a connection, and it ends when its user loses access")
    func closesWhenAccessIsLost() async throws {
        try hub.connections.recordDemand(for: Self.site, by: "ada")
        async let relayed = open("host", as: host)
        try await waitForOffer()
        async let user = open("user", as: ada)
        try await until { await send("request", "user", as: ada) == 200 }
        #expect(await send("forged", "user", as: host) == 410)
        users.clusters.withLock { $0 = [] }
        #expect(await send("more", "user", as: ada) == 403)
        #expect(try await relayed == "request")
        #expect(try await user == "")
    }

    @Test("A connection outlasts the token with which its user has opened it")
    func outlastsTokenRenewal() async throws {
        try hub.connections.recordDemand(for: Self.site, by: "ada")
        async let relayed = open("host", as: host)
        try await waitForOffer()
        async let user = open("user", as: ada)
        try await until { await send("request", "user", as: ada) == 200 }
        let renewed = UserInfo(
            name: ada.name, groups: ada.groups, extra: ["authentication.kubernetes.io/credential-id": ["JTI=2"]])
        #expect(await send(", and more", "user", as: renewed) == 200)
        users.clusters.withLock { $0 = [] }
        #expect(await send("too late", "user", as: renewed) == 403)
        #expect(try await relayed == "request, and more")
        #expect(try await user == "")
    }

    @Test(
        "A host that is revoked receives nothing more, and neither does a user who loses access",
        arguments: [true, false])
    func stopsDeliveryWhenAccessIsLost(isHost: Bool) async throws {
        try hub.connections.recordDemand(for: Self.site, by: "ada")
        async let relayed = open("host", as: host)
        try await waitForOffer()
        async let user = open("user", as: ada)
        // The second chunk is accepted once the user has received the first.
        for chunk in ["1", "2"] { #expect(await send(chunk, "host", as: host) == 200) }
        if isHost {
            try await hub.change("cp1") { $0.json["spec", "revoked"] = true }
            #expect(await send("secret", "user", as: ada) == 200)
        } else {
            users.clusters.withLock { $0 = [] }
            _ = await send("secret", "host", as: host)
        }
        #expect(try await relayed == "")
        #expect(try await !user.contains("secret"))
    }

    @Test("A host that has been revoked gets no users")
    func skipsRevokedHost() async throws {
        try hub.connections.recordDemand(for: Self.site, by: "ada")
        async let relayed = open("host", as: host)
        try await waitForOffer()
        try await hub.change("cp1") { $0.json["spec", "revoked"] = true }
        async let user = open("user", as: ada)
        #expect(try await relayed == "")
        await hub.clock.advance(by: .seconds(60), withSleepers: 1)
        #expect(try await user.hasPrefix("504 no connection to the site of site was free within 1m"))
    }

    @Test("A user learns at once that a site is offline")
    func failsFastIfSiteIsOffline() async throws {
        var unreachable = try await hub.host("cp1")
        unreachable.set(Condition(.reachable, .isFalse, reason: "Test"), now: hub.clock.now)
        _ = try await hub.client.updateStatus(unreachable, by: "test")
        let message = "503 the site of site is offline: cp1 has been unreachable since \(hub.clock.now)"
        #expect(try await open("user", as: ada) == message)
    }

    @Test("Hosts keep idle connections open for ten minutes after the last request")
    func closesIdleConnections() async throws {
        try hub.connections.recordDemand(for: Self.site, by: "ada")
        async let relayed = open("host", as: host)
        try await waitForOffer()
        hub.clock.pass(.seconds(599))
        #expect(await heartbeat() != nil)
        hub.clock.pass(.seconds(1))
        #expect(await heartbeat() == nil)
        #expect(try await relayed == "")
    }

    @Test("One user cannot use all connections to a site")
    func sharesConnectionsFairly() throws {
        let connections = hub.connections
        func offer(_ id: String) -> SiteConnections.End? {
            connections.offer(to: Self.site, by: SiteConnections.Caller(user: host, id: id))
        }
        func acquire(_ name: String) -> SiteConnections.End? {
            let user = UserInfo(name: name, groups: [UserInfo.authenticatedGroup])
            return connections.acquire(to: Self.site, by: SiteConnections.Caller(user: user, id: name))
        }
        try connections.recordDemand(for: Self.site, by: "ada")
        let offers = ["1", "2", "3", "4"].map(offer)
        var acquired = [acquire("ada"), acquire("ada"), acquire("ada"), acquire("bob")]
        #expect(acquired.map { $0 != nil } == [true, true, false, true])
        // Once one of them has ended, and its host has offered another, the user gets that.
        acquired[0] = nil
        let next = offer("5")
        #expect(acquire("ada") != nil)
        withExtendedLifetime((offers, acquired, next)) {}
    }

    @Test("Users connect to a limited number of sites, until some of them have been idle for ten minutes")
    func limitsNumberOfSites() throws {
        func connect(_ number: Int, _ user: String) throws {
            try hub.connections.recordDemand(
                for: EdgeCluster.key(namespace: "default", name: "site-\(number)"), by: user)
        }
        let (half, all) = (SiteConnections.userSiteLimit, SiteConnections.siteLimit)
        for number in 0..<half { try connect(number, "ada") }
        try connect(0, "ada")
        #expect(throws: StatusError.self) { try connect(half, "ada") }
        for number in half..<all { try connect(number, "bob") }
        #expect(throws: StatusError.self) { try connect(all, "eve") }
        hub.clock.pass(.seconds(600))
        try connect(all, "ada")
    }

    @Test("A pipe holds one chunk, which arrives even if the client has closed the pipe")
    func pipeBuffersOneChunk() async {
        let pipe = BytePipe()
        #expect(await pipe.send([1]))
        async let second = pipe.send([2])
        #expect(await pipe.next() == [1])
        #expect(await second)
        pipe.close()
        #expect(await pipe.next() == [2])
        #expect(await pipe.next() == nil)
        #expect(await !pipe.send([3]))
    }
}

/// Lets ada read the clusters in a set.
private final class Users: Authorizer {
    let clusters = Mutex<Set<String>>(["site"])

    func allows(_ attributes: RequestAttributes) async -> Bool {
        attributes.user.name == "ada" && attributes.verb == "view" && attributes.subresource == "kubeconfig"
            && clusters.withLock { $0.contains(attributes.name) }
    }

    func maySee(_ object: Unstructured, user: UserInfo) async -> Bool { false }
}

/// The client of a stream.
private final class Client: LineWriter, Sendable {
    private let received = Mutex<[UInt8]>([])
    private let state = Mutex<(isDisconnected: Bool, body: (@Sendable () -> Void)?)>((false, nil))

    var text: String { received.withLock { String(decoding: $0, as: UTF8.self) } }

    func write(_ lines: [[UInt8]]) async throws { received.withLock { $0 += lines.joined() } }

    func whenDisconnected(_ body: @escaping @Sendable () -> Void) {
        let isDisconnected = state.withLock { state in
            state.body = body
            return state.isDisconnected
        }
        if isDisconnected { body() }
    }

    func disconnect() {
        let body = state.withLock { state in
            state.isDisconnected = true
            return state.body
        }
        body?()
    }
}
