import APIMachinery
import APIServer
import ClusterControllers
import CorbelAPI
import ResourceClient
import ResourceStore
import TestSupport
import Testing

@testable import SiteServices

@Suite struct LeadershipTermTests {
    @Test(
        "A leader's term is not older than any that a host has seen",
        arguments: [(0, 3), (3, 3), (7, 8), (Int(Int32.max), 3)])
    func catchesUp(seen: Int, term: Int) async throws {
        let site = APIServer(
            .init(registry: .hub, authorizer: MastersAuthorizer(), version: "1"), store: MemoryStore(),
            clock: ManualClock(), random: CountedRandom()
        ).client(
            as: UserInfo(name: "admin", groups: ["system:masters"]))
        _ = try await site.create(Namespace(name: "edge"), by: "test")
        var host = HostMachine(namespace: "edge", name: "shop-b")
        host.hostName = "b"
        host.clusterName = "shop"
        host.role = .worker
        _ = try await site.create(host, by: "test")
        _ = try await site.patch(
            host.key, .merge, ["status": ["leaseTransitions": JSONValue(seen)]], subresource: .status,
            WriteOptions(fieldManager: "test"))
        var lease = Lease(namespace: "edge", name: "leader")
        lease.holder = "a"
        lease.transitions = 3
        _ = try await site.create(lease, by: "test")

        if term > 3 {
            await #expect(throws: StatusError.self) { try await site.term(of: "deposed", holding: lease.key, after: 2) }
        }
        #expect(try await site.term(of: "a", holding: lease.key, after: 3).transitions == term)
        #expect(Lease(try await site.get(lease.key)).transitions == term)
    }
}
