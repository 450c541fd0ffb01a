import APIServer
import CorbelAPI
import EffectsLinux
import ResourceClient
import ResourceStore
import Testing

@testable import Hub

@Suite("New clusters")
struct NewClusterAdmissionTests {
    @Test("A new cluster is marked as reconciling, and later updates do not mark it again")
    func marksOnlyNewClusters() async throws {
        let server = APIServer.inMemory(plugins: [NewClusterAdmission()])
        let client = server.client(as: HubServer.systemUser)
        _ = try await client.create(Namespace(name: "default"), by: "test")
        var cluster = EdgeCluster.sample()
        cluster = try await client.create(cluster, by: "test")
        #expect(cluster.isTrue(.reconciling))
        cluster.removeCondition(.reconciling)
        cluster = try await client.updateStatus(cluster, by: "test")
        cluster.json["spec", "paused"] = true
        #expect(try await client.update(cluster, by: "test").conditions.isEmpty)
    }
}
