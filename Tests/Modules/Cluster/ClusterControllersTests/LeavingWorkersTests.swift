import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

/// When workers may leave their pool: those that are lost, and those that are still needed.
@Suite struct LeavingWorkersTests {
    @Test("A lost worker can leave its pool during the update that waits for it")
    func lostWorkerLeaves() {
        var world = TestWorld.running(workers: ["w", "v"])
        world.powerOff("w")
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 150) { $0.waitReasons.contains("MaxUnavailable") }
        let remedy = "w comes back, or its pool no longer names it, or the pool's maxUnavailable is raised"
        #expect(world.remedies(of: "MaxUnavailable") == [remedy])
        world.setHosts(["v"], pool: 1)
        world.run(rounds: 150) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
        #expect(world.members == ["a", "b", "c", "v"])
    }

    @Test("Replaced workers stay while more than maxUnavailable hosts would be missing without them")
    func keepsWorkersUntilSuccessorsJoin() {
        var world = TestWorld.running(workers: ["w", "v"])
        world.agents.dead = ["x", "y"]
        world.setHosts(["x", "y"], pool: 1)
        world.run(rounds: 100)
        let left = ["w", "v"].filter(world.members.contains)
        #expect(left.count == 1, "maxUnavailable is 1")
        #expect(world.remedies(of: "WaitingForSuccessor") == ["y is available, or the pool no longer names it"])
        world.agents.dead = []
        world.run(rounds: 100) { $0.members == ["a", "b", "c", "x", "y"] }
        #expect(world.members == ["a", "b", "c", "x", "y"], "\(world.waitReasons)")
    }

    /// Returns a cluster whose second worker, v, went off while it was joining.
    private func withLostJoiningWorker() -> TestWorld {
        var world = TestWorld.running(workers: ["w"])
        world.setHosts(["w", "v"], pool: 1)
        world.run(rounds: 10) { $0.site.get(HostMachine.self, "edge-v")?.isProvisioned == true }
        world.agents.dead = ["v"]
        world.run(rounds: 5)
        return world
    }

    @Test("A worker that went off while joining does not hold up an update once it is removed from its pool")
    func joiningWorkerLeaves() {
        var world = withLostJoiningWorker()
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 150) { $0.waitReasons.contains("HostJoining") }
        #expect(world.waitReasons.contains("HostJoining"))
        world.setHosts(["w"], pool: 1)
        world.run(rounds: 20) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
    }

    @Test("An aborted update ends without a lost worker once that is removed from its pool")
    func abortsWithoutLostWorker() {
        var world = TestWorld.running(workers: ["w"])
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 150) { world in
            let task = world.site.get(HostMachine.self, "edge-w")?.task
            return task?.type == .repave && task?.gate == .proceed
        }
        world.powerOff("w")
        world.hub.change(ClusterUpdate.self, world.update?.name ?? "") { $0.json["spec", "aborted"] = true }
        world.run(rounds: 70)
        #expect(world.update?.phase == .progressing && world.waitReasons.contains("Aborting"))
        world.removeWorkerPools()
        world.run(rounds: 20) { $0.update?.phase == .aborted }
        #expect(world.update?.phase == .aborted, "\(world.waitReasons)")
    }

    @Test("A worker lost while rebooting to join does not hold up an update once it is removed from its pool")
    func rebootedWorkerLeaves() {
        var world = withLostJoiningWorker()
        let time = world.now
        world.site.change(HostMachine.self, "edge-v") {
            // While its new slot is on trial, a host reports the target state as running.
            $0.running = $0.task?.target
            $0.taskStatus = HostTaskStatus(id: $0.task?.id ?? "", phase: .rebooting, since: time)
        }
        #expect(world.site.get(HostMachine.self, "edge-v")?.running != nil)
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 10)
        #expect(world.waitReasons.contains("HostPending"), "\(world.waitReasons)")
        world.setHosts(["w"], pool: 1)
        world.run(rounds: 150) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
    }

    /// Starts an update of three workers, the first of which goes down and does not come back for now.
    private func loseOne(of world: inout TestWorld) throws -> (down: String, others: [String]) {
        func hasProceeded(_ host: HostMachine) -> Bool {
            host.role == .worker && host.task?.type == .repave && host.task?.gate == .proceed
        }
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 150) { $0.site.snapshot.list(HostMachine.self).contains(where: hasProceeded) }
        let down = try #require(world.site.snapshot.list(HostMachine.self).first(where: hasProceeded)).hostName
        world.agents.dead = [down]
        return (down, ["u", "v", "w"].filter { $0 != down })
    }

    @Test("During an abort, no available worker leaves while another one is down because of the update")
    func keepsAvailableWorkersDuringAbort() throws {
        var world = TestWorld.running(workers: ["u", "v", "w"])
        let (down, others) = try loseOne(of: &world)
        world.setHosts([down, others[0]], pool: 1)
        world.run(rounds: 3)
        world.hub.change(ClusterUpdate.self, world.update?.name ?? "") { $0.json["spec", "aborted"] = true }
        world.run(rounds: 10)
        #expect(world.members == ["a", "b", "c", "u", "v", "w"])
        #expect(world.waitReasons.contains("Aborting") && world.waitReasons.contains("UpdateInProgress"))
        let remedy =
            "the hosts that the update \(world.update?.name ?? "") is changing finish or roll back, or workers among "
            + "them leave their pools"
        #expect(world.remedies(of: "UpdateInProgress") == [remedy])
        world.agents.dead = []
        world.run(rounds: 30) { $0.members.count == 5 }
        #expect(world.update?.phase == .aborted, "\(world.waitReasons)")
        #expect(world.members == ["a", "b", "c"] + [down, others[0]].sorted())
    }

    @Test("During a pause, no available worker leaves while another one is down, and the remedy names that host")
    func keepsAvailableWorkersDuringPause() throws {
        var world = TestWorld.running(workers: ["u", "v", "w"])
        let (down, others) = try loseOne(of: &world)
        world.hub.change(ClusterUpdate.self, world.update?.name ?? "") { $0.json["spec", "paused"] = true }
        world.run(rounds: 10) { $0.update?.phase == .paused }
        world.setHosts([down, others[0]], pool: 1)
        world.run(rounds: 10)
        #expect(world.members == ["a", "b", "c", "u", "v", "w"])
        let remedy = "\(down) comes back, or its pool no longer names it, or the pool's maxUnavailable is raised"
        #expect(world.remedies(of: "MaxUnavailable") == [remedy])
        world.setHosts([others[0]], pool: 1)
        world.run(rounds: 120) { $0.members.count == 4 }
        #expect(world.members == ["a", "b", "c", others[0]], "\(world.waitReasons)")
    }

    @Test("An update disrupts no worker while another one is being drained to leave the pool")
    func waitsForLeavingWorkers() {
        var world = TestWorld.running(workers: ["w", "v"])
        world.addPod("held", on: "v")
        world.setBudget("held")
        world.setHosts(["w"], pool: 1)
        world.run(rounds: 10) { $0.waitReasons.contains("EvictionRefused") }
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 150) { $0.waitReasons.contains("MaxUnavailable") }
        let remedy = "v has left the pool, or the pool's maxUnavailable is raised"
        #expect(world.remedies(of: "MaxUnavailable") == [remedy])
        world.run(rounds: 5)
        #expect(world.site.get(Node.self, "w")?.isUnschedulable == false)
        world.setBudget("held", disruptionsAllowed: 1)
        world.run(rounds: 60) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
        #expect(world.members == ["a", "b", "c", "w"])
    }

    @Test("A worker that an update is draining is uncordoned when another one starts to leave the pool")
    func yieldsToLeavingWorker() throws {
        var world = TestWorld.running(workers: ["w", "v"])
        for host in ["w", "v"] { world.addPod("held-\(host)", on: host) }
        for host in ["w", "v"] { world.setBudget("held-\(host)") }
        world.approveUpdate(of: "os", to: "2.0.0")
        func drained(_ world: TestWorld) -> [String] {
            world.site.snapshot.list(Node.self).filter(\.isUnschedulable).map(\.name)
        }
        world.run(rounds: 150) { $0.waitReasons.contains("EvictionRefused") }
        let first = try #require(drained(world).first)
        let other = first == "w" ? "v" : "w"
        let time = world.now
        world.site.change(Machine.self, "edge-\(other)") {
            $0.json["metadata", "deletionTimestamp"] = .string(time.rfc3339)
        }
        world.run(rounds: 5)
        #expect(drained(world) == [other])
        #expect(world.waitReasons.contains("MaxUnavailable"))
    }

    @Test(
        "A worker that leaves waits for its volumes to be detached, except those of pods that stay",
        arguments: ["detached", "timed out"])
    func detachesVolumes(end: String) {
        var world = TestWorld.running(workers: ["w", "v"])
        var pod = Pod(namespace: "web", name: "logs")
        pod.nodeName = "v"
        pod.json["metadata", "ownerReferences"] = [
            ["apiVersion": "apps/v1", "kind": "DaemonSet", "name": "logs", "uid": "logs", "controller": true]
        ]
        pod.json["spec", "volumes"] = [["name": "data", "persistentVolumeClaim": ["claimName": "logs"]]]
        world.site.put(pod)
        world.site.change(Node.self, "v") {
            $0.json["status", "volumesAttached"] = [["name": "of logs"], ["name": "of another pod"]]
        }
        world.setHosts(["w"], pool: 1)
        world.run(rounds: 20)
        #expect(world.waitReasons.contains("VolumesAttached"))
        #expect(world.members == ["a", "b", "c", "v", "w"])
        if end == "detached" {
            world.site.change(Node.self, "v") { $0.json["status", "volumesAttached"] = [["name": "of logs"]] }
        } else {
            world.site.change(Machine.self, "edge-v") {
                $0.json["spec", "deletion"] = ["nodeVolumeDetachTimeoutSeconds": 60]
            }
        }
        world.run(rounds: 30) { $0.members.count == 4 }
        #expect(world.members == ["a", "b", "c", "w"], "\(world.waitReasons)")
    }

    @Test("Unreachable workers leave their pool together, but only after a grace period")
    func removesUnreachableWorkersTogether() {
        var world = TestWorld.running(workers: ["w", "v"])
        for host in ["w", "v"] { world.powerOff(host) }
        world.removeWorkerPools()
        world.run(rounds: 30)
        #expect(world.members.count == 5 && !world.site.snapshot.list(Machine.self).contains(where: \.isDeleting))
        world.run(rounds: 90) { $0.members.count < 5 }
        #expect(world.members == ["a", "b", "c"], "\(world.waitReasons)")
    }

    /// Runs only `MachineReconciler`: the others would add the host to `pendingReset` before it could return.
    @Test("A worker that returns just as it is marked as dead gets no new pods, and is drained")
    func drainsWorkerThatReturns() throws {
        var world = TestWorld.running(workers: ["w"])
        world.addPod("held", on: "w")
        world.setBudget("held")
        world.powerOff("w")
        let lastReport = world.now
        let time = lastReport + HealthThresholds.unreachableAfter
        world.site.change(Machine.self, "edge-w") {
            $0.set(Condition(.nodeReady, .unknown, reason: "NodeStatusUnknown"), now: lastReport)
            $0.json["metadata", "deletionTimestamp"] = .string(time.rfc3339)
        }
        let reconciler = MachineReconciler(term: LeadershipTerm(transitions: 1))
        let machine = Machine.key(namespace: "site", name: "edge-w")
        var snapshot = world.site.snapshot
        snapshot.watchedSince = time - .seconds(60)
        let kept = reconciler.reconcile(machine, in: snapshot, now: time)
        #expect(!kept.mutations.contains { $0.target?.kind == HostMachine.groupKind }, "its clock was set a minute ago")
        let markedDead = reconciler.reconcile(machine, in: world.site.snapshot, now: time)
        for mutation in markedDead.mutations { try world.site.perform(mutation, now: time) }
        #expect(world.site.get(HostMachine.self, "edge-w")?.isDeleting == true)
        #expect(world.site.get(Node.self, "w")?.isUnschedulable == true)
        world.powerOn("w")
        let returned = reconciler.reconcile(machine, in: world.site.snapshot, now: time)
        #expect(returned.waits.map(\.reason) == [.evictionRefused])
    }
}
