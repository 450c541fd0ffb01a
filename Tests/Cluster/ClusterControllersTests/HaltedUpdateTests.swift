import ControlLoop
import CorbelAPI
import ClusterControllers
import Revisions
import Testing

/// Updates that halt because a host has rolled back, and what can follow.
@Suite struct HaltedUpdateTests {
    @Test("A host that rolls back halts the rollout with its cause, and is uncordoned", arguments: ["Host", "Cluster"])
    func halts(cause: String) {
        var world = TestWorld.running()
        world.agents.faults["b"] = .reverts(cause == "Host" ? .host : .cluster)
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.update?.phase == .halted }
        #expect(world.update?.phase == .halted)
        world.run(rounds: 10)
        #expect(world.hostPhases == ["a": "Prepared", "b": "Reverted", "c": "Prepared"])
        #expect(
            world.update?.condition("Halted")?.message.contains("the cause lies with the \(cause.lowercased())") == true
        )
        #expect(world.site.snapshot.list(Node.self).allSatisfy { $0.isReady && !$0.isUnschedulable })
        #expect(world.clusterAtSite.healthLevel == "Yellow")
    }

    @Test("A host that rolls back halts the rollout before it renews its certificates, however urgent that is")
    func haltsBeforeRenewal() {
        var world = TestWorld.running()
        func host(_ world: TestWorld) -> HostMachine? { world.site.get(HostMachine.self, "edge-b") }
        world.agents.faults["b"] = .reverts(.host)
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.hostPhases["b"] == "Applying" }
        let end = world.now + .seconds(2 * 86_400)
        world.site.change(HostMachine.self, "edge-b") {
            $0.certificates = HostCertificates(expires: end, name: "apiserver")
        }
        world.run { $0.update?.phase == .halted || host($0)?.annotation(Annotation.certificateRenewal) != nil }
        #expect(world.update?.phase == .halted)
    }

    @Test("A halted rollout continues when an operator allows another attempt")
    func retries() {
        var world = TestWorld.running()
        world.agents.faults["b"] = .reverts(.host)
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.update?.phase == .halted }
        world.agents.faults = [:]
        let name = world.update?.name ?? ""
        world.hub.change(ClusterUpdate.self, name) { $0.annotations[Annotation.retry] = "2" }
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed)
    }

    @Test("A host that falls back after its update halts the rollout, and another attempt updates it again")
    func fallsBack() {
        var world = TestWorld.running()
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.hostPhases["b"] == "Done" }
        world.site.change(HostMachine.self, "edge-b") { $0.running?.osDigest = "the one before" }
        world.run { $0.update?.phase == .halted }
        #expect(world.update?.condition("Halted")?.message.contains("b runs its previous system again") == true)
        let name = world.update?.name ?? ""
        world.hub.change(ClusterUpdate.self, name) { $0.annotations[Annotation.retry] = "2" }
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed)
        #expect(!world.site.snapshot.list(HostMachine.self).contains { $0.running?.osDigest == "the one before" })
    }

    @Test("Reverting a halted rollout is an update that touches only the hosts that had moved on")
    func reverts() {
        var world = TestWorld.running()
        world.agents.faults["c"] = .reverts(.host)
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 120) { $0.update?.phase == .halted }
        #expect(world.hostPhases["b"] == "Done")
        world.agents.faults = [:]
        world.setVariable("os", "1.0.0")
        world.run(rounds: 5)
        world.approve()
        world.site.clearLog()
        world.run(rounds: 120) { world in
            world.update?.phase == .completed
        }
        #expect(world.update?.phase == .completed)
        #expect(world.site.snapshot.list(HostMachine.self).allSatisfy { $0.running?.osVersion == "1.0.0" })
        #expect(world.site.snapshot.list(ClusterUpdate.self).map(\.phase) == [.superseded, .completed])
        #expect(!world.site.log.contains("update Node a"), "a never left the old revision")
    }

    @Test("A change after a halted update also reaches the hosts that the halted one had not reached")
    func changesOnTop() {
        var world = TestWorld.running()
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.update?.json["status", "updatedHosts"] == 1 }
        world.agents.faults = ["c": .reverts(.host)]
        world.run { $0.update?.phase == .halted }
        world.agents.faults = [:]
        world.setVariable("web", "two")
        world.run(rounds: 5)
        let impacts = world.update?.plannedHosts.map { "\($0.host.name) \($0.impact.rawValue)" }
        #expect(impacts == ["b NoOp", "c Repave", "a Repave"])
        #expect(!world.waitReasons.contains("UpdateUnderWay"), "a halted update does not hold up others")
        world.approve()
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.site.snapshot.list(HostMachine.self).allSatisfy { $0.running?.osVersion == "2.0.0" })
    }

    @Test("A halted update that continues at the moment when the next one begins makes way for it")
    func continuesTooLate() {
        var world = TestWorld.running()
        world.agents.faults["b"] = .reverts(.host)
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.update?.phase == .halted }
        world.agents.faults = [:]
        world.setVariable("os", "3.0.0")
        world.run(rounds: 3)
        world.approve()
        // Both were decided on a state in which the other one had not begun.
        let names = world.site.snapshot.list(ClusterUpdate.self).map(\.name)
        world.site.change(ClusterUpdate.self, names[0]) {
            $0.phase = .progressing
            $0.json["status", "attempt"] = 2
        }
        world.site.change(ClusterUpdate.self, names[1]) { $0.phase = .progressing }
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.site.snapshot.list(ClusterUpdate.self).map(\.phase) == [.superseded, .completed])
        #expect(world.site.snapshot.list(HostMachine.self).allSatisfy { $0.running?.osVersion == "3.0.0" })
    }

    /// Returns a cluster whose update has halted because of `b`, while `c` had lost power in the middle of it.
    private func haltedWithoutPower() -> TestWorld {
        var world = TestWorld.running()
        let former = world.site.get(HostMachine.self, "edge-b")?.running
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.hostPhases["c"] == "Applying" }
        world.agents.dead = ["c"]
        world.site.change(HostMachine.self, "edge-b") {
            $0.running = former
            $0.running?.osDigest = "the one before"
        }
        world.run { $0.update?.phase == .halted }
        return world
    }

    @Test("A retry lets only those hosts try a failed image again that had a part in the failure")
    func retriesWhereAsked() {
        var world = TestWorld.running()
        world.agents.dead = ["c"]
        world.agents.faults = ["b": .reverts(.host)]
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 120) { $0.update?.phase == .halted }
        let digest = world.site.get(HostMachine.self, "edge-b")?.task?.target?.osDigest ?? ""
        for name in ["edge-b", "edge-c"] {
            world.site.change(HostMachine.self, name) { $0.json["status", "failedImages"] = [.string(digest)] }
        }
        // It has done something else since.
        world.site.change(HostMachine.self, "edge-b") {
            $0.task = HostTask(id: "other", type: .moveEtcdLeader, epoch: 2, leaseTransitions: 0)
            $0.taskStatus = HostTaskStatus(id: "other", phase: .done)
        }
        world.hub.change(ClusterUpdate.self, world.update?.name ?? "") { $0.annotations[Annotation.retry] = "2" }
        world.run(rounds: 10)
        let retries = ["edge-b", "edge-c"].map { name in
            world.site.get(HostMachine.self, name)?.task?.parameters["retryFailedImage"]
        }
        #expect(retries == ["true", nil])
        #expect(world.site.get(HostMachine.self, "edge-c")?.task?.id.hasSuffix("-2") == true)
    }

    @Test(
        "An update that may repair a host waits for one that tries out a system, unless that waits for the host",
        arguments: [false, true])
    func awaitsTrial(waitsForEtcd: Bool) {
        var world = TestWorld.running()
        world.agents.dead = ["b"]
        world.site.change(HostMachine.self, "edge-b") { host in
            host.task = HostTask(id: "update-old-1", type: .reboot, target: host.running, epoch: 2, leaseTransitions: 0)
            let phase = HostTaskStatus.Phase.validating
            let reason = waitsForEtcd ? HostTaskStatus.waitingForEtcd : ""
            host.taskStatus = HostTaskStatus(id: "update-old-1", phase: phase, reason: reason)
        }
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.hostPhases["c"] == "Prepared" }
        let moment = world.now
        world.site.change(Node.self, "c") {
            $0.set(Condition("Ready", .isFalse, reason: "KubeletNotReady"), now: moment)
        }
        world.run(rounds: 40)
        let systems = world.site.snapshot.list(HostMachine.self).map { $0.running?.osVersion }
        #expect(systems.contains("2.0.0") == waitsForEtcd, "\(world.waitReasons)")
    }

    @Test("An update that is aborted after a retry waits for the host that an earlier attempt took down")
    func abortsAfterRetry() {
        var world = haltedWithoutPower()
        let name = world.update?.name ?? ""
        world.hub.change(ClusterUpdate.self, name) { $0.annotations[Annotation.retry] = "2" }
        world.run { $0.update?.phase == .progressing }
        world.hub.change(ClusterUpdate.self, name) { $0.json["spec", "aborted"] = true }
        world.run(rounds: 5)
        #expect(world.update?.phase == .progressing && world.waitReasons.contains("Aborting"))
        world.agents.dead = []
        world.run { $0.update?.phase == .aborted }
        #expect(world.update?.phase == .aborted)
        #expect(world.site.snapshot.list(Node.self).allSatisfy { $0.isReady && !$0.isUnschedulable })
    }

    @Test("An aborted update does not wait for a host that has finished and lost its power since")
    func abortsWithoutFinishedHost() {
        var world = TestWorld.running()
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.hostPhases["b"] == "Done" && $0.hostPhases["c"] == "Applying" }
        world.powerOff("b")
        world.hub.change(ClusterUpdate.self, world.update?.name ?? "") { $0.json["spec", "aborted"] = true }
        world.run { $0.update?.phase == .aborted }
        #expect(world.update?.phase == .aborted, "\(world.waitReasons)")
    }

    @Test("A halted update that is aborted when the next one begins makes way for it, even while a host is away")
    func abortsTooLate() {
        var world = haltedWithoutPower()
        let name = world.update?.name ?? ""
        world.setVariable("os", "3.0.0")
        world.run(rounds: 5)
        world.approve()
        world.hub.change(ClusterUpdate.self, name) { $0.json["spec", "aborted"] = true }
        world.run(rounds: 10)
        #expect(world.updatePhases == [.superseded, .progressing], "\(world.waitReasons)")
        world.agents.dead = []
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.site.snapshot.list(HostMachine.self).allSatisfy { $0.running?.osVersion == "3.0.0" })
        #expect(world.site.snapshot.list(Node.self).allSatisfy { $0.isReady && !$0.isUnschedulable })
    }

    @Test("The next update takes down no worker while another one finishes its task of the halted update")
    func sparesWorkers() {
        var world = TestWorld.running(workers: ["v", "w"])
        let former = world.site.get(HostMachine.self, "edge-b")?.running
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 120) { $0.hostPhases["v"] == "Applying" }
        world.agents.dead = ["v"]
        let moment = world.now
        world.site.change(Node.self, "v") { $0.set(Condition("Ready", .isTrue, reason: "KubeletReady"), now: moment) }
        world.site.change(HostMachine.self, "edge-b") {
            $0.running = former
            $0.running?.osDigest = "the one before"
        }
        world.run { $0.update?.phase == .halted }
        world.approveUpdate(of: "web", to: "two")
        world.run(rounds: 60) { $0.waitReasons.contains("MaxUnavailable") }
        #expect(world.hostPhases == ["a": "Done", "b": "Done", "c": "Done", "v": "Pending", "w": "Prepared"])
        #expect(world.site.get(Node.self, "w")?.isUnschedulable == false)
        world.agents.dead = []
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed)
    }

    @Test("A revert waits for the host that the halted update took down, and takes it back too")
    func revertsAbsentHost() {
        var world = haltedWithoutPower()
        world.setVariable("os", "1.0.0")
        world.run(rounds: 5)
        world.approve()
        world.run(rounds: 10)
        #expect(world.update?.phase == .progressing && world.hostPhases["c"] == "Pending")
        #expect(world.site.get(Node.self, "c")?.isUnschedulable == true, "it is about to restart")
        world.agents.dead = []
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed)
        #expect(world.site.snapshot.list(HostMachine.self).allSatisfy { $0.running?.osVersion == "1.0.0" })
        #expect(world.site.snapshot.list(Node.self).allSatisfy { $0.isReady && !$0.isUnschedulable })
    }
}
