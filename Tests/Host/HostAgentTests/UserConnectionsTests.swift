import CorbelAPI
import Effects
import Synchronization
import TestSupport
import Testing

@testable import HostAgent

@Suite("Users' connections to a site, on its hosts", .timeLimit(.minutes(1)))
struct UserConnectionsTests {
    /// Runs a host until it has nothing to do. Each connection at the hub sends `hello`.
    ///
    /// - Parameters:
    ///   - requests: What comes with the heartbeats.
    ///   - count: How many connections to wait for.
    private func run(
        _ files: [String: String], requests: JSONValue, forwarding count: Int
    ) async throws -> TestHost {
        let host = try TestHost(files: files) { request in
            if request.url.contains("/connections/") { return HTTPResponse(status: 200, body: Array("hello".utf8)) }
            return HTTPResponse(["state": "Approved", "requests": requests])
        }
        let hub = host.hub
        _ = try await hub.register()
        let connections = UserConnections(
            namespace: "default", effects: host.effects, hub: hub, access: host.site, logger: host.logger)
        try await withThrowingDiscardingTaskGroup { group in
            group.addTask { try? await hub.keepAlive() }
            await host.time.waitForSleeper()
            group.addTask { try? await connections.run() }
            #expect(await host.time.waitForSleepers(2))
            try await until { host.balancer.forwarded.withLock { $0.count } >= count }
            group.cancelAll()
        }
        return host
    }

    @Test("While a user wants connections, a control-plane host forwards them to its site's API servers only")
    func forwardsOnlyToBalancer() async throws {
        let files = TestHost.registeredFiles.merging([TestHost.adminKubeconfigPath: "{}"]) { $1 }
        let host = try await run(files, requests: ["connect": ["cluster": "shop"]], forwarding: 16)
        let forwarded = host.balancer.forwarded.withLock { $0 }
        #expect(forwarded.count == 16)
        #expect(forwarded.allSatisfy { "\($0.server)" == "127.0.0.1:6444" && $0.bytes == Array("hello".utf8) })
        let calls = host.httpClient.calls.filter { $0.url.contains("/connections/") }
        let start = "https://hub.example:7443/connections/v1alpha1/clusters/default/shop?id="
        #expect(calls.count == 16 && calls.allSatisfy { $0.method == "GET" && $0.url.hasPrefix(start) })
    }

    @Test("A host opens none if no user wants any, or if it has no API server")
    func opensNoneUnlessRequested() async throws {
        let controlPlane = TestHost.registeredFiles.merging([TestHost.adminKubeconfigPath: "{}"]) { $1 }
        let cases: [([String: String], JSONValue)] = [
            (controlPlane, [:]), (TestHost.registeredFiles, ["connect": ["cluster": "shop"]]),
        ]
        for (files, requests) in cases {
            let host = try await run(files, requests: requests, forwarding: 0)
            #expect(!host.httpClient.calls.contains { $0.url.contains("/connections/") })
        }
    }
}
