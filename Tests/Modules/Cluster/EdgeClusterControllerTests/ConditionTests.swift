import ControlLoop
import ControllerTestSupport
import CorbelAPI
import EdgeClusterController
import Testing

@testable import ClusterControllers

/// The conditions of an EdgeCluster, as seen by tools that read nothing else.
@Suite struct ConditionTests {
    /// Returns the status that kstatus computes for an object of a kind that it does not know.
    private func kstatus(_ cluster: EdgeCluster) -> String {
        if cluster.observedGeneration < cluster.generation || cluster.isTrue(.reconciling) { return "InProgress" }
        if cluster.isTrue(.stalled) { return "Failed" }
        return cluster.isTrue(.ready) ? "Current" : "InProgress"
    }

    private func reason(_ type: String, _ world: TestWorld) -> String? {
        world.edgeCluster.condition(ConditionType(type))?.reason.rawValue
    }

    @Test("A cluster is in progress while it is created or updated, and not while a change awaits approval")
    func reportsProgress() {
        var world = TestWorld(controlPlane: ["a"])
        world.step()
        #expect(kstatus(world.edgeCluster) == "InProgress")
        #expect(world.edgeCluster.condition(.ready)?.status == .isFalse)
        world = .running()
        #expect(kstatus(world.edgeCluster) == "Current" && world.edgeCluster.isTrue(.upToDate))
        world.setVariable("os", "2.0.0")
        world.run(rounds: 3)
        #expect(kstatus(world.edgeCluster) == "Current" && reason("UpToDate", world) == "PendingApproval")
        world.approve()
        world.step()
        #expect(kstatus(world.edgeCluster) == "InProgress" && world.edgeCluster.isTrue(.ready))
        world.run(rounds: 120) { kstatus($0.edgeCluster) == "Current" }
        #expect(kstatus(world.edgeCluster) == "Current" && world.edgeCluster.isTrue(.upToDate))
        #expect(world.update?.isTrue(.completed) == true)
        #expect(world.edgeCluster.conditions.allSatisfy { $0.type != .reconciling && $0.type != .stalled })
    }

    @Test("A cluster is in progress until its spec has been resolved to a revision")
    func inProgressWhileResolving() {
        var world = TestWorld.running()
        world.setVariable("web", "two")
        let reconciler = EdgeClusterReconciler(resolver: TestResolver()) { _ throws(YAMLSyntaxError) in .null }
        let mutations = reconciler.reconcile(world.edgeCluster.key, in: world.hub.snapshot, now: world.now).mutations
        let reported = mutations.compactMap { mutation in
            if case .updateStatus(let object) = mutation { EdgeCluster(object) } else { nil }
        }
        #expect(reported.map(\.observedGeneration) == [world.edgeCluster.generation])
        #expect(reported.map(kstatus) == ["InProgress"])
    }

    @Test("An invalid spec and a halted update stall a cluster, which stays ready")
    func reportsStall() {
        var world = TestWorld.running()
        world.setVariable("problem", "unknown macro")
        world.run(rounds: 3)
        #expect(kstatus(world.edgeCluster) == "Failed" && reason("Stalled", world) == "UnknownMacro")
        #expect(world.edgeCluster.isTrue(.ready))

        world = .running()
        world.agents.faults = ["b": .reverts(.host)]
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.update?.phase == .halted }
        world.run(rounds: 2)
        #expect(kstatus(world.edgeCluster) == "Failed" && reason("Stalled", world) == "UpdateHalted")
        #expect(world.edgeCluster.condition(.stalled)?.message.contains("b rolled back") == true)
        #expect(reason("UpToDate", world) == "Halted")

        // Some hosts may run a revision that is no longer desired.
        world.edit { $0.json["spec", "variables", "os"] = nil }
        world.run(rounds: 3)
        #expect(world.edgeCluster.runsDesiredRevision && reason("UpToDate", world) == "PendingApproval")
    }

    @Test("An aborted update is reported as such until it is requested again")
    func reportsAbortedUpdate() throws {
        var world = TestWorld.running()
        world.setVariable("os", "2.0.0")
        world.run(rounds: 3)
        let first = try #require(world.update)
        world.hub.change(ClusterUpdate.self, first.name) { $0.json["spec", "aborted"] = true }
        world.run(rounds: 5)
        #expect(reason("UpToDate", world) == "Aborted")

        world.edit { $0.json["spec", "variables", "os"] = nil }
        world.run(rounds: 3)
        world.setVariable("os", "2.0.0")
        world.run(rounds: 3)
        #expect(reason("UpToDate", world) == "PendingApproval")
        // Before the next update exists.
        let aborted = try #require(
            world.hub.snapshot.list(ClusterUpdate.self).first { $0.name == first.name })
        let reported = ClusterConditions(of: world.edgeCluster, updates: [aborted]).written(now: world.now)
        #expect(reported.condition(.upToDate)?.reason == "UpdateMissing")
    }

    @Test("A cluster is not up to date until an added host has joined")
    func outdatedWhileHostJoins() {
        var world = TestWorld.running()
        world.addWorker()
        world.step()
        #expect(reason("UpToDate", world) == "HostJoining")
        world.run(rounds: 40)
        #expect(world.edgeCluster.isTrue(.upToDate) && world.edgeCluster.json["status", "readyHosts"] == 4)
        #expect(world.pendingWrites(of: world.hub) == [])
    }
}
