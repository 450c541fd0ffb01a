import APIServer
import CorbelAPI
import Effects
import ResourceClient
import TestSupport
import Synchronization
import Testing

@testable import HostRegistration

/// The cluster `site`, whose control-plane host `cp1` connects the user ada.
@Suite("Connections between users and sites", .timeLimit(.minutes(1)))
struct SiteConnectionTests {
    private static let site = EdgeCluster.key(namespace: "default", name: "site")

    let hub: Hub
    let handler: SiteConnectionHandler
    let host: UserInfo
    private let users = Users()
    let ada = UserInfo(name: "ada", groups: [UserInfo.authenticatedGroup])

    init() async throws {
        hub = try await Hub()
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

    /// Returns once the host holds a connection ready.
    private func waitForOffer() async throws {
        let caller = SiteConnections.Caller(user: host, id: Self.id("host"))
        try await until { hub.connections.route(of: caller) != nil }
    }

    private func heartbeat() async -> JSONValue? { await hub.post("heartbeat", [:], as: host).json["requests"] }

    @Test("A host learns that a user waits, and each of them receives what the other one sends before it ends")
    func relays() async throws {
        #expect(await heartbeat() == nil)
        async let user = open("user", as: ada)
        await hub.clock.waitForSleeper()
        #expect(await heartbeat() == ["connect": ["cluster": "site"]])
        let client = Client()
        async let served = open("host", as: host, client)
        try await waitForOffer()
        hub.clock.pass(.milliseconds(100))
        try await until { await send("question", "user", as: ada) == 200 }
        #expect(await send("ans", "host", as: host) == 200)
        #expect(await send("wer", "host", as: host) == 200)
        client.disconnect()
        #expect(try await served == "question")
        #expect(try await user == "answer")
        #expect(await send("late", "user", as: ada) == 410)
    }

    @Test("Only users with access to a site connect to it, and only its control-plane hosts serve them")
    func access() async throws {
        try hub.connections.want(Self.site, by: "ada")
        let worker = try await hub.approvedHost("w1", cluster: "site")
        let stranger = try await hub.approvedHost("cp2", cluster: "other")
        for other in [worker, stranger] {
            #expect(try await open("host", as: other).hasPrefix("403 "))
        }
        #expect(try await open("user", as: ada, to: "other").hasPrefix("403 "))
        #expect(try await open("host", as: stranger, to: "other") == "409 no user wants a connection to other")
    }

    @Test("Nobody else can send bytes over a connection, and it ends when its user loses access")
    func withdrawnAccess() async throws {
        try hub.connections.want(Self.site, by: "ada")
        async let served = open("host", as: host)
        try await waitForOffer()
        async let user = open("user", as: ada)
        try await until { await send("question", "user", as: ada) == 200 }
        #expect(await send("forged", "user", as: host) == 410)
        users.clusters.withLock { $0 = [] }
        #expect(await send("more", "user", as: ada) == 403)
        #expect(try await served == "question")
        #expect(try await user == "")
    }

    @Test("A connection outlasts the token with which its user has opened it")
    func renewedToken() async throws {
        try hub.connections.want(Self.site, by: "ada")
        async let served = open("host", as: host)
        try await waitForOffer()
        async let user = open("user", as: ada)
        try await until { await send("question", "user", as: ada) == 200 }
        let renewed = UserInfo(
            name: ada.name, groups: ada.groups, extra: ["authentication.kubernetes.io/credential-id": ["JTI=2"]])
        #expect(await send(", and more", "user", as: renewed) == 200)
        users.clusters.withLock { $0 = [] }
        #expect(await send("too late", "user", as: renewed) == 403)
        #expect(try await served == "question, and more")
        #expect(try await user == "")
    }

    @Test(
        "A host that is revoked receives nothing more, and neither does a user who loses access",
        arguments: [true, false])
    func withdrawnReception(isHost: Bool) async throws {
        try hub.connections.want(Self.site, by: "ada")
        async let served = open("host", as: host)
        try await waitForOffer()
        async let user = open("user", as: ada)
        // The second piece is accepted once the user has received the first.
        for piece in ["1", "2"] { #expect(await send(piece, "host", as: host) == 200) }
        if isHost {
            try await hub.change("cp1") { $0.json["spec", "revoked"] = true }
            #expect(await send("secret", "user", as: ada) == 200)
        } else {
            users.clusters.withLock { $0 = [] }
            _ = await send("secret", "host", as: host)
        }
        #expect(try await served == "")
        #expect(try await !user.contains("secret"))
    }

    @Test("A host that has been revoked gets no users")
    func revokedHost() async throws {
        try hub.connections.want(Self.site, by: "ada")
        async let served = open("host", as: host)
        try await waitForOffer()
        try await hub.change("cp1") { $0.json["spec", "revoked"] = true }
        async let user = open("user", as: ada)
        #expect(try await served == "")
        await hub.clock.advance(by: .seconds(60), withSleepers: 1)
        #expect(try await user.hasPrefix("504 no connection to the site of site was free within 60 s"))
    }

    @Test("A user learns at once that a site is offline")
    func offline() async throws {
        var silent = try await hub.host("cp1")
        silent.set(Condition("Reachable", .isFalse, reason: "Test"), now: hub.clock.now)
        _ = try await hub.client.updateStatus(silent, by: "test")
        let message = "503 the site of site is offline: cp1 has not been heard from since \(hub.clock.now)"
        #expect(try await open("user", as: ada) == message)
    }

    @Test("Hosts hold connections ready for ten minutes after a user has wanted one")
    func interest() async throws {
        try hub.connections.want(Self.site, by: "ada")
        async let served = open("host", as: host)
        try await waitForOffer()
        hub.clock.pass(.seconds(599))
        #expect(await heartbeat() != nil)
        hub.clock.pass(.seconds(1))
        #expect(await heartbeat() == nil)
        #expect(try await served == "")
    }

    @Test("One user cannot take up all connections to a site")
    func fairShare() throws {
        let connections = hub.connections
        func offer(_ id: String) -> SiteConnections.End? {
            connections.offer(to: Self.site, by: SiteConnections.Caller(user: host, id: id))
        }
        func take(_ name: String) -> SiteConnections.End? {
            let user = UserInfo(name: name, groups: [UserInfo.authenticatedGroup])
            return connections.take(to: Self.site, by: SiteConnections.Caller(user: user, id: name))
        }
        try connections.want(Self.site, by: "ada")
        let offers = ["1", "2", "3", "4"].map(offer)
        var taken = [take("ada"), take("ada"), take("ada"), take("bob")]
        #expect(taken.map { $0 != nil } == [true, true, false, true])
        // Once one of them has ended, and its host holds another ready, the user gets that.
        taken[0] = nil
        let next = offer("5")
        #expect(take("ada") != nil)
        withExtendedLifetime((offers, taken, next)) {}
    }

    @Test("Users connect to a limited number of sites, until nobody has wanted some of them for ten minutes")
    func siteLimit() throws {
        func want(_ number: Int, _ user: String) throws {
            try hub.connections.want(EdgeCluster.key(namespace: "default", name: "site-\(number)"), by: user)
        }
        let (half, all) = (SiteConnections.userSiteLimit, SiteConnections.siteLimit)
        for number in 0..<half { try want(number, "ada") }
        try want(0, "ada")
        #expect(throws: StatusError.self) { try want(half, "ada") }
        for number in half..<all { try want(number, "bob") }
        #expect(throws: StatusError.self) { try want(all, "eve") }
        hub.clock.pass(.seconds(600))
        try want(all, "ada")
    }

    @Test("A pipe holds one piece, which arrives even if the client has closed the pipe")
    func pipe() async {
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
    private let gone = Mutex<(isGone: Bool, body: (@Sendable () -> Void)?)>((false, nil))

    var text: String { received.withLock { String(decoding: $0, as: UTF8.self) } }

    func write(_ lines: [[UInt8]]) async throws { received.withLock { $0 += lines.joined() } }

    func whenDisconnected(_ body: @escaping @Sendable () -> Void) {
        let isGone = gone.withLock { gone in
            gone.body = body
            return gone.isGone
        }
        if isGone { body() }
    }

    func disconnect() {
        let body = gone.withLock { gone in
            gone.isGone = true
            return gone.body
        }
        body?()
    }
}
