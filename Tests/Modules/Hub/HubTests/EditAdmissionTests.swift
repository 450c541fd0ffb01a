import APIServer
import CorbelAPI
import ResourceClient
import ResourceStore
import Testing

@testable import Hub

@Suite("Edits of Cluster API objects at the hub")
struct EditAdmissionTests {
    @Test("Only the hub changes the version of a cluster's control plane", arguments: ["shop", "unknown"])
    func refusesUsers(cluster name: String) async throws {
        let store = MemoryStore()
        let admission = EditAdmission(client: APIServer.inMemory(store: store).client(as: HubServer.systemUser))
        let server = APIServer.inMemory(plugins: [admission], store: store)
        let hub = server.client(as: HubServer.systemUser)
        _ = try await hub.create(Namespace(name: "default"), by: "test")
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.spec = [
            "profiles": [["name": "p", "version": "1.0.0"]],
            "pools": [["name": "cp", "role": "control-plane", "hosts": ["a"]]],
        ]
        _ = try await hub.create(cluster, by: "test")
        var controlPlane = EdgeControlPlane(namespace: "default", name: "\(name)-control-plane")
        controlPlane.labels = [WellKnown.clusterName: name]
        controlPlane.spec = ["replicas": 1, "version": "v1.34.0"]
        controlPlane = try await hub.create(controlPlane, by: "test")

        controlPlane.version = "v1.35.0"
        // Removing the label does not get around the rules.
        controlPlane.labels = [:]
        let user = server.client(as: UserInfo(name: "ada", groups: [UserInfo.mastersGroup]))
        do {
            _ = try await user.update(controlPlane, by: "test")
            #expect(name == "unknown")
        } catch let error as StatusError {
            #expect(name == "shop" && error.message.contains("the EdgeCluster default/shop"), "\(error)")
            _ = try await hub.update(controlPlane, by: "test")
        }
    }
}
