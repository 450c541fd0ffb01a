import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

/// Updates that the spec of an EdgeCluster approves in advance.
@Suite struct SpecApprovalTests {
    /// Returns the digest of the revision that a variable leads to, as a plan shows it beforehand.
    private func digest(of value: String, for variable: String, in world: TestWorld) throws -> JSONValue {
        var planned = world
        planned.setVariable(variable, value)
        planned.run(rounds: 2)
        let revisions = planned.hub.snapshot.list(ClusterRevision.self)
        return .string(try #require(revisions.first { $0.name == planned.edgeCluster.latestRevision }).digest)
    }

    @Test(
        "An update to the approved digest starts by itself, and any other awaits approval", arguments: ["two", "three"])
    func approvesNamedDigest(value: String) throws {
        var world = TestWorld.running()
        let seen = try digest(of: "two", for: "web", in: world)
        world.edit {
            $0.json["spec", "update"] = ["approvedRevision": seen]
            $0.json["spec", "variables", "web"] = .string(value)
        }
        world.run(rounds: 30)
        let update = try #require(world.hub.snapshot.list(ClusterUpdate.self).last)
        #expect(update.phase == (value == "two" ? .completed : .pendingApproval))
        let author = update.spec["approval", "by"]?.stringValue
        #expect(author == (value == "two" ? "spec.update.approvedRevision of the EdgeCluster" : nil))
        #expect(world.pendingWrites(of: world.hub) == [])
    }

    @Test("A digest approves only one update until another digest has replaced it", arguments: [false, true])
    func approvesOnlyOnce(isReplaced: Bool) throws {
        var world = TestWorld.running()
        let seen = try digest(of: "two", for: "web", in: world)
        world.edit {
            $0.json["spec", "update"] = ["approvedRevision": seen]
            $0.json["spec", "variables", "web"] = "two"
        }
        world.run(rounds: 30)
        #expect(world.update?.phase == .completed)
        world.approveUpdate(of: "web", to: "three")
        world.run(rounds: 30)
        #expect(world.update?.phase == .completed)
        let unseen = "sha256:" + String(repeating: "0", count: 64)
        let other: JSONValue? = isReplaced ? ["approvedRevision": .string(unseen)] : nil
        world.edit { $0.json["spec", "update"] = other }
        world.step()
        world.edit {
            $0.json["spec", "update"] = ["approvedRevision": seen]
            $0.json["spec", "variables", "web"] = "two"
        }
        world.run(rounds: 30)
        #expect(world.hub.snapshot.list(ClusterUpdate.self).count == 3)
        #expect(world.update?.phase == (isReplaced ? .completed : .pendingApproval))
        #expect(world.pendingWrites(of: world.hub) == [])
    }

    @Test("A digest counts as used only once its update is stored with the approval, which may be rejected")
    func usesDigestOnceStored() throws {
        var world = TestWorld.running()
        let seen = try digest(of: "two", for: "web", in: world)
        world.linkIsUp = false
        world.edit {
            $0.json["spec", "update"] = ["approvedRevision": seen]
            $0.json["spec", "variables", "web"] = "two"
        }
        world.run(rounds: 3)
        var update = try #require(world.hub.snapshot.list(ClusterUpdate.self).last)
        #expect(update.isApproved)
        update.json["spec", "approval"] = nil
        world.hub.put(update)
        var cluster = world.edgeCluster
        cluster.json["status", "usedApprovals"] = nil
        world.hub.put(cluster)
        let writes = world.pendingWrites(of: world.hub)
        #expect(writes.contains { $0.contains("spec.update.approvedRevision of the EdgeCluster") })
        #expect(!writes.contains { $0.contains("usedApprovals") })
    }

    @Test("Reverting a spec before its site has received it also withdraws its approval")
    func revertWithdrawsApproval() throws {
        var world = TestWorld.running()
        let seen = try digest(of: "two", for: "web", in: world)
        let before = world.edgeCluster
        world.linkIsUp = false
        world.edit {
            $0.json["spec", "update"] = ["approvedRevision": seen]
            $0.json["spec", "variables", "web"] = "two"
        }
        world.run(rounds: 3)
        let approved = try #require(world.hub.snapshot.list(ClusterUpdate.self).last)
        #expect(approved.isApproved && !approved.isAborted)
        world.edit { $0.json["spec"] = before.json["spec"] }
        world.run(rounds: 3)
        world.linkIsUp = true
        world.run(rounds: 30)
        #expect(world.update?.name == approved.name && world.update?.phase == .aborted)
        #expect(world.edgeCluster.currentRevision == before.currentRevision)
        #expect(world.pendingWrites(of: world.hub) == [])
    }

    @Test("A revert's approval aborts the update in progress, and approves only its own revision")
    func approvesRevert() throws {
        var world = TestWorld.running()
        let before = world.edgeCluster
        let first = try #require(world.hub.get(ClusterRevision.self, before.currentRevision ?? ""))
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 200) { $0.update?.hostStatuses.contains { $0.phase == .done } == true }
        let bad = try #require(world.update)
        var planned = world
        planned.edit { $0.spec = before.spec }
        planned.run(rounds: 2)
        let revision = try #require(planned.edgeCluster.latestRevision)
        world.edit {
            $0.spec = before.spec
            $0.spec["revertApproval"] = ["revision": .string(revision), "by": "ada"]
        }
        world.run(rounds: 300) { $0.edgeCluster.currentRevision == revision }
        #expect(world.hub.get(ClusterUpdate.self, bad.name)?.phase == .aborted)
        let revert = try #require(world.hub.get(ClusterUpdate.self, revision))
        #expect(revert.approval.approver == "ada" && revert.author == "ada" && revert.title.hasPrefix("Revert: "))
        #expect(world.hub.get(ClusterRevision.self, revision)?.digest == first.digest)
        world.setVariable("web", "two")
        world.run(rounds: 10)
        #expect(world.update?.phase == .pendingApproval)
    }

    @Test("Downtime is approved with the same digest, and the update waits until it is")
    func approvesDowntime() throws {
        var world = TestWorld.running(["a"])
        let seen = try digest(of: "2.0.0", for: "os", in: world)
        world.setVariable("os", "2.0.0")
        world.edit { $0.json["spec", "update"] = ["approvedRevision": seen] }
        world.run(rounds: 5)
        #expect(world.update?.awaitsApproval == true)
        world.edit { $0.json["spec", "update", "approvedDowntime"] = seen }
        world.run { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed)
    }
}
