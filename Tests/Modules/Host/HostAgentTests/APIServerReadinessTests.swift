import CorbelAPI
import Effects
import HubConnection
import Synchronization
import TestSupport
import Testing

@testable import SiteServices

@Suite("The API servers that the balancer uses", .timeLimit(.minutes(1)))
struct APIServerReadinessTests {
    @Test(
        "The ready servers of each round of probes decide which of a, b and c are used, and in which order",
        arguments: [
            ([], "abc"), (["abc"], "abc"), (["bc"], "bca"), (["bc", "bc"], "bca"), (["bc", "bc", "bc"], "bc"),
            (["bc", "bc", "abc", "bc"], "bca"), (["bc", "bc", "bc", "ac"], "acb"), (["bc", "bc", "bc", ""], "abc"),
            (["", "", "", "c"], "cab"), (["c", "c", "c", "", "b"], "bc"),
        ] as [([String], String)])
    func selectsBackends(rounds: [String], expected: String) {
        let servers = ["a", "b", "c"].map { SocketEndpoint(host: $0, port: 6443) }
        var readiness = APIServerReadiness()
        for ready in rounds {
            readiness.record(Dictionary(uniqueKeysWithValues: servers.map { ($0, ready.contains($0.host)) }))
        }
        let used = readiness.backends(among: servers).map(\.host).joined()
        #expect(used == expected)
    }

    @Test("A host leaves its own API server within three probes, and returns after one")
    func avoidsUnreadyLocalServer() async throws {
        let status = Mutex(500)
        let address = SiteAddress(endpoints: ["192.0.2.12:6443"], caBundle: "pem")
        let files = [TestHost.adminKubeconfigPath: "", "/var/lib/corbel/site.json": address.json.encodedText]
        let host = try TestHost(files: files) { request in
            HTTPResponse(status: request.url == "https://192.0.2.11:6443/readyz" ? status.withLock { $0 } : 200)
        }
        let prober = APIServerProber(access: host.site, time: host.time)
        func backends() async -> [String] { await prober.access.directory.backends().map(\.host) }
        await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await host.run([prober]) }
            await host.time.waitForSleeper()
            #expect(await backends() == ["192.0.2.12", "192.0.2.11"])
            for _ in 0..<2 { await host.time.advance(by: .seconds(1)) }
            #expect(await backends() == ["192.0.2.12"])
            status.withLock { $0 = 200 }
            await host.time.advance(by: .seconds(1))
            #expect(await backends() == ["192.0.2.11", "192.0.2.12"])
            group.cancelAll()
        }
    }

    @Test("A host learns of an API server that has joined within five seconds")
    func discoversNewAPIServer() async throws {
        let endpoints = Mutex(["192.0.2.12:6443"])
        var files = TestHost.registeredFiles
        files["/etc/kubernetes/pki/ca.crt"] = "pem"
        files[TestHost.adminKubeconfigPath] = TestHost.kubeconfig
        let host = try TestHost(files: files) { _ in
            var cluster = EdgeCluster(namespace: "default", name: "edge")
            cluster.site = SiteAddress(endpoints: endpoints.withLock { $0 }, caBundle: "pem")
            return HTTPResponse(["metadata": ["resourceVersion": "1"], "items": [cluster.json]])
        }
        let access = host.site
        let finder = SiteFinder(
            registration: try await access.hub.register(), hub: access.hub, directory: access.directory,
            access: access, logger: host.logger)
        await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await host.run([finder]) }
            await host.time.waitForSleeper()
            endpoints.withLock { $0.append("192.0.2.13:6443") }
            await host.time.advance(by: .seconds(5))
            #expect(await access.directory.otherServers().count == 2)
            group.cancelAll()
        }
    }
}
