import APIServer
import CorbelAPI
import ResourceClient
import Testing

@testable import Hub

@Suite("Approval within an EdgeCluster")
struct ClusterApprovalAdmissionTests {
    /// Lets everyone write clusters, and only ada approve updates.
    private struct FakeAuthorizer: Authorizer {
        func allows(_ attributes: RequestAttributes) async -> Bool {
            guard attributes.resource == ClusterUpdate.definition.groupResource else { return true }
            return attributes.user.name == "ada" && attributes.verb == "patch" && attributes.namespace == "berlin"
        }

        func maySee(_ object: Unstructured, user: UserInfo) async -> Bool { true }
    }

    @Test("An approval requires permission on updates; other changes, and withdrawing an approval, do not")
    func approvalRequiresPermission() async throws {
        let server = APIServer.inMemory(
            authorizer: FakeAuthorizer(), plugins: [ClusterApprovalAdmission(authorizer: FakeAuthorizer())])
        let ada = server.client(as: UserInfo(name: "ada", groups: []))
        let grace = server.client(as: UserInfo(name: "grace", groups: []))
        _ = try await ada.create(Namespace(name: "berlin"), by: "test")
        var cluster = EdgeCluster.sample(in: "berlin")
        cluster = try await grace.create(cluster, by: "test")
        for field in ["approvedRevision", "approvedDowntime"] {
            cluster.json["spec", "update", field] = .string("sha256:" + String(repeating: "0", count: 64))
            let error = await #expect(throws: StatusError.self) { _ = try await grace.update(cluster, by: "test") }
            #expect(error?.reason == .forbidden && error?.message.contains("clusterupdates") == true)
            cluster = try await ada.update(cluster, by: "test")
        }
        cluster.spec["revertApproval"] = ["revision": "shop-1-3-c", "by": "linus"]
        let refusal = await #expect(throws: StatusError.self) { _ = try await grace.update(cluster, by: "test") }
        #expect(refusal?.reason == .forbidden)
        cluster = try await ada.update(cluster, by: "test")
        #expect(cluster.revertApproval?.approver == "ada")
        cluster.json["spec", "paused"] = true
        cluster = try await grace.update(cluster, by: "test")
        cluster.json["spec", "update"] = nil
        cluster = try await grace.update(cluster, by: "test")
        cluster.json["spec", "update"] = ["approvedRevision": "shop-1-2-b"]
        let error = await #expect(throws: StatusError.self) { _ = try await ada.update(cluster, by: "test") }
        #expect(error?.message.contains("a digest from `corbel plan -o json`") == true)
    }
}
