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
    private let site: ConnectedSite
    private let handler: SiteConnectionHandler
    private let users = Users()
    private let ada = UserInfo(name: "ada", groups: [UserInfo.authenticatedGroup])
    private let userID = "0123456789abcdef"

    private var host: UserInfo { site.host }

    init() async throws {
        site = try await ConnectedSite()
        handler = SiteConnectionHandler(site.messenger, authorizer: UnionAuthorizer([site.hub.authorizer, users]))
    }

    private func call(
        _ method: String, _ path: String, _ id: String, as user: UserInfo, body: String = ""
    ) async -> APIResponse {
        let request = APIRequest(
            method: method, path: SiteConnectionHandler.pathPrefix + path, query: [("id", id)],
            body: Array(body.utf8), user: user)
        return await handler.handle(request)
    }

    /// Opens one end of a connection, and returns everything that it receives, or the error that refuses it.
    private func open(
        _ id: String, as user: UserInfo, to cluster: String = "site", _ client: StreamClient = StreamClient()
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

    @Test("The first host gets the connection, and each end receives what the other one sends before it ends")
    func relaysBothDirections() async throws {
        async let user = open(userID, as: ada)
        let (id, client) = (try await site.nextOffer(), StreamClient())
        async let relayed = open(id, as: host, client)
        try await until { await send("res", id, as: host) == 200 }
        #expect(try await open(id, as: site.secondHost).hasPrefix("409 "))
        #expect(try await open(userID, as: ada).hasPrefix("409 "))
        #expect(await send("request", userID, as: ada) == 200)
        #expect(await send("ponse", id, as: host) == 200)
        client.disconnect()
        #expect(try await relayed == "request")
        #expect(try await user == "response")
        #expect(await send("late", userID, as: ada) == 410)
    }

    @Test("Only users with access to a site connect to it, and only its control-plane hosts relay them, in time")
    func authorizesBothEnds() async throws {
        #expect(try await open(userID, as: ada, to: "other").hasPrefix("403 "))
        async let user = open(userID, as: ada)
        let id = try await site.nextOffer()
        try await site.hub.change("cp2") { $0.json["spec", "revoked"] = true }
        for other in [site.worker, site.foreignHost, site.secondHost] {
            #expect(try await open(id, as: other).hasPrefix("403 "))
        }
        #expect(try await open(id, as: site.foreignHost, to: "other").hasPrefix("409 "))
        await site.hub.clock.advance(by: SiteConnectionHandler.connectTimeout, withSleepers: 1)
        #expect(try await user.hasPrefix("504 no host of site has taken the connection within 10s"))
        #expect(try await open(id, as: host).hasPrefix("409 "))
    }

    @Test("Nobody else can send over a connection. It outlasts its user's token, but not its user's access")
    func closesWhenAccessIsLost() async throws {
        async let user = open(userID, as: ada)
        let id = try await site.nextOffer()
        async let relayed = open(id, as: host)
        #expect(await send("request", userID, as: ada) == 200)
        let renewed = UserInfo(
            name: ada.name, groups: ada.groups, extra: ["authentication.kubernetes.io/credential-id": ["JTI=2"]])
        #expect(await send(", and more", userID, as: renewed) == 200)
        #expect(await send("forged", userID, as: host) == 410)
        #expect(await send("forged", id, as: site.secondHost) == 410)
        users.clusters.withLock { $0 = [] }
        #expect(await send("too late", userID, as: renewed) == 403)
        #expect(try await relayed == "request, and more")
        #expect(try await user == "")
    }

    @Test(
        "A host that is revoked receives nothing more, and neither does a user who loses access",
        arguments: [true, false])
    func stopsDeliveryWhenAccessIsLost(isHost: Bool) async throws {
        async let user = open(userID, as: ada)
        let id = try await site.nextOffer()
        async let relayed = open(id, as: host)
        try await until { await send("1", id, as: host) == 200 }
        if isHost {
            try await site.hub.change("cp1") { $0.json["spec", "revoked"] = true }
            #expect(await send("secret", userID, as: ada) == 200)
        } else {
            users.clusters.withLock { $0 = [] }
            _ = await send("secret", id, as: host)
        }
        #expect(try await relayed == "")
        #expect(try await !user.contains("secret"))
    }

    @Test("A user learns at once that a site is offline")
    func failsFastIfSiteIsOffline() async throws {
        site.session.end()
        #expect(try await open(userID, as: ada).hasPrefix("503 no control-plane host of site is connected"))
    }

    @Test("The connections to a site are limited, and one user gets at most half")
    func sharesConnectionsFairly() {
        let connections = SiteConnections()
        func connect(_ name: String, _ number: Int) -> SiteConnections.End? {
            let user = SiteConnections.Caller(name: name, id: "\(name)-\(number)")
            return try? connections.open(.init(id: user.id, target: ConnectedSite.key, user: user))
        }
        var ends = ["ada", "bob", "eve"].map { name in (0..<20).compactMap { connect(name, $0) } }
        #expect(ends.map(\.count) == [16, 16, 0])
        ends[0] = []
        #expect(connect("eve", 0) != nil)
        withExtendedLifetime(ends) {}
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

    @Test("Senders cannot pile up at a pipe that nobody reads")
    func pipeRefusesConcurrentSenders() async {
        let pipe = BytePipe()
        #expect(await pipe.send([1]))
        async let second = pipe.send([2])
        async let third = pipe.send([3])
        let results = await [second, third]
        #expect(results == [false, false])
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
final class StreamClient: LineWriter, Sendable {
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
