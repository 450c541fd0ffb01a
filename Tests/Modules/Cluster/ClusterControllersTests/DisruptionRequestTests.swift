import APIMachinery
import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

@Suite("Requests to take a host down")
struct DisruptionRequestTests {
    @Test("Three restarts at once take turns, each with a drain, and without etcd's leadership")
    func restartsTakeTurns() {
        var world = TestWorld.running()
        for host in ["a", "b", "c"] {
            world.addPod("on-\(host)", on: host)
            world.request(.restart, of: host)
        }
        for host in ["a", "b", "c"] {
            world.run(rounds: 5)
            #expect(world.hosts(in: .granted) == [host] && world.cordonedNodes == [host])
            #expect(world.site.log.contains("evict Pod on-\(host)") && world.clusterAtSite.datastoreLeader != host)
            world.goDown(host)
            world.run(rounds: 2)
            world.boot(host)
            world.run(rounds: 2)
            #expect(world.hosts(in: .returning) == [host] && world.cordonedNodes == [host])
            world.powerOn(host)
        }
        world.run(rounds: 3)
        #expect(world.cordonedNodes == [] && world.edgeCluster.disruptions == [])
    }

    @Test(
        "A hold keeps a host up, whoever asks",
        arguments: [.restart, .powerOff, .maintenance, .taint, .removal] as [DisruptionRequest.Reason])
    func respectsHold(reason: DisruptionRequest.Reason) {
        var world = TestWorld.running(workers: ["w"])
        world.addPod("till", on: "w")
        world.hold(on: "a", for: .seconds(60))
        switch reason {
        case .maintenance: world.maintain("w")
        case .taint: world.edit { $0.changePool(1) { $0["taints"] = [["key": "gpu", "effect": "NoExecute"]] } }
        case .removal: world.removeWorkerPools()
        default: world.request(reason, of: "w")
        }
        world.run(rounds: 10)
        #expect(world.waitReasons.contains("HeldAtSite") && !world.site.log.contains("evict Pod till"))
        world.run(rounds: 12)
        #expect(world.site.log.contains("evict Pod till"))
    }

    @Test("A grant is revoked when another voter fails, unless the agent has used it", arguments: [true, false])
    func revokesGrant(isUsed: Bool) {
        var world = TestWorld.running()
        world.request(.restart, of: "b")
        world.run(rounds: 3)
        world.changeHost("b") { $0.isRebooting = isUsed }
        world.powerOff("c")
        world.run(rounds: 2)
        #expect(world.hosts(in: isUsed ? .granted : .pending) == ["b"] && world.cordonedNodes == (isUsed ? ["b"] : []))
    }

    @Test("A restart waits for a host whose update only awaits the agent's own check of the quorum")
    func waitsForOpenGate() {
        var world = TestWorld.running()
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.hostPhases["b"] == "Applying" }
        world.powerOn("b")
        world.agents.dead = ["b"]
        world.changeHost("b") { $0.taskStatus?.reason = .waitingForDatastore }
        world.request(.restart, of: "c")
        world.run(rounds: 3)
        #expect(world.hosts(in: .pending) == ["c"])
    }

    @Test("A restart whose drain times out fails, names the pod, and gives the budget back")
    func failsBlockedRestart() {
        var world = TestWorld.running()
        world.edit { $0.json["spec", "update"] = ["drainTimeout": "60s"] }
        world.addPod("held", on: "b")
        world.setBudget("held")
        for host in ["b", "c"] { world.request(.restart, of: host) }
        world.run(rounds: 20)
        #expect(world.hosts(in: .failed) == ["b"] && world.cordonedNodes == ["c"])
        #expect(world.edgeCluster.disruptions.first?.message.contains("web/held") == true)
    }

    @Test("A host that is shut down is not replaced, and counts against the budget, also after its request expires")
    func keepsSwitchedOffHost() {
        var world = TestWorld.running(spares: ["s"])
        world.request(.powerOff, of: "b")
        world.run(rounds: 3)
        world.goDown("b")
        world.step()
        world.now = world.now + .seconds(7200)
        world.request(.restart, of: "c")
        world.run(rounds: 10)
        #expect(world.members == ["a", "b", "c"] && world.edgeCluster.excusedHosts == ["b"])
        #expect(world.hosts(in: .pending) == ["c"])
    }

    @Test("Of two hosts in maintenance one is drained, and can be restarted; the other one follows")
    func queuesMaintenance() {
        var world = TestWorld.running()
        for host in ["b", "c"] { world.maintain(host) }
        world.run(rounds: 3)
        world.request(.restart, of: "b")
        world.run(rounds: 3)
        #expect(world.hosts(in: .granted) == ["b", "b"] && world.hosts(in: .pending) == ["c"])
        world.boot("b")
        world.run(rounds: 3)
        #expect(world.cordonedNodes == ["b"])
        world.maintain("b", false)
        world.run(rounds: 3)
        #expect(world.cordonedNodes == ["c"])
    }

    @Test("A host can neither grant its own request nor waive a check")
    func distrustsHost() {
        var world = TestWorld.running()
        world.hold(on: "a", for: .seconds(600))
        world.request(.restart, of: "b")
        world.changeHost("b") {
            $0.requestedDisruption?.phase = .granted
            $0.requestedDisruption?.waivers = [.repair]
        }
        world.run(rounds: 3)
        #expect(world.hosts(in: .pending) == ["b"])
    }

    @Test("A NoExecute taint reaches one node after the other, once their pods have been evicted")
    func rollsOutTaint() {
        var world = TestWorld.running()
        func tainted() -> [String] { world.site.snapshot.list(Node.self).filter { !$0.taints.isEmpty }.map(\.name) }
        world.addPod("held", on: "b")
        world.setBudget("held")
        world.edit { $0.changePool(0) { $0["taints"] = [["key": "gpu", "effect": "NoExecute"]] } }
        world.run(rounds: 5)
        #expect(tainted() == ["a"])
        world.setBudget("held", disruptionsAllowed: 1)
        world.run(rounds: 5)
        #expect(tainted() == ["a", "b", "c"] && world.cordonedNodes == [])
    }

    @Test("The hub forgets a fence that has ended")
    func forgetsFence() {
        var world = TestWorld.running()
        world.edit { $0.fences = [Fence(json: ["host": "b", "phase": "Evacuating"])] }
        world.run(rounds: 2)
        #expect(world.edgeCluster.fences == [])
    }

    @Test("A host that was off for its maintenance has time to boot before it is fenced")
    func waitsAfterMaintenance() {
        var world = TestWorld.running()
        world.edit { $0.spec["fencing"] = ["enabled": true, "afterSeconds": 120] }
        world.maintain("b")
        world.run(rounds: 10)
        world.powerOff("b")
        let start = world.now
        world.run(rounds: 200) { $0.now - start > .seconds(300) }
        world.maintain("b", false)
        let end = world.now
        let isDue = { (world: TestWorld) in world.edgeCluster.waits.contains { $0.message.contains("no BMC") } }
        world.run(rounds: 200, until: isDue)
        #expect(isDue(world) && world.now - end >= .seconds(120), "\(world.now - end)")
    }

    @Test("A node that somebody has left cordoned is a finding")
    func showsCordon() {
        var world = TestWorld.running()
        world.site.change(Node.self, "b") { $0.isUnschedulable = true }
        world.run(rounds: 3)
        #expect(world.edgeCluster.health?.findings.map { $0.reason } == [.nodeCordoned])
    }
}
