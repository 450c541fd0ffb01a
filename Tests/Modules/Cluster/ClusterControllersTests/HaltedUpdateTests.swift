import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Revisions
import Testing

/// Updates that halt because a host has rolled back, and what can follow.
@Suite struct HaltedUpdateTests {
    @Test("A host that rolls back halts the rollout with its cause, and is uncordoned", arguments: ["Host", "Cluster"])
    func rollbackHaltsRollout(cause: String) {
        var world = TestWorld.running()
        world.agents.faults["b"] = .reverts(cause == "Host" ? .host : .cluster)
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.update?.phase == .halted }
        #expect(world.update?.phase == .halted)
        world.run(rounds: 10)
        #expect(world.hostPhases == ["a": "Prepared", "b": "Reverted", "c": "Prepared"])
        #expect(
            world.update?.condition(.halted)?.message.contains("caused by the \(cause.lowercased())") == true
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
    func retryContinuesRollout() {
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
    func bootFallbackHaltsRollout() {
        var world = TestWorld.running()
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.hostPhases["b"] == "Done" }
        world.site.change(HostMachine.self, "edge-b") { $0.running?.osDigest = "the one before" }
        world.run { $0.update?.phase == .halted }
        #expect(world.update?.condition(.halted)?.message.contains("b runs its previous OS image again") == true)
        let name = world.update?.name ?? ""
        world.hub.change(ClusterUpdate.self, name) { $0.annotations[Annotation.retry] = "2" }
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed)
        #expect(!world.site.snapshot.list(HostMachine.self).contains { $0.running?.osDigest == "the one before" })
    }

    @Test("Reverting a halted rollout is an update that touches only the updated hosts")
    func revertTouchesOnlyUpdatedHosts() {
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
    func laterChangeUpdatesRemainingHosts() {
        var world = TestWorld.running()
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.update?.json["status", "updatedHosts"] == 1 }
        world.agents.faults = ["c": .reverts(.host)]
        world.run { $0.update?.phase == .halted }
        world.agents.faults = [:]
        world.setVariable("web", "two")
        world.run(rounds: 5)
        let impacts = world.update?.plan.hosts.map { "\($0.name) \($0.impact.rawValue)" }
        #expect(impacts == ["b NoOp", "c Repave", "a Repave"])
        #expect(!world.waitReasons.contains("UpdateInProgress"), "a halted update does not hold up others")
        world.approve()
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.site.snapshot.list(HostMachine.self).allSatisfy { $0.running?.osVersion == "2.0.0" })
    }

    @Test("A halted update that is retried just as the next one starts is superseded")
    func retriedUpdateIsSuperseded() {
        var world = TestWorld.running()
        world.agents.faults["b"] = .reverts(.host)
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.update?.phase == .halted }
        world.agents.faults = [:]
        world.setVariable("os", "3.0.0")
        world.run(rounds: 3)
        world.approve()
        // Each update started from a snapshot in which the other had not.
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

    @Test("A retry allows a failed image only on the hosts that failed in this update")
    func retriesImageOnlyOnFailedHosts() {
        var world = TestWorld.running()
        world.agents.dead = ["c"]
        world.agents.faults = ["b": .reverts(.host)]
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 120) { $0.update?.phase == .halted }
        let digest = world.site.get(HostMachine.self, "edge-b")?.task?.target?.osDigest ?? ""
        for name in ["edge-b", "edge-c"] {
            world.site.change(HostMachine.self, name) { $0.json["status", "failedImages"] = [.string(digest)] }
        }
        // `b` has had another task since it failed.
        world.site.change(HostMachine.self, "edge-b") {
            $0.task = HostTask(id: "other", type: .moveDatastoreLeader, epoch: 2, leaseTransitions: 0)
            $0.taskStatus = HostTaskStatus(id: "other", phase: .done)
        }
        world.hub.change(ClusterUpdate.self, world.update?.name ?? "") { $0.annotations[Annotation.retry] = "2" }
        world.run(rounds: 10)
        let retries = ["edge-b", "edge-c"].map { name in
            world.site.get(HostMachine.self, name)?.task?.parameters.retriesFailedImage
        }
        #expect(retries == [true, false])
        #expect(world.site.get(HostMachine.self, "edge-c")?.task?.id.hasSuffix("-2") == true)
    }

    @Test(
        "An update waits for a host that validates an earlier task, unless that host waits for quorum",
        arguments: [false, true])
    func waitsForValidatingHost(waitsForEtcd: Bool) {
        var world = TestWorld.running()
        world.agents.dead = ["b"]
        world.site.change(HostMachine.self, "edge-b") { host in
            host.task = HostTask(id: "update-old-1", type: .reboot, target: host.running, epoch: 2, leaseTransitions: 0)
            let phase = HostTaskStatus.Phase.validating
            let reason: HostTaskStatus.Reason? = waitsForEtcd ? .waitingForDatastore : nil
            host.taskStatus = HostTaskStatus(id: "update-old-1", phase: phase, reason: reason)
        }
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.hostPhases["c"] == "Prepared" }
        let time = world.now
        world.site.change(Node.self, "c") {
            $0.set(Condition(.ready, .isFalse, reason: "KubeletNotReady"), now: time)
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

    @Test("A halted update that is aborted as the next one starts is superseded, even while a host is down")
    func abortedUpdateIsSuperseded() {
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
    func countsEarlierTaskAsUnavailable() {
        var world = TestWorld.running(workers: ["v", "w"])
        let former = world.site.get(HostMachine.self, "edge-b")?.running
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 120) { $0.hostPhases["v"] == "Applying" }
        world.agents.dead = ["v"]
        let time = world.now
        world.site.change(Node.self, "v") { $0.set(Condition(.ready, .isTrue, reason: "KubeletReady"), now: time) }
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

    @Test("A revert waits for the host that the halted update took down, and reverts it too")
    func revertIncludesAbsentHost() {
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
