import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Revisions
import Testing

/// Updates of clusters that hosts are joining.
@Suite struct JoinDuringUpdateTests {
    @Test("An update waits for a host that is joining, and includes it")
    func includesJoiningHost() {
        var world = TestWorld.running()
        world.addWorker()
        world.run(rounds: 10) { $0.site.get(HostMachine.self, "edge-w")?.isProvisioned == true }
        world.agents.dead = ["w"]
        world.run(rounds: 5)
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 60)
        #expect(world.update?.phase == .progressing)
        #expect(world.waitReasons.contains("HostJoining"))
        world.agents.dead = []
        world.run(rounds: 60) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed)
        let systems = world.site.snapshot.list(HostMachine.self).map { $0.running?.osVersion }
        #expect(systems == ["2.0.0", "2.0.0", "2.0.0", "2.0.0"])
    }

    @Test("Other hosts can join while an update waits for a host that lost power while joining")
    func pausesForLostJoiningHost() {
        var world = TestWorld.running()
        world.edit { $0.json["spec", "update"] = ["validateLimit": "5m"] }
        world.addWorker()
        world.run(rounds: 10) { $0.site.get(HostMachine.self, "edge-w")?.isProvisioned == true }
        world.agents.dead = ["w"]
        world.run(rounds: 5)
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 400) { $0.update?.phase == .paused }
        #expect(world.update?.phase == .paused, "\(world.waitReasons)")
        world.setHosts(["w", "v"], pool: 1)
        world.run(rounds: 20) { $0.site.get(HostMachine.self, "edge-v")?.running != nil }
        #expect(world.site.get(HostMachine.self, "edge-v")?.running != nil, "\(world.waitReasons)")
        world.agents.dead = []
        world.run(rounds: 200) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
    }

    @Test("A worker can join while an update waits for a layer, whose pods may need it")
    func workerJoinsWhileLayersRollOut() {
        var world = TestWorld.running(workers: ["w"])
        world.workloadsRun = false
        world.approveUpdate(of: "web", to: "two")
        world.run(rounds: 10)
        world.setHosts(["w", "v"], pool: 1)
        world.run(rounds: 20) { $0.site.get(HostMachine.self, "edge-v")?.running != nil }
        #expect(world.site.get(HostMachine.self, "edge-v")?.running != nil, "\(world.waitReasons)")
        #expect(world.update?.phase == .progressing)
    }

    /// Returns a cluster whose update was aborted at the last host, so that all hosts run the new OS image under the
    /// old revision. A change of workloads awaits approval.
    private func abortedAtTheLastHost() -> TestWorld {
        var world = TestWorld.running()
        world.setVariable("os", "2.0.0")
        world.run(rounds: 3)
        let name = world.update?.name ?? ""
        world.approve()
        world.run(rounds: 120) { world in
            let task = world.site.get(HostMachine.self, "edge-a")?.task
            return task?.type == .repave && task?.gate == .proceed
        }
        world.hub.change(ClusterUpdate.self, name) { $0.json["spec", "aborted"] = true }
        world.run { $0.update?.phase == .aborted }
        world.setVariable("web", "two")
        world.run(rounds: 3)
        return world
    }

    @Test("The plan of an update that awaits approval is renewed when the cluster gets a host")
    func replansWhenHostJoins() {
        var world = abortedAtTheLastHost()
        #expect(world.update?.plan.impact == .workloadRollout)
        world.hub.change(ClusterUpdate.self, world.update?.name ?? "") { $0.json["spec", "forecast"] = ["safe": true] }
        world.addWorker()
        world.run(rounds: 3)
        let impacts = world.update?.plan.hosts.map { "\($0.name) \($0.impact.rawValue)" }
        #expect(impacts == ["a NoOp", "c NoOp", "b NoOp", "w Repave"], "b leads etcd since a went down")
        #expect(world.update?.plan.impact == .repave && world.update?.forecast == nil)
    }

    @Test("A change of workloads also updates a host that joined with what the cluster ran before")
    func updatesOutdatedHost() {
        var world = abortedAtTheLastHost()
        let name = world.update?.name ?? ""
        world.hub.change(ClusterUpdate.self, name) { $0.json["spec", "paused"] = true }
        world.approve()
        world.run(rounds: 3)
        world.addWorker()
        world.run(rounds: 60) { $0.site.get(HostMachine.self, "edge-w")?.running?.osVersion == "1.0.0" }
        world.hub.change(ClusterUpdate.self, name) { $0.json["spec", "paused"] = false }
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
        let systems = world.site.snapshot.list(HostMachine.self).map { $0.running?.osVersion }
        #expect(systems == ["2.0.0", "2.0.0", "2.0.0", "2.0.0"])
    }

    @Test("A control plane of two gets its third member before an update takes down either of the two")
    func addsThirdMemberFirst() {
        var world = TestWorld(controlPlane: ["a", "b", "c"])
        world.run(rounds: 30) { $0.isPivoted && $0.site.get(HostMachine.self, "edge-b")?.isProvisioned == true }
        world.agents.dead = ["b"]
        world.setVariable("os", "2.0.0")
        world.run(rounds: 3)
        world.approve(downtime: true)
        world.run(rounds: 60) { $0.waitReasons.contains("HostJoining") }
        #expect(world.site.get(HostMachine.self, "edge-b")?.task != nil)
        #expect(world.site.get(HostMachine.self, "edge-c")?.task == nil)
        world.agents.dead = []
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
        let systems = world.site.snapshot.list(HostMachine.self).map { $0.running?.osVersion }
        #expect(systems == ["2.0.0", "2.0.0", "2.0.0"])
    }
}
