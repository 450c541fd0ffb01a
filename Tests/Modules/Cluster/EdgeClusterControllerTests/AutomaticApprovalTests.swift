import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

/// Updates of a cluster with `spec.update.approval: Automatic`.
@Suite struct AutomaticApprovalTests {
    private func makeWorld(_ hosts: [String] = ["a", "b", "c"], user: String? = "ada") -> TestWorld {
        var world = TestWorld.running(hosts)
        world.edit {
            $0.updatePolicy.approval = .automatic
            $0.approvedBy = user
        }
        return world
    }

    @Test("An update completes by itself, in the name of the user who has allowed that")
    func approves() {
        var world = makeWorld()
        world.setVariable("web", "two")
        world.run(rounds: 30)
        #expect(world.update?.phase == .completed)
        #expect(world.update?.approval.approver == "ada (automatic approval)")
        #expect(world.pendingWrites(of: world.hub) == [])
    }

    @Test(
        "Downtime is not approved, nor is anything by a setting that no user has made",
        arguments: [(["a"], true, "causes downtime"), (["a", "b", "c"], false, "no user has set")])
    func explainsBlocker(hosts: [String], hasUser: Bool, reason: String) {
        var world = makeWorld(hosts, user: hasUser ? "ada" : nil)
        world.setVariable("os", "2.0.0")
        world.run(rounds: 5)
        let wait = world.edgeCluster.waits.first { $0.reason == .approvalBlocked }
        #expect(world.update?.awaitsApproval == true)
        #expect(wait?.message.contains(reason) == true)
    }

    @Test(
        "The approval of an upgrade's first step covers the others, with their downtime",
        arguments: [["a"], ["a", "b", "c"]])
    func approvesSteps(hosts: [String]) {
        var world = TestWorld.running(hosts)
        world.setVariable("steps", "1.34.0 1.35.0 1.36.0")
        world.run(rounds: 5)
        #expect(world.updatePhases == [.pendingApproval])
        world.approve(downtime: hosts.count == 1)
        world.run(rounds: 200) { $0.updatePhases == [.completed, .completed, .completed] }
        #expect(world.updatePhases == [.completed, .completed, .completed])
        #expect(world.update?.approval.approver == "operator (with an earlier step)")
    }

    @Test("It does not cover what was changed since", arguments: [("web", "two"), ("steps", "1.34.0 1.35.0 1.36.0")])
    func leavesOtherSteps(variable: String, value: String) {
        var world = TestWorld.running(["a", "b", "c"])
        world.approveUpdate(of: "steps", to: "1.34.0 1.35.0")
        world.run { $0.updatePhases == [.progressing] }
        world.setVariable(variable, value)
        world.run(rounds: 100)
        #expect(world.updatePhases == [.completed, .pendingApproval])
    }

    @Test("Reverting a change before its update has started withdraws the approval")
    func revertWithdrawsApproval() throws {
        var world = makeWorld()
        world.run(rounds: 3)
        let spec = world.edgeCluster.spec
        world.linkIsUp = false
        world.setVariable("web", "two")
        world.run(rounds: 3)
        world.edit { $0.spec = spec }
        world.run(rounds: 3)
        let update = try #require(world.hub.snapshot.list(ClusterUpdate.self).first)
        #expect(update.isApproved && update.isAborted)
    }
}
