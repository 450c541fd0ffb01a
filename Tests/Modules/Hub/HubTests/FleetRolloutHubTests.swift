import APIMachinery
import APIServer
import CorbelAPI
import ResourceClient
import ResourceStore
import TestSupport
import Testing

@testable import Hub

@Suite("Fleet rollouts at a hub", .timeLimit(.minutes(3)))
struct FleetRolloutHubTests {
    /// Lets only ada approve updates, and nobody read Secrets.
    private struct FakeAuthorizer: Authorizer {
        func allows(_ attributes: RequestAttributes) async -> Bool {
            if attributes.resource == Secret.definition.groupResource { return false }
            return attributes.resource != ClusterUpdate.definition.groupResource || attributes.user.name == "ada"
        }

        func maySee(_ object: Unstructured, user: UserInfo) async -> Bool { true }
    }

    private static let image = "os:2@sha256:" + String(repeating: "2", count: 64)

    private let store = MemoryStore()
    /// Writes without the hub's admission plugins.
    private let client: any ResourceClient

    init() { client = APIServer.inMemory(store: store).client(as: HubServer.systemUser) }

    private var rollout: FleetRollout {
        var rollout = FleetRollout(namespace: "default", name: "spring")
        rollout.spec = ["updates": ["a-1-2-b", "b-1-2-b"], "waves": "1,100%", "soak": "0s"]
        return rollout
    }

    private var quarantine: ImageQuarantine {
        var quarantine = ImageQuarantine(namespace: "default", name: "bad")
        quarantine.spec = ["image": .string(Self.image), "reason": "it does not boot"]
        return quarantine
    }

    @Test("A rollout continues after a restart")
    func survivesRestart() async throws {
        _ = try await client.create(Namespace(name: "default"), by: "test")
        for name in ["a", "b"] { try await addCluster(name) }
        _ = try await client.create(rollout, by: "test")
        try await ScratchDirectory.with { directory in
            try await serve(from: directory, untilApproved: "a")
            let second = try await update(of: "b")
            #expect(!second.isApproved)
            try await report(["phase": "Completed"], on: ClusterUpdate.key(namespace: "default", name: "a-1-2-b"))
            try await report(["currentRevision": "a-1-2-b"], on: EdgeCluster.key(namespace: "default", name: "a"))
            try await serve(from: directory, untilApproved: "b")
        }
    }

    @Test("Only those who may approve updates can have the hub do so, and they are recorded")
    func requiresPermission() async throws {
        let authorizer = FakeAuthorizer()
        let server = APIServer.inMemory(
            authorizer: authorizer,
            plugins: [FleetRolloutAdmission(authorizer: authorizer), ApproverAdmission(authorizer: authorizer)])
        let ada = server.client(as: UserInfo(name: "ada", groups: []))
        let grace = server.client(as: UserInfo(name: "grace", groups: []))
        _ = try await ada.create(Namespace(name: "default"), by: "test")
        var cluster = EdgeCluster.sample()
        cluster.updatePolicy.approval = .automatic
        let options = WriteOptions(fieldManager: "test")
        for object in [Unstructured(rollout), Unstructured(quarantine), Unstructured(cluster)] {
            let error = await #expect(throws: StatusError.self) { _ = try await grace.create(object, options) }
            #expect(error?.reason == .forbidden)
            var forged = try await ada.create(object, options)
            forged.approvedBy = "linus"
            let stored = try await grace.update(forged, subresource: nil, options)
            #expect(stored.approvedBy == "ada")
        }
        var leaking = rollout
        leaking.name = "leak"
        leaking.spec["haltOn"] = ["url": "https://example.com", "query": "up", "secretName": "key"]
        let error = await #expect(throws: StatusError.self) { _ = try await ada.create(leaking, by: "test") }
        #expect(error?.reason == .forbidden)
    }

    private func serve(from directory: String, untilApproved name: String) async throws {
        try await RunningHub.serve(from: directory + "/data", store: store) { _ in
            try await until { try await self.update(of: name).isApproved }
        }
    }

    private func update(of name: String) async throws -> ClusterUpdate {
        ClusterUpdate(try await client.get(ClusterUpdate.key(namespace: "default", name: "\(name)-1-2-b")))
    }

    private func report(_ status: JSONValue, on key: ObjectKey) async throws {
        let options = WriteOptions(fieldManager: "test")
        _ = try await client.patch(key, .merge, ["status": status], subresource: .status, options)
    }

    /// Adds a healthy cluster with an update. Its spec is invalid, so that the hub plans nothing else for it.
    private func addCluster(_ name: String) async throws {
        var cluster = EdgeCluster.sample(name, hosts: [name])
        cluster.updatePolicy.validateTimeout = .zero
        var revision = ClusterRevision(namespace: "default", name: "\(name)-1-2-b")
        revision.spec = [
            "clusterName": .string(name), "epoch": 1, "sequence": 2, "distribution": "kubeadm", "layers": [],
            "kubernetesVersion": "1.33.6", "os": ["pack": "os", "version": "2.0.0", "image": .string(Self.image)],
        ]
        revision.digest = "sha256:" + String(repeating: "b", count: 64)
        var pending = ClusterUpdate(namespace: "default", name: revision.name)
        pending.clusterName = name
        pending.fromRevision = "\(name)-1-1-a"
        pending.toRevision = revision.name
        _ = try await client.create(cluster, by: "test")
        _ = try await client.create(revision, by: "test")
        _ = try await client.create(pending, by: "test")
        let status: JSONValue = [
            "owner": "Site", "health": ["level": "Green"], "latestRevision": .string(revision.name),
            "currentRevision": .string(pending.fromRevision),
        ]
        try await report(status, on: cluster.key)
    }
}
