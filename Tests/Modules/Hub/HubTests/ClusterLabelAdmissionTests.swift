import APIMachinery
import APIServer
import CorbelAPI
import ResourceClient
import Testing

@testable import Hub

@Suite("Labels of updates and revisions")
struct ClusterLabelAdmissionTests {
    @Test("An update has the label of its cluster, whatever a client writes")
    func setsClusterLabel() async throws {
        let client = APIServer.inMemory(plugins: [ClusterLabelAdmission()]).client(as: HubServer.systemUser)
        _ = try await client.create(Namespace(name: "default"), by: "test")
        var update = ClusterUpdate(namespace: "default", name: "shop-1-2-b")
        update.clusterName = "shop"
        (update.fromRevision, update.toRevision) = ("shop-1-1-a", update.name)
        #expect(try await client.create(update, by: "test").labels == [WellKnown.clusterName: "shop"])
        let patch: JSONValue = ["metadata": ["labels": [WellKnown.clusterName: .null, "tier": "one"]]]
        let changed = try await client.patch(
            update.key, .merge, patch, subresource: nil, WriteOptions(fieldManager: "test"))
        #expect(changed.labels == [WellKnown.clusterName: "shop", "tier": "one"])
    }
}
