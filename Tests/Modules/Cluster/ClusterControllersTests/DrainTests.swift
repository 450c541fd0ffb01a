import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

/// How an update cordons and drains hosts.
@Suite struct DrainTests {
    @Test("A host that rolled back is uncordoned before its node is ready, because nothing would do it later")
    func uncordonsFailedHostBeforeReady() {
        var world = TestWorld.running()
        world.agents.faults["b"] = .reverts(.host)
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.update?.phase == .halted }
        let name = world.update?.name ?? ""
        world.site.change(Node.self, "b") { node in
            node.set(Condition(.ready, .unknown, reason: "NodeStatusUnknown"), now: world.now)
            node.isUnschedulable = true
            node.annotations[Annotation.cordonedBy] = name
        }
        world.hub.change(ClusterUpdate.self, name) { $0.json["spec", "aborted"] = true }
        world.run { $0.update?.phase == .aborted }
        #expect(world.update?.phase == .aborted)
        #expect(world.site.snapshot.list(Node.self).allSatisfy { !$0.isUnschedulable })
    }

    @Test("An update lifts a cordon that an earlier update left behind, and none that an operator has set")
    func liftsLeftoverCordon() {
        var world = TestWorld.running()
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 120) { $0.update?.phase == .completed }
        let name = world.update?.name ?? ""
        world.site.change(Node.self, "b") { node in
            node.isUnschedulable = true
            node.annotations[Annotation.cordonedBy] = name
        }
        world.site.change(Node.self, "c") { $0.isUnschedulable = true }
        world.approveUpdate(of: "os", to: "3.0.0")
        world.run(rounds: 120) { $0.hub.snapshot.list(ClusterUpdate.self).allSatisfy { $0.phase == .completed } }
        let cordoned = world.site.snapshot.list(Node.self).filter(\.isUnschedulable).map(\.name)
        #expect(cordoned == ["c"])
    }

    @Test("Pods are listed again once a node is cordoned, since their watch may lag behind that of the nodes")
    func relistsPodsAfterCordon() {
        var world = TestWorld.running()
        world.maintain("b")
        world.step()
        let outcome = world.disruptionOutcome
        #expect(outcome.mutations.contains { $0.target == Node.key(name: "b") }, "\(outcome.mutations)")
        #expect(outcome.relists == [Pod.groupKind])
    }

    @Test("A pod that a budget protects is reported with the budget, and the rollout halts at the drain timeout")
    func respectsBudgets() {
        var world = TestWorld.running()
        world.edit { $0.json["spec", "update"] = ["drainTimeout": "60s"] }
        world.addPod("free", on: "b")
        world.addPod("held", on: "b")
        world.setBudget("held")
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.waitReasons.contains("EvictionRefused") }
        let waits = world.update?.json["status", "waits"]?.arrayValue ?? []
        let refusal = waits.first { $0["reason"]?.stringValue == "EvictionRefused" }?["message"]?.stringValue ?? ""
        #expect(refusal.contains("web/held") && refusal.contains("PodDisruptionBudget web/held"))
        #expect(world.site.log.contains("evict Pod free"))
        #expect(!world.site.log.contains("evict Pod held"))
        world.run { $0.update?.phase == .halted }
        #expect(world.update?.condition(.halted)?.reason == "DrainTimeout")
        world.run(rounds: 3)
        #expect(world.site.snapshot.list(Node.self).allSatisfy { !$0.isUnschedulable })
    }

    @Test("The drain of a node that a user has cordoned has a time limit too, and leaves the user's cordon")
    func drainsCordonedNodes() {
        var world = TestWorld.running()
        world.edit { $0.json["spec", "update"] = ["drainTimeout": "60s"] }
        world.site.change(Node.self, "b") { $0.isUnschedulable = true }
        world.addPod("held", on: "b")
        world.setBudget("held")
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.hostPhases["b"] == "Draining" }
        world.run { $0.update?.phase == .halted }
        #expect(world.update?.condition(.halted)?.reason == "DrainTimeout", "\(world.waitReasons)")
        world.run(rounds: 3)
        let node = world.site.get(Node.self, "b")
        #expect(node?.isUnschedulable == true && node?.annotation(Annotation.cordonedBy) == nil)
    }

    @Test("A drain times out although a flapping neighbour keeps interrupting it")
    func timesOutDespiteInterruptions() {
        var world = TestWorld.draining(timeout: "60s")
        for _ in 0..<4 {
            // Half of the time limit.
            world.run(rounds: 6)
            world.powerOff("c")
            world.run(rounds: 2)
            world.powerOn("c")
        }
        #expect(world.update?.phase == .halted, "\(world.waitReasons)")
        #expect(world.update?.condition(.halted)?.reason == "DrainTimeout")
    }

    @Test("A drained host is uncordoned while another member is unhealthy, and its next drain has a new timeout")
    func finishedDrainResetsTimeout() {
        var world = TestWorld.draining(timeout: "60s")
        world.site.change(HostMachine.self, "edge-c") { $0.json["status", "datastore", "healthy"] = false }
        world.setBudget("held", disruptionsAllowed: 1)
        // Twice the time limit.
        world.run(rounds: 24)
        #expect(world.site.get(Node.self, "b")?.isUnschedulable == false)
        #expect(world.waitReasons.contains("QuorumAtRisk"), "\(world.waitReasons)")
        world.addPod("held", on: "b")
        world.setBudget("held")
        world.site.change(HostMachine.self, "edge-c") { $0.json["status", "datastore", "healthy"] = true }
        world.run { $0.waitReasons.contains("EvictionRefused") }
        world.run(rounds: 3)
        #expect(world.update?.phase == .progressing, "\(world.waitReasons)")
    }

    @Test("A drain does not time out at once if the clock of the next leader is ahead")
    func drainsUnderFastClock() {
        var world = TestWorld.draining(timeout: "60s")
        world.now = world.now + .seconds(3600)
        world.changeLeader(transitions: 2)
        world.run(rounds: 3)
        #expect(world.update?.phase == .progressing, "\(world.waitReasons)")
        world.run(rounds: 20)
        #expect(world.update?.condition(.halted)?.reason == "DrainTimeout", "\(world.waitReasons)")
    }

    @Test("Without a drain timeout, the rollout waits for as long as a budget protects a pod")
    func drainsWithoutLimit() {
        var world = TestWorld.draining(timeout: "0s")
        // Longer than the default limit.
        world.now = world.now + .seconds(3600)
        world.run(rounds: 3)
        #expect(world.update?.phase == .progressing)
        #expect(world.waitReasons.contains("EvictionRefused"))
    }

    @Test(
        "An unhealthy pod is evicted despite its budget where the eviction API allows it",
        arguments: [
            ("Pending", false, 0, nil, true), ("Running", false, 1, nil, true), ("Running", false, 0, nil, false),
            ("Running", false, 0, "AlwaysAllow", true), ("Running", true, 1, "AlwaysAllow", false),
        ] as [(String, Bool, Int, String?, Bool)])
    func evictsBrokenPods(phase: String, isReady: Bool, healthy: Int, policy: String?, isEvicted: Bool) {
        var world = TestWorld.running()
        world.addPod("held", on: "b", phase: phase, isReady: isReady)
        world.setBudget("held", healthy: healthy, policy: policy)
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.waitReasons.contains("EvictionRefused") || $0.site.log.contains("evict Pod held") }
        #expect(world.site.log.contains("evict Pod held") == isEvicted)
        #expect(world.waitReasons.contains("EvictionRefused") != isEvicted)
    }

    @Test("A pod that waits for another pod's eviction is not reported as blocked by its budget")
    func queuesEvictions() throws {
        var world = TestWorld.draining()
        var other = Pod(namespace: "web", name: "other")
        other.labels = ["app": "held"]
        other.nodeName = "b"
        other.json["status", "phase"] = "Running"
        other.set(Condition(.ready, .isTrue, reason: "Test"), now: world.now)
        world.site.put(other)
        world.setBudget("held", disruptionsAllowed: 1, healthy: 2)
        let update = try #require(world.update)
        let outcome = ClusterUpdateReconciler(term: LeadershipTerm(transitions: 1))
            .reconcile(update.key, in: world.site.snapshot, now: world.now)
        let evicted = world.disruptionOutcome.mutations.filter { if case .evict = $0 { true } else { false } }
        #expect(evicted.count == 1)
        #expect(outcome.waits.count { $0.reason == .podEvicting } == 2, "\(outcome.waits)")
        #expect(!outcome.waits.contains { $0.reason == .evictionRefused })
    }

    @Test("A pod that tolerates the cordon is evicted only once, although its replacement gets the same node")
    func evictsToleratingPodOnce() {
        var world = TestWorld.running()
        let key = Pod.key(namespace: "web", name: "operator")
        world.addPod("held", on: "b")
        world.setBudget("held")
        world.approveUpdate(of: "os", to: "2.0.0")
        for _ in 0..<20 {
            if world.site.snapshot[key] == nil {
                var pod = Pod(namespace: "web", name: "operator")
                pod.nodeName = "b"
                pod.json["spec", "tolerations"] = [["operator": "Exists"]]
                pod.json["status", "phase"] = "Running"
                world.site.put(pod, now: world.now)
            }
            world.step()
        }
        #expect(world.site.log.count { $0 == "evict Pod operator" } == 1)
        world.setBudget("held", disruptionsAllowed: 1)
        world.run { $0.hostPhases["b"] == "Done" }
        #expect(world.hostPhases["b"] == "Done", "\(world.waitReasons)")
        #expect(world.site.snapshot[key] != nil)
    }

    @Test("A failing probe blocks the next host, but not the host whose drain has made it fail")
    func probeBlocksOnlyNextHost() throws {
        func volume(_ robustness: String) -> Unstructured {
            Unstructured(json: [
                "apiVersion": "longhorn.io/v1beta2", "kind": "Volume",
                "metadata": ["namespace": "storage", "name": "data"], "status": ["robustness": .string(robustness)],
            ])
        }
        var world = TestWorld.running()
        let running = try #require(world.clusterAtSite.currentRevision)
        world.site.put(volume("healthy"))
        world.site.change(ClusterRevision.self, running) { revision in
            var layers = revision.layers
            layers[0].readyToProceed = [
                ReadinessProbe(json: [
                    "name": "resynced", "path": "status.robustness", "equals": "healthy",
                    "object": [
                        "apiVersion": "longhorn.io/v1beta2", "kind": "Volume", "namespace": "storage", "name": "data",
                    ],
                ])
            ]
            revision.json["spec", "layers"] = .array(layers.map(\.json))
        }
        world.addPod("held", on: "b")
        world.setBudget("held")
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.waitReasons.contains("EvictionRefused") }
        world.site.put(volume("degraded"))
        world.setBudget("held", disruptionsAllowed: 1)
        world.run { $0.hostPhases["b"] == "Done" }
        world.run(rounds: 10)
        #expect(world.hostPhases == ["a": "Prepared", "b": "Done", "c": "Prepared"], "\(world.waitReasons)")
        #expect(world.waitReasons.contains("ProbeFailed"))
        world.site.put(volume("healthy"))
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
    }

    @Test("A host that is being drained continues when etcd's leadership moves in the meantime", arguments: ["b", "c"])
    func continuesAfterEtcdElection(next: String) {
        var world = TestWorld.draining()
        elect(next, in: &world)
        world.setBudget("held", disruptionsAllowed: 1)
        world.run(rounds: 160) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
    }

    /// Makes a member the leader of etcd.
    private func elect(_ leader: String, in world: inout TestWorld) {
        for host in ["a", "b", "c"] {
            world.site.change(HostMachine.self, "edge-\(host)") {
                $0.json["status", "datastore", "leader"] = JSONValue(host == leader)
            }
        }
    }

    @Test(
        "A draining host that transfers etcd's leadership is uncordoned if its update stops",
        arguments: ["aborted", "paused", "maintenance"])
    func uncordonsDuringLeadershipTransfer(reason: String) {
        var world = TestWorld.draining()
        elect("b", in: &world)
        let name = world.update?.name ?? ""
        if reason == "maintenance" {
            world.maintain("b")
        } else {
            world.hub.change(ClusterUpdate.self, name) { $0.json["spec", reason] = true }
        }
        // The change reaches the site only after it has assigned the MoveDatastoreLeader task.
        world.step()
        #expect(world.site.get(HostMachine.self, "edge-b")?.task?.type == .moveDatastoreLeader)
        #expect(world.site.get(Node.self, "b")?.isUnschedulable == true)
        world.run(rounds: 5)
        #expect(world.site.get(Node.self, "b")?.isUnschedulable == (reason == "maintenance"))
        #expect(world.site.get(Node.self, "b")?.annotation(Annotation.cordonedBy) != name)
    }

    @Test("A host reboots once its volumes have detached, or the timeout has expired", arguments: [true, false])
    func waitsForVolumes(detaches: Bool) {
        var world = TestWorld.running()
        world.site.change(Node.self, "b") { $0.json["status", "volumesAttached"] = [["name": "data"]] }
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.waitReasons.contains("VolumesAttached") }
        world.run(rounds: 5)
        #expect(world.waitReasons.contains("VolumesAttached"))
        #expect(world.site.get(HostMachine.self, "edge-b")?.task?.gate == .prepare)
        if detaches { world.site.change(Node.self, "b") { $0.json["status", "volumesAttached"] = [] } }
        world.run(rounds: detaches ? 5 : 400) { $0.site.get(HostMachine.self, "edge-b")?.task?.gate == .proceed }
        #expect(world.site.get(HostMachine.self, "edge-b")?.task?.gate == .proceed)
    }
}
