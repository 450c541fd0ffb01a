import CorbelAPI
import Effects
import HostStorage
import HubConnection
import Synchronization
import TestSupport
import Testing

@testable import HostAgent

@Suite("Users' connections to a site, on its hosts", .timeLimit(.minutes(1)))
struct UserConnectionsTests {
    private static let controlPlane = TestHost.registeredFiles.merging([TestHost.adminKubeconfigPath: "{}"]) { $1 }

    /// Offers a host one connection, to which the hub responds with `status` and `hello`.
    private func serve(_ files: [String: String], status: Int = 200) async throws -> TestHost {
        let host = try TestHost(files: files) { request in
            guard request.url.contains("/connections/") else { return HTTPResponse(["state": "Approved"]) }
            return HTTPResponse(status: status, body: Array("hello".utf8))
        }
        let hub = host.hub
        _ = try await hub.register()
        let record = StateStore(directory: "/var/lib/corbel", files: host.files)
        let connections = UserConnections(
            host: EdgeHost.key(namespace: "default", name: TestHost.name),
            record: record, effects: host.effects, hub: hub, access: host.site,
            neighbours: NeighbourServices(
                address: "", record: record, effects: host.effects, hub: hub, logger: host.logger),
            logger: host.logger)
        await connections.serve(cluster: "shop", id: "abc")
        return host
    }

    @Test("A control-plane host forwards a connection to its site's API servers only")
    func forwardsOnlyToBalancer() async throws {
        let host = try await serve(Self.controlPlane)
        let forwarded = host.balancer.forwarded.withLock { $0 }
        #expect(forwarded.count == 1)
        #expect(forwarded.allSatisfy { "\($0.server)" == "127.0.0.1:6444" && $0.bytes == Array("hello".utf8) })
        let call = try #require(host.httpClient.calls.last)
        #expect(call.method == "GET")
        #expect(call.url == "https://hub.example:7443/connections/v1alpha1/clusters/default/shop?id=abc")
    }

    @Test("A host forwards nothing if another was faster, and claims nothing if it has no API server")
    func leavesConnectionToOthers() async throws {
        let slower = try await serve(Self.controlPlane, status: 409)
        let forwarded = slower.balancer.forwarded.withLock { $0 }
        #expect(forwarded.isEmpty)
        let spare = try await serve(TestHost.registeredFiles)
        #expect(!spare.httpClient.calls.contains { $0.url.contains("/connections/") })
    }
}
