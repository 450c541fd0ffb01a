import APIMachinery
import APIServer
import CorbelAPI
import EffectsLinux
import ResourceClient
import ResourceStore
import Testing

@testable import Hub

@Suite("Approval of updates")
struct ApprovalAdmissionTests {
    private let hub: any ResourceClient
    private let ada: any ResourceClient
    private let key = ClusterUpdate.key(namespace: "default", name: "shop-1-2-b")

    init() async throws {
        let server = APIServer.inMemory(plugins: [ApprovalAdmission()])
        hub = server.client(as: HubServer.systemUser)
        ada = server.client(as: UserInfo(name: "ada", groups: [UserInfo.mastersGroup]))
        _ = try await hub.create(Namespace(name: "default"), by: "test")
        _ = try await hub.create(Self.update(key.name), by: "test")
    }

    private static func update(_ name: String) -> ClusterUpdate {
        var update = ClusterUpdate(namespace: "default", name: name)
        update.clusterName = "shop"
        (update.fromRevision, update.toRevision) = ("shop-1-1-a", name)
        return update
    }

    /// Patches the approval of the update, and returns the stored one.
    private func approve(_ approval: JSONValue, as client: any ResourceClient) async throws -> JSONValue? {
        let patch: JSONValue = ["spec": ["approval": approval]]
        let options = WriteOptions(fieldManager: "test")
        return try await client.patch(key, .merge, patch, subresource: nil, options).spec["approval"]
    }

    @Test("A hub that rehearses accepts an approval only with a forecast, or if the user skips that")
    func awaitsRehearsal() async throws {
        let server = APIServer.inMemory(plugins: [ApprovalAdmission(rehearses: true)])
        let (hub, ada) = (
            server.client(as: HubServer.systemUser),
            server.client(as: UserInfo(name: "ada", groups: [UserInfo.mastersGroup]))
        )
        _ = try await hub.create(Namespace(name: "default"), by: "test")
        _ = try await hub.create(Self.update(key.name), by: "test")
        var approval: JSONValue = ["approved": true, "revision": .string(key.name)]
        let error = await #expect(throws: StatusError.self) { _ = try await approve(approval, as: ada) }
        #expect(error?.causes.map(\.field) == ["spec.approval.skipRehearsal"])
        approval["skipRehearsal"] = true
        #expect(try await approve(approval, as: ada)?["by"] == "ada")
    }

    @Test(
        "An approval without the right revision is refused, and the error names it",
        arguments: [["approved": true], ["approved": true, "revision": "shop-1-1-a"]] as [JSONValue])
    func rejectsWrongRevision(approval: JSONValue) async throws {
        let error = await #expect(throws: StatusError.self) { _ = try await approve(approval, as: ada) }
        #expect(error?.causes.map(\.field) == ["spec.approval.revision"])
        #expect(error?.message.contains("must be shop-1-2-b") == true, "\(error?.message ?? "")")
        #expect(ClusterUpdate(try await hub.get(key)).json["spec", "approval"] == nil)
    }

    @Test("The approval of a repair must accept downtime, whatever the plan says")
    func repairRequiresDowntime() async throws {
        let approval: JSONValue = ["approved": true, "revision": .string(key.name), "repair": true]
        let error = await #expect(throws: StatusError.self) { _ = try await approve(approval, as: ada) }
        #expect(error?.causes.map(\.field) == ["spec.approval.downtime"])
    }

    @Test("An approval of an update that causes downtime must accept the downtime")
    func requiresDowntimeApproval() async throws {
        let plan: JSONValue = ["spec": ["plan": ["downtime": "the only host restarts"]]]
        _ = try await hub.patch(key, .merge, plan, subresource: nil, WriteOptions(fieldManager: "test"))
        var approval: JSONValue = ["approved": true, "revision": .string(key.name)]
        let error = await #expect(throws: StatusError.self) { _ = try await approve(approval, as: ada) }
        #expect(error?.causes.map(\.field) == ["spec.approval.downtime"])
        #expect(error?.message.contains("the only host restarts") == true, "\(error?.message ?? "")")
        var unplanned: JSONValue = ["spec": ["approval": approval]]
        unplanned["spec", "plan"] = ["downtime": .null]
        let planError = await #expect(throws: StatusError.self) {
            _ = try await ada.patch(key, .merge, unplanned, subresource: nil, WriteOptions(fieldManager: "test"))
        }
        #expect(planError?.causes.map(\.field) == ["spec.plan"])
        approval["downtime"] = true
        #expect(try await approve(approval, as: ada)?["by"] == "ada")
    }

    @Test(
        "An approval cannot be withdrawn before the update has finished, since its site may have started",
        arguments: [["approved": false], ["approved": .null], .null] as [JSONValue])
    func rejectsWithdrawal(patch: JSONValue) async throws {
        _ = try await approve(["approved": true, "revision": .string(key.name)], as: ada)
        let error = await #expect(throws: StatusError.self) { _ = try await approve(patch, as: ada) }
        #expect(error?.causes.map(\.field) == ["spec.approval.approved"])
        #expect(error?.message.contains("`corbel rollout pause shop-1-2-b -n default`") == true)
        var update = ClusterUpdate(try await hub.get(key))
        update.phase = .aborted
        _ = try await hub.updateStatus(update, by: "test")
        #expect(try await approve(patch, as: ada)?["approved"] != true)
    }

    @Test("The server records who approved and when, whatever users write")
    func recordsApproverAndTime() async throws {
        let given: JSONValue = [
            "approved": true, "revision": .string(key.name), "by": "grace", "time": "2020-01-01T00:00:00Z",
        ]
        let approved = try await approve(given, as: ada)
        #expect(approved?["by"] == "ada" && approved?["time"]?.stringValue?.hasPrefix("2020") == false)
        #expect(try await approve(["by": "grace", "time": .null], as: ada) == approved)
        #expect(try await approve(["by": "a pipeline"], as: hub)?["by"] == "a pipeline")
    }

    @Test("Only the hub can create updates, since an approved one without a plan would bypass the downtime check")
    func onlyHubCreatesUpdates() async throws {
        var update = Self.update("shop-1-3-c")
        update.json["spec", "approval"] = ["approved": true, "revision": "shop-1-3-c", "by": "a pipeline"]
        let error = await #expect(throws: StatusError.self) { _ = try await ada.create(update, by: "test") }
        #expect(error?.reason == .forbidden && error?.message.contains("approvedRevision") == true)
        _ = try await hub.create(update, by: "test")
    }
}
