import APIServer
import CorbelAPI
import Effects
import HostRegistration
import Registry
import ResourceClient
import ResourceStore
import Synchronization
import TestSupport
import Testing

@testable import Hub
@testable import HubRegistry

@Suite("Bandwidth of OS images")
struct ImageBandwidthTests {
    /// A clock that never advances, and records the requested sleeps.
    private final class FrozenClock: TimeSource {
        let sleeps = Mutex<[Duration]>([])
        let now = ManualClock.start
        let uptime = Duration.seconds(1000)

        func sleep(for duration: Duration) async throws { sleeps.withLock { $0.append(duration) } }
    }

    private static let digest = "sha256:" + String(repeating: "0", count: 64)

    /// Sends the first chunk of an image to each host, and returns the rate limiter's waits.
    private func waits(total: Double?, perSite: Double?, hosts: [String], own: Int? = nil) async throws -> [Duration] {
        let store = MemoryStore()
        let client = APIServer.inMemory(store: store).client(as: HubServer.systemUser)
        _ = try await client.create(Namespace(name: "default"), by: "test")
        for name in ["shop-1", "shop-2"] {
            var cluster = EdgeCluster.sample(name)
            if name == "shop-1" { cluster.downloadRate = own }
            var revision = ClusterRevision(namespace: "default", name: "\(name)-1")
            revision.spec = [
                "clusterName": .string(name), "epoch": 1, "sequence": 1, "distribution": "kubeadm", "layers": [],
                "kubernetesVersion": "1.34.0",
                "os": ["pack": "os", "version": "1.0.0", "image": .string("os@" + Self.digest)],
            ]
            cluster = try await client.create(cluster, by: "test")
            cluster.latestRevision = try await client.create(revision, by: "test").name
            _ = try await client.updateStatus(cluster, by: "test")
        }
        var uids: [String: String] = [:]
        for (name, cluster) in [("till-1", "shop-1"), ("till-2", "shop-1"), ("till-3", "shop-2")] {
            var host = EdgeHost(namespace: "default", name: name)
            host.isApproved = true
            host.consumerCluster = cluster
            uids[name] = try await client.create(host, by: "test").uid
        }
        let time = FrozenClock()
        let image = String(repeating: "a", count: 1 << 20)
        let files = MemoryFiles(["/r/blobs/default/" + Self.digest.dropFirst("sha256:".count): image])
        let registry = HubRegistryHandler(
            registry: Registry(directory: "/r", files: files, time: time, random: CountedRandom()),
            bandwidth: ImageBandwidth(
                total: total, perSite: perSite, objects: ObjectCache(store: store, registry: .hub), time: time),
            client: client,
            authorizer: MastersAuthorizer())
        for host in hosts {
            let user = HostIdentity(namespace: "default", name: host).user(uid: uids[host] ?? "")
            let request = APIRequest(method: "GET", path: "/v2/default/content/blobs/" + Self.digest, user: user)
            guard case .content(let content) = await registry.handle(request) else {
                Issue.record("\(host) gets no image")
                continue
            }
            #expect(try await !content.read(0).isEmpty)
        }
        return time.sleeps.withLock { $0 }
    }

    @Test("The hosts of a site share its limit, and do not hold up other sites")
    func hostsShareSiteLimit() async throws {
        let waits = try await waits(total: nil, perSite: 1, hosts: ["till-1", "till-2", "till-3"])
        try #require(waits.count == 3)
        #expect(waits[0] < waits[1] && waits[0] == waits[2])
    }

    @Test("All sites share the limit of the hub")
    func sitesShareHubLimit() async throws {
        let waits = try await waits(total: 1, perSite: 100, hosts: ["till-1", "till-3"])
        try #require(waits.count == 2)
        #expect(waits[0] < waits[1])
    }

    @Test("A cluster's own limit replaces that of the hub's option")
    func clusterHasOwnLimit() async throws {
        let own = try await waits(total: nil, perSite: 100, hosts: ["till-1", "till-3"], own: 1000)
        #expect(try await own == waits(total: nil, perSite: 1, hosts: ["till-1"]))
    }

    @Test("Without a limit, nothing waits")
    func noLimitMeansNoWait() async throws {
        #expect(try await waits(total: nil, perSite: nil, hosts: ["till-1", "till-2"]).isEmpty)
    }
}
