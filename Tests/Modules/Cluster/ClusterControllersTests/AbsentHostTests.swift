import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

/// Control-plane hosts that are off while a cluster is created or grows.
@Suite struct AbsentHostTests {
    private func bootstrapped(_ world: TestWorld) -> [String] {
        world.site.snapshot.list(HostMachine.self).filter { $0.running != nil }.map(\.hostName).sorted()
    }

    private func isGreen(_ world: TestWorld) -> Bool {
        world.edgeCluster.phase == .running && world.clusterAtSite.healthLevel == "Green"
    }

    @Test("The first available host initialises the cluster, and powered-off hosts join once they start")
    func initializesWithoutFirstHost() {
        var world = TestWorld(controlPlane: ["a", "b", "c"], workers: ["w"])
        world.agents.dead = ["a"]
        world.run(rounds: 80) { bootstrapped($0) == ["b", "c", "w"] }
        #expect(bootstrapped(world) == ["b", "c", "w"])
        #expect(world.waitReasons.contains("HostNotReady"), "\(world.waitReasons)")
        world.run(rounds: 20)
        #expect(bootstrapped(world) == ["b", "c", "w"])
        world.agents.dead = []
        world.run(until: isGreen)
        #expect(bootstrapped(world) == ["a", "b", "c", "w"])
        let modes = world.site.snapshot.list(HostConfig.self).filter { $0.mode == .initialize }.map(\.name)
        #expect(modes == ["edge-b"], "only one host initialises the cluster")
        #expect(world.waitReasons == [])
    }

    @Test("Of several candidates, only the first host of the pool initialises the cluster")
    func initializesOnlyOnce() {
        var world = TestWorld(controlPlane: ["a", "b", "c"])
        world.agents.dead = ["a", "b", "c"]
        world.run(rounds: 40)
        #expect(world.hub.snapshot.list(Machine.self).map(\.name) == ["edge-a", "edge-b", "edge-c"])
        #expect(world.waitReasons.contains("NoReachableHost"))
        world.agents.dead = []
        world.run(rounds: 2)
        let withTask = world.hub.snapshot.list(HostMachine.self).filter { $0.task != nil }.map(\.hostName)
        #expect(withTask == ["a"])
        world.run(until: isGreen)
        #expect(bootstrapped(world) == ["a", "b", "c"])
    }

    @Test("A draining worker is uncordoned while a control-plane host is off, and other hosts can join")
    func uncordonsWorkerWhileControlPlaneHostIsOff() {
        var world = TestWorld.drainingWorker()
        #expect(world.site.get(Node.self, "w")?.isUnschedulable == true)
        world.powerOff("b")
        world.run(rounds: 70)
        #expect(world.site.get(Node.self, "w")?.isUnschedulable == false)
        world.setHosts(["w", "v"], pool: 1)
        world.run(rounds: 20) { bootstrapped($0).contains("v") }
        #expect(bootstrapped(world).contains("v"), "\(world.waitReasons)")
    }

    @Test("No other control-plane host joins while an admitted one is unreachable")
    func waitsForUnreachableJoiningHost() {
        var world = TestWorld(controlPlane: ["a", "b", "c"], workers: ["w"])
        world.run { $0.site.get(HostMachine.self, "edge-b")?.isProvisioned == true }
        world.agents.dead = ["b"]
        world.run(rounds: 60)
        #expect(world.site.get(HostMachine.self, "edge-b")?.task?.type == .bootstrap)
        #expect(world.site.get(HostMachine.self, "edge-c")?.task == nil)
        #expect(bootstrapped(world) == ["a", "w"])
        world.agents.dead = []
        world.run(until: isGreen)
        #expect(bootstrapped(world) == ["a", "b", "c", "w"])
    }

    @Test(
        "A voter removes the etcd learner that a host leaves behind, whether it died while it joined or was reset",
        arguments: [(true, "d", true), (true, "", true), (true, "e", false), (false, "d", true)])
    func removesLearner(isDead: Bool, name: String, isRemoved: Bool) {
        var world = TestWorld.running()
        world.setHosts(["a", "b", "c", "d", "e"])
        world.run { $0.site.get(HostMachine.self, "edge-d")?.isProvisioned == true }
        if isDead { world.agents.dead = ["d"] } else { world.agents.faults = ["d": .fails] }
        world.run(rounds: 5)
        #expect(world.site.get(HostMachine.self, "edge-d")?.task?.type == .bootstrap)
        // A learner that has never started has no name, only its host's address.
        let address = world.site.get(HostMachine.self, "edge-d")?.address ?? ""
        let learner: JSONValue = [
            "id": "left", "name": .string(name), "address": .string(address), "learner": true,
        ]
        world.site.change(HostMachine.self, "edge-b") { $0.json["status", "datastore", "members"] = [learner] }
        world.setHosts(["a", "b", "c"])
        var removed: Set<String> = []
        world.run(rounds: 100) { world in
            let tasks = world.site.snapshot.list(HostMachine.self).compactMap(\.task)
            removed.formUnion(tasks.compactMap { $0.parameters.member })
            return !world.members.contains("d")
        }
        #expect(removed == (isRemoved ? ["left"] : []))
        #expect(world.members == ["a", "b", "c"], "\(world.waitReasons)")
    }

    @Test("A host that is marked as dead during its reset is released once etcd has removed its learner")
    func removesLearnerBeforeReleasingHost() {
        var world = TestWorld.running()
        world.setHosts(["a", "b", "c", "d", "e"])
        world.run { $0.site.get(HostMachine.self, "edge-d")?.isProvisioned == true }
        world.agents.dead = ["d"]
        world.run(rounds: 5)
        let learner: JSONValue = ["id": "left", "name": "d", "learner": true]
        world.site.change(HostMachine.self, "edge-b") { $0.json["status", "datastore", "members"] = [learner] }
        world.setHosts(["a", "b", "c"])
        world.run(rounds: 5)
        #expect(world.site.get(HostMachine.self, "edge-d")?.task?.type == .reset)
        world.agents.failing[.removeDatastoreMember] = 1
        world.site.change(Machine.self, "edge-d") { $0.annotations[Annotation.hostIsDead] = "" }
        world.run(rounds: 30) { !$0.members.contains("d") }
        let tasks = world.site.snapshot.list(HostMachine.self).compactMap { $0.task?.id }
        #expect(tasks.contains("remove-etcd-member-left-2"), "\(tasks)")
        #expect(world.members == ["a", "b", "c"], "\(world.waitReasons)")
    }

    @Test(
        "An update with two of three members waits for the third, whether downtime is approved or not",
        arguments: [(false, "DowntimeNotApproved"), (true, "QuorumAtRisk")])
    func waitsForThirdMember(isApproved: Bool, reason: String) {
        var world = TestWorld(controlPlane: ["a", "b", "c"])
        world.agents.dead = ["c"]
        world.run(rounds: 80) { bootstrapped($0) == ["a", "b"] && $0.clusterAtSite.currentRevision != nil }
        world.setVariable("os", "2.0.0")
        world.run(rounds: 5)
        world.approve(downtime: isApproved)
        world.run(rounds: 30) { $0.waitReasons.contains(reason) }
        #expect(world.remedies(of: reason) == ["a third host joins the control plane"], "\(world.waitReasons)")
    }

    @Test("An update continues without a host that is off, which joins with the updated revision")
    func updatesWithoutAbsentHost() {
        var world = TestWorld(controlPlane: ["a", "b", "c", "d", "e"])
        world.agents.dead = ["e"]
        world.run(rounds: 80) { bootstrapped($0) == ["a", "b", "c", "d"] && $0.clusterAtSite.currentRevision != nil }
        world.setVariable("kubernetes", "1.33.7")
        world.run(rounds: 5)
        world.approve(downtime: true)
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
        world.agents.dead = []
        world.run(rounds: 60, until: isGreen)
        let revisions = Set(world.site.snapshot.list(HostMachine.self).compactMap { $0.running?.revision })
        #expect(revisions.count == 1)
        #expect(bootstrapped(world) == ["a", "b", "c", "d", "e"])
    }
}
