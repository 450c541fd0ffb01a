import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import HubSync
import Testing

/// Hosts that a site releases without having seen their reset, and clusters that are deleted at any time.
@Suite struct PendingResetTests {
    private func consumer(of host: String, _ world: TestWorld) -> String? {
        world.hub.get(EdgeHost.self, host)?.consumerCluster
    }

    @Test("A worker that is off when it is removed is released after five minutes, and reset when it comes back")
    func resetsWorkerOnReturn() {
        var world = TestWorld.running(workers: ["w"])
        world.powerOff("w")
        world.setHosts([], pool: 1)
        world.run(rounds: 50)
        #expect(world.site.get(Machine.self, "edge-w") != nil, "five minutes have not passed")
        world.run(rounds: 30)
        #expect(world.site.get(Machine.self, "edge-w") == nil)
        #expect(world.site.get(Node.self, "w") == nil)
        #expect(consumer(of: "w", world) == "edge", "the host may still run the cluster")
        #expect(world.waitReasons == ["HostNotReset"])

        world.site.put(Node(name: "w"))
        world.run(rounds: 2)
        #expect(
            world.site.get(Node.self, "w")?.isUnschedulable == true,
            "no pods are scheduled to a host that awaits its reset")

        world.agents.dead = []
        world.run(rounds: 5)
        #expect(world.hub.snapshot.list(HostMachine.self).isEmpty)
        #expect(world.site.get(Node.self, "w") == nil, "the Node that it registered when it booted is deleted")
        #expect(consumer(of: "w", world) == nil)
        #expect(world.waitReasons == [])
        #expect(world.pendingWrites(of: world.site) == [])
        #expect(world.pendingWrites(of: world.hub) == [])
    }

    @Test("A host that has no node yet is released after five minutes if it loses power during its reset")
    func releasesHostLostDuringReset() {
        var world = TestWorld.running()
        world.addWorker()
        world.run(rounds: 10) { $0.site.get(HostMachine.self, "edge-w")?.isProvisioned == true }
        world.agents.dead = ["w"]
        world.run(rounds: 5)
        world.setHosts([], pool: 1)
        world.run(rounds: 10) { $0.site.get(HostMachine.self, "edge-w")?.task?.type == .reset }
        let moment = world.now
        world.site.change(HostMachine.self, "edge-w") {
            $0.taskStatus = HostTaskStatus(id: $0.task?.id ?? "", phase: .applying, since: moment)
        }
        world.run(rounds: 40)
        #expect(world.site.get(Machine.self, "edge-w") != nil, "five minutes have not passed")
        world.run(rounds: 30)
        #expect(world.site.get(Machine.self, "edge-w") == nil)
        #expect(world.waitReasons == ["HostNotReset"])
    }

    @Test("A host that joined and was removed while the link was down is reset before it is free")
    func resetsUnreportedMember() {
        var world = TestWorld.running(workers: ["w"])
        world.register("x")
        world.linkIsUp = false
        world.setHosts(["w", "x"], pool: 1)
        world.run(rounds: 5)
        // The last state that the site receives.
        let accepted = world.edgeCluster.status
        world.site.change(EdgeCluster.self, "edge") { cluster in
            for field in ["pools", "observedGeneration"] { cluster.json["status", field] = accepted[field] }
        }
        world.setHosts(["w"], pool: 1)
        world.run(rounds: 60)
        #expect(world.site.get(Machine.self, "edge-x")?.isTrue(.ready) == true)
        let known = world.edgeCluster.status["members"]?.stringList
        #expect(known == ["a", "b", "c", "w"], "the site has not reported x")
        #expect(consumer(of: "x", world) == "edge", "its site may have made it a member")
        world.linkIsUp = true
        world.run(rounds: 60) { consumer(of: "x", $0) == nil }
        #expect(consumer(of: "x", world) == nil)
        #expect(world.site.get(HostMachine.self, "edge-x") == nil)
    }

    @Test("A host that never joined is free at once, even while its cluster is paused for a pivot")
    func freesHostDuringPivot() {
        var world = TestWorld(controlPlane: ["a"], workers: ["w"])
        world.linkIsUp = false
        world.run { PivotStatus(of: $0.edgeCluster)?.step == .sealed }
        #expect(consumer(of: "w", world) == "edge")
        world.setHosts([], pool: 1)
        world.run(rounds: 5)
        #expect(PivotStatus(of: world.edgeCluster)?.step == .sealed)
        #expect(consumer(of: "w", world) == nil)
        #expect(consumer(of: "a", world) == "edge")
    }

    @Test("A host that is added again before its reset joins only after the reset")
    func rejoinsAfterReset() {
        var world = TestWorld.running(workers: ["w"])
        world.powerOff("w")
        world.setHosts([], pool: 1)
        world.run(rounds: 90)
        world.setHosts(["w"], pool: 1)
        world.run(rounds: 10)
        #expect(world.site.get(Machine.self, "edge-w") == nil)
        world.agents.dead = []
        world.run(rounds: 30) { $0.site.get(HostMachine.self, "edge-w")?.running != nil }
        #expect(world.site.get(HostMachine.self, "edge-w")?.running != nil)
        world.run(rounds: 5)
        #expect(world.waitReasons == [])
    }

    @Test("A site cannot have a host of another cluster reset")
    func ignoresForeignHost() {
        var world = TestWorld.running()
        world.register("x")
        world.hub.change(EdgeHost.self, "x") { $0.consumerCluster = "other" }
        world.site.change(EdgeCluster.self, "edge") { $0.json["status", "pendingReset"] = ["x"] }
        world.run(rounds: 5)
        #expect(!world.hub.log.contains("create HostMachine edge-x-reset"))
        #expect(consumer(of: "x", world) == "other")
        #expect(!world.waitReasons.contains("HostNotReset"), "no wait is reported either")
    }

    @Test("A host that reports that it belongs to another cluster is released without a reset")
    func releasesHostOfAnotherCluster() {
        var world = TestWorld.running(workers: ["w"])
        world.powerOff("w")
        world.setHosts([], pool: 1)
        world.run(rounds: 80)
        let reset = world.hub.snapshot.list(HostMachine.self).first { $0.hostName == "w" }
        #expect(reset?.task?.parameters.cluster == "edge")
        world.hub.change(HostMachine.self, reset?.name ?? "") {
            $0.taskStatus = HostTaskStatus(
                id: $0.task?.id ?? "", phase: .refused, reason: .belongsToAnotherCluster)
        }
        world.run(rounds: 5)
        #expect(consumer(of: "w", world) == nil, "\(world.waitReasons)")
    }

    @Test(
        "A Reset task gets an epoch above the one that the host has seen, if that epoch is plausible",
        arguments: [(40, 41), (Int.max, nil)])
    func raisesResetEpoch(seen: Int, epoch: Int?) {
        var world = TestWorld.running(workers: ["w"])
        world.powerOff("w")
        world.setHosts([], pool: 1)
        world.run(rounds: 80)
        let name = world.hub.snapshot.list(HostMachine.self).first { $0.hostName == "w" }?.name ?? ""
        world.hub.change(HostMachine.self, name) {
            $0.taskStatus = HostTaskStatus(id: $0.task?.id ?? "", phase: .refused, reason: .staleFencingToken)
            $0.json["status", "epoch"] = JSONValue(seen)
        }
        let before = world.hub.get(HostMachine.self, name)?.task?.epoch
        world.run(rounds: 3)
        #expect(world.hub.get(HostMachine.self, name)?.task?.epoch == epoch ?? before)
    }

    @Test("A site cannot delete the HostMachine that resets another cluster's host, even if its name matches")
    func keepsForeignResetMachine() {
        var world = TestWorld.running()
        var reset = HostMachine(namespace: "site", name: "edge-2-x-reset")
        (reset.clusterName, reset.hostName, reset.role) = ("edge-2", "x", .worker)
        world.hub.put(reset)
        world.site.change(EdgeCluster.self, "edge") { $0.json["status", "pendingReset"] = ["2-x"] }
        world.run(rounds: 5)
        #expect(world.hub.log.allSatisfy { $0 != "delete HostMachine edge-2-x-reset" })
        #expect(world.hub.get(HostMachine.self, "edge-2-x-reset")?.isDeleting == false)
    }

    @Test("The hub resets the control plane of a deleted cluster, since the site's API server goes with it")
    func resetsControlPlane() {
        var world = TestWorld.running(workers: ["w"])
        world.deleteCluster()
        var resetAtSite: Set<String> = []
        world.run(rounds: 60) { world in
            let resetting = world.site.snapshot.list(HostMachine.self).filter { $0.task?.type == .reset }
            resetAtSite.formUnion(resetting.map(\.hostName))
            return world.hub.get(EdgeCluster.self, "edge") == nil
        }
        #expect(resetAtSite == ["w"])
        #expect(world.hub.get(EdgeCluster.self, "edge") == nil)
        #expect(["a", "b", "c", "w"].allSatisfy { consumer(of: $0, world) == nil })
        #expect(world.hub.snapshot.list(HostMachine.self).isEmpty)
    }

    @Test("A cluster that is deleted during its pivot is torn down by the hub")
    func deletesDuringPivot() {
        var world = TestWorld(controlPlane: ["a"])
        for _ in 0..<30 where PivotStatus(of: world.edgeCluster)?.step != .sealed { world.step(pivots: false) }
        #expect(PivotStatus(of: world.edgeCluster)?.step == .sealed)
        world.deleteCluster()
        world.run(rounds: 30) { $0.hub.get(EdgeCluster.self, "edge") == nil }
        #expect(world.hub.get(EdgeCluster.self, "edge") == nil, "\(world.waitReasons)")
        #expect(consumer(of: "a", world) == nil)
        #expect(PivotKinds.all.allSatisfy { world.hub.snapshot.list($0).isEmpty })
    }

    @Test("A cluster that is deleted before its pivot finally waits only for the reset of a lost host")
    func awaitsLostHostBeforePivot() {
        var world = TestWorld(controlPlane: ["a"])
        world.run { $0.hub.get(HostMachine.self, "edge-a")?.task != nil }
        world.agents.dead = ["a"]
        world.deleteCluster()
        world.run(rounds: 90)
        #expect(world.hub.get(Cluster.self, "edge") == nil)
        #expect(world.waitReasons == ["HostNotReset"])
    }

    @Test("A failed removal of an etcd member is retried automatically")
    func retriesRemoval() {
        var world = TestWorld.running()
        world.agents.failing[.removeDatastoreMember] = 2
        world.site.change(Machine.self, "edge-c") { $0.json["metadata", "deletionTimestamp"] = "2026-01-01T00:00:00Z" }
        world.run(rounds: 30) { $0.waitReasons.contains("MemberRemovalFailed") }
        #expect(world.waitReasons.contains("MemberRemovalFailed"), "\(world.waitReasons)")
        // The pool still names the host, which comes back as a new Machine.
        let isRemoved = { (world: TestWorld) in world.site.get(Machine.self, "edge-c")?.isDeleting != true }
        world.run(rounds: 90, until: isRemoved)
        #expect(world.agents.failing[.removeDatastoreMember] == 0 && isRemoved(world), "\(world.waitReasons)")
    }

    @Test("No member leaves etcd while an update may have another control-plane host down")
    func defersRemovalDuringUpdate() {
        var world = TestWorld.running(["a", "b", "c", "d", "e"])
        world.approveUpdate(of: "os", to: "2.0.0")
        let isUnderWay = { (world: TestWorld) in
            world.site.snapshot.list(HostMachine.self).contains { $0.taskStatus?.phase == .applying }
        }
        world.run(rounds: 60, until: isUnderWay)
        let all = world.site.snapshot.list(HostMachine.self)
        let busy = all.first { $0.taskStatus?.phase == .applying }?.hostName ?? ""
        world.agents.dead = [busy]
        let other = ["d", "e"].first { $0 != busy } ?? ""
        world.site.change(Machine.self, "edge-\(other)") {
            $0.json["metadata", "deletionTimestamp"] = "2026-01-01T00:00:00Z"
        }
        var removals = 0
        world.run(rounds: 20) { world in
            let removing = world.site.snapshot.list(HostMachine.self).filter { $0.task?.type == .removeDatastoreMember }
            removals += removing.count
            return false
        }
        #expect(removals == 0)
        #expect(world.waitReasons.contains("WaitingForHost"), "\(world.waitReasons)")
        world.agents.dead = []
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
    }

    @Test(
        "A dead member can leave etcd while another host is stuck, or reports that it waits", arguments: [true, false])
    func removesDeadMemberDuringUpdate(reportsWait: Bool) {
        var world = TestWorld.running()
        world.edit { $0.json["spec", "update"] = ["validateLimit": "10m"] }
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 60) { world in
            world.site.snapshot.list(HostMachine.self).contains { $0.taskStatus?.phase == .applying }
        }
        let all = world.site.snapshot.list(HostMachine.self)
        let busy = all.first { $0.taskStatus?.phase == .applying }?.hostName ?? ""
        let dead = all.map(\.hostName).first { $0 != busy } ?? ""
        // Of the three members, only the dead one can leave without losing the quorum.
        world.agents.dead = [busy]
        world.powerOff(dead)
        world.site.change(Machine.self, "edge-\(dead)") {
            $0.json["metadata", "deletionTimestamp"] = "2026-01-01T00:00:00Z"
        }
        let isRemoving = { (world: TestWorld) in
            world.site.snapshot.list(HostMachine.self).contains { $0.task?.type == .removeDatastoreMember }
        }
        world.run(rounds: 90, until: isRemoving)
        #expect(!isRemoving(world) && world.waitReasons.contains("WaitingForHost"), "\(world.waitReasons)")
        if reportsWait {
            world.site.change(HostMachine.self, "edge-\(busy)") {
                $0.json["status", "task", "reason"] = "WaitingForDatastore"
            }
        }
        world.run(rounds: reportsWait ? 5 : 60, until: isRemoving)
        #expect(isRemoving(world), "\(world.waitReasons)")
    }

    @Test("A node that registered once more before its host was reset is deleted once it is unreachable, and no other")
    func deletesAbandonedNode() {
        var world = TestWorld.running()
        for (name, isAdmitted) in [("gone", false), ("foreign", true)] {
            var node = Node(name: name)
            let taint: JSONValue = ["key": .string(WellKnown.uninitializedNode), "effect": "NoSchedule"]
            if !isAdmitted { node.spec = ["taints": [taint]] }
            node.set(Condition(.ready, .isTrue, reason: "KubeletReady"), now: world.now)
            world.site.put(node)
        }
        world.run(rounds: 5)
        #expect(world.site.get(Node.self, "gone") != nil)
        let now = world.now
        for name in ["gone", "foreign"] {
            world.site.change(Node.self, name) {
                $0.set(Condition(.ready, .unknown, reason: "NodeStatusUnknown"), now: now)
            }
        }
        world.run(rounds: 5)
        #expect(world.site.get(Node.self, "gone") == nil && world.site.get(Node.self, "foreign") != nil)
    }
}
