import Components
import CorbelAPI
import Effects
import HubSync
import KubeClient
import ResourceClient
import TestSupport
import Testing

@testable import HubConnection

@Suite("A host's cache of the hub", .timeLimit(.minutes(1)))
struct CachingHubClientTests {
    private let key = Secret.key(namespace: "default", name: "password")
    private let session = Observed(SessionState())

    init() { session.push(TestHost.greeting()) }

    /// Returns a client of a hub that has the Secret at version 1 and no HostMachines, and accepts every update.
    ///
    /// - Parameter messages: What the hub pushes during each request.
    private func connect(pushing messages: [HubMessage] = []) -> (CachingHubClient, ScriptedHTTPClient) {
        let http = ScriptedHTTPClient { [session] request in
            session.push(messages)
            if request.method == "PUT" { return HTTPResponse(status: 200, body: request.body) }
            if request.url.contains("/hostmachines") {
                return HTTPResponse(["metadata": ["resourceVersion": "1"], "items": []])
            }
            guard request.url.contains("/password") else { throw StatusError(.notFound, "not found") }
            var secret = Secret(namespace: "default", name: "password")
            secret.resourceVersion = "1"
            return HTTPResponse(secret.json)
        }
        let hub = KubeClient(server: "https://hub", httpClient: http, registry: .hub)
        return (CachingHubClient(hub: hub, session: session, time: ManualClock()), http)
    }

    @Test("An object, its absence and a list are read again only after a change to them")
    func readsOnlyChanges() async throws {
        let (client, http) = connect()
        let missing = Secret.key(namespace: "default", name: "missing")
        let machine = HostMachine.key(namespace: "default", name: "m")
        let steps: [(HubMessage, requests: Int)] = [
            (.resync, 3), (.changed(key, resourceVersion: "1"), 0), (.changed(key, resourceVersion: "2"), 1),
            (.changed(key, resourceVersion: nil), 1), (.changed(missing, resourceVersion: "3"), 1),
            (.changed(machine, resourceVersion: "4"), 1), (.resync, 3),
        ]
        for (message, requests) in steps {
            let before = http.calls.count
            session.push([message])
            for _ in 0..<2 {
                _ = try await client.get(key)
                _ = try await client.find(missing)
                _ = try await client.list(HostMachine.self, namespace: "default")
            }
            #expect(http.calls.count - before == requests, "\(message)")
        }
    }

    @Test("A response that a change has overtaken is not used again")
    func rereadsAfterConcurrentChange() async throws {
        let (client, http) = connect(pushing: [.changed(key, resourceVersion: "2")])
        for _ in 0..<2 { _ = try await client.get(key) }
        #expect(http.calls.count == 2)
    }

    @Test("Nothing is current once the session has ended")
    func rereadsWithoutSession() async throws {
        let (client, http) = connect()
        _ = try await client.get(key)
        session.change { $0.end(with: nil) }
        for _ in 0..<2 { _ = try await client.get(key) }
        #expect(http.calls.count == 3)
    }

    @Test(
        "After a new session, only what the hub has not confirmed is read again",
        arguments: [([], 0), ([0], 1), (nil, 2)] as [([Int]?, Int)])
    func resumes(outdated: [Int]?, requests: Int) async throws {
        let (client, http) = connect()
        func read() async throws {
            _ = try await client.get(key)
            _ = try await client.list(HostMachine.self, namespace: "default")
        }
        try await read()
        session.change { $0.end(with: nil) }
        let offered = session.change { $0.cache.offerVersions() }.map(\.description)
        #expect(offered.sorted() == ["HostMachine//", "Secret/password/1"])
        session.push([.hello(heartbeatInterval: .seconds(50), reconnectWindow: .seconds(1), outdated: outdated)])
        try await read()
        #expect(http.calls.count == 2 + requests)
    }

    @Test("A kind whose changes the hub does not report is not cached")
    func rereadsOtherKinds() async throws {
        let (client, http) = connect()
        for _ in 0..<2 { _ = try await client.find(EtcdSnapshot.key(namespace: "default", name: "s")) }
        #expect(http.calls.count == 2)
    }

    @Test("The result of a write is cached, and Secrets are read again once the cluster has changed")
    func rereadsSecretsOfNewRevision() async throws {
        let (client, http) = connect()
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        for (revision, expected) in [("shop-1", 1), ("shop-1", 1), ("shop-2", 2)] {
            cluster.latestRevision = revision
            _ = try await client.updateStatus(cluster, by: "test")
            let stored = EdgeCluster(try await client.get(cluster.key))
            _ = try await client.get(key)
            let reads = http.calls.count { $0.method == "GET" }
            #expect(stored.latestRevision == revision && reads == expected)
        }
    }
}
