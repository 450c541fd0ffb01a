import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Revisions
import Testing

@Suite struct UpdateTests {
    @Test("No host changes before the update is approved")
    func waitsForApproval() {
        var world = TestWorld.running()
        world.setVariable("os", "2.0.0")
        world.run(rounds: 10)
        #expect(world.update?.phase == .pendingApproval)
        let name = world.update?.name ?? ""
        let remedy = "exactly this revision is approved with `corbel approve \(name) -n site`"
        #expect(world.remedies(of: "PendingApproval") == [remedy])
        #expect(
            world.site.snapshot.list(HostMachine.self).allSatisfy {
                $0.running?.osVersion == "1.0.0" && $0.hasNoUpdateTask
            })
    }

    @Test("An OS upgrade takes one host at a time, and etcd's leader last in the control plane")
    func upgradesHostByHost() {
        var world = TestWorld.running(workers: ["w"])
        world.setVariable("os", "2.0.0")
        world.run(rounds: 3)
        #expect(
            world.update?.plan.hosts.map(\.name) == ["b", "c", "a", "w"], "etcd's leader is last in the plan")
        world.approve()
        var order: [String] = []
        var mostDown = 0
        world.run(rounds: 120) { world in
            let machines = world.site.snapshot.list(HostMachine.self)
            for machine in machines where machine.running?.osVersion == "2.0.0" && !order.contains(machine.hostName) {
                order.append(machine.hostName)
            }
            mostDown = max(mostDown, world.site.snapshot.list(Node.self).filter { !$0.isReady }.count)
            return world.update?.phase == .completed
        }
        #expect(order == ["b", "c", "a", "w"], "a is etcd's leader at first")
        #expect(mostDown == 1)
        #expect(world.update?.phase == .completed)
        #expect(world.clusterAtSite.currentRevision == world.edgeCluster.latestRevision)
        #expect(world.site.snapshot.list(Node.self).allSatisfy { !$0.isUnschedulable })
        world.run(rounds: 5)
        #expect(world.edgeCluster.phase == .running)
        #expect(world.clusterAtSite.healthLevel == "Green")
    }

    @Test("The status records when the update of each host started and ended")
    func recordsHostTimes() throws {
        var world = TestWorld.running(workers: ["w"])
        world.setVariable("os", "2.0.0")
        world.run(rounds: 3)
        let waiting = world.update?.json["status", "hosts"]?.arrayValue ?? []
        #expect(waiting.allSatisfy { $0["startedAt"] == nil && $0["completedAt"] == nil })
        world.approve()
        world.run(rounds: 120) { $0.update?.phase == .completed }
        let status = try #require(world.update?.json["status"])
        func time(_ json: JSONValue, _ field: String) throws -> Timestamp {
            try #require(json[field]?.stringValue.flatMap(Timestamp.init(rfc3339:)), "\(field) of \(json)")
        }
        var last = try time(status, "startedAt")
        let entries = Dictionary(
            grouping: status["hosts"]?.arrayValue ?? [], by: { $0["name"]?.stringValue ?? "" })
        for host in ["b", "c", "a", "w"] {
            let entry = try #require(entries[host]?.first)
            let (started, ended) = (try time(entry, "startedAt"), try time(entry, "completedAt"))
            #expect(last <= started && started < ended, "\(entry)")
            let phases = try (entry["phases"]?.arrayValue ?? []).map { ($0["phase"], try time($0, "since")) }
            #expect(phases.last?.0 == "Done" && phases.count > 2, "\(entry)")
            #expect(zip(phases, phases.dropFirst()).allSatisfy { $0.1 <= $1.1 && $0.0 != $1.0 }, "\(entry)")
            last = ended
        }
        #expect(try last <= time(status, "completedAt"))
    }

    @Test("A change of workloads alone touches no host")
    func rollsWorkloadsOut() {
        var world = TestWorld.running()
        world.approveUpdate(of: "web", to: "two")
        world.run { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed)
        #expect(!world.site.log.contains { $0.contains("HostMachine") || $0.contains("Node") })
        #expect(world.site.log.contains("apply Deployment web"))
        world.run(rounds: 3)
        #expect(world.site.snapshot.list(Machine.self).allSatisfy { $0.isTrue(.upToDate) })
    }

    @Test("A host that has fallen back from the system of the cluster's revision is not up to date")
    func bootFallbackIsNotUpToDate() {
        var world = TestWorld.running(workers: ["w"])
        world.site.change(HostMachine.self, "edge-w") { $0.running?.osDigest = "the one before" }
        world.run(rounds: 3)
        let machines = world.site.snapshot.list(Machine.self)
        #expect(machines.filter { !$0.isTrue(.upToDate) }.map(\.name) == ["edge-w"])
    }

    @Test("An update that is approved while the link is down is not superseded, since the site may have started it")
    func keepsUpdateApprovedOffline() {
        var world = TestWorld.running()
        world.setVariable("os", "2.0.0")
        world.run(rounds: 3)
        world.linkIsUp = false
        world.approve()
        world.setVariable("os", "3.0.0")
        world.run(rounds: 10)
        #expect(world.hub.snapshot.list(ClusterUpdate.self).map(\.phase) == [.pendingApproval])
        world.linkIsUp = true
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.site.snapshot.list(HostMachine.self).allSatisfy { $0.running?.osVersion == "2.0.0" })
        world.run(rounds: 5)
        #expect(world.hub.snapshot.list(ClusterUpdate.self).map(\.phase) == [.completed, .pendingApproval])
    }

    @Test("A paused rollout starts no host, and continues when it is resumed")
    func pausesAndResumes() {
        var world = TestWorld.running()
        world.setVariable("os", "2.0.0")
        world.run(rounds: 3)
        let name = world.update?.name ?? ""
        world.approve()
        world.step()
        world.hub.change(ClusterUpdate.self, name) { $0.json["spec", "paused"] = true }
        world.run(rounds: 30)
        #expect(world.update?.phase == .paused)
        #expect(world.site.snapshot.list(HostMachine.self).allSatisfy { $0.running?.osVersion == "1.0.0" })
        world.hub.change(ClusterUpdate.self, name) { $0.json["spec", "paused"] = false }
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed)
    }

    @Test("A rollout that loses its approval takes no more hosts down, leaves none cordoned, and can be approved again")
    func losesApproval() {
        var world = TestWorld.draining()
        #expect(world.site.get(Node.self, "b")?.isUnschedulable == true)
        world.hub.change(ClusterUpdate.self, world.update?.name ?? "") {
            $0.json["spec", "approval", "approved"] = false
        }
        world.run(rounds: 3)
        #expect(world.update?.phase == .paused && world.waitReasons.contains("PendingApproval"))
        #expect(world.site.get(Node.self, "b")?.isUnschedulable == false)
        world.setBudget("held", disruptionsAllowed: 1)
        world.approve()
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed)
    }

    @Test("The target of an aborted rollout can be requested again")
    func requestsAbortedRevisionAgain() {
        var world = TestWorld.running()
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.hostPhases.values.contains("Done") }
        world.hub.change(ClusterUpdate.self, world.update?.name ?? "") { $0.json["spec", "aborted"] = true }
        world.run { $0.update?.phase == .aborted }
        world.setVariable("os", "1.0.0")
        world.run(rounds: 3)
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.updatePhases)")
        #expect(world.site.snapshot.list(HostMachine.self).allSatisfy { $0.running?.osVersion == "2.0.0" })
    }

    @Test("The plan includes a host that has joined again with the old revision after an aborted rollout")
    func plansForReturningHost() {
        var world = TestWorld.running(workers: ["v", "w"])
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 150) { $0.hostPhases["v"] == "Done" }
        world.hub.change(ClusterUpdate.self, world.update?.name ?? "") { $0.json["spec", "aborted"] = true }
        world.run { $0.update?.phase == .aborted }
        world.setHosts(["w"], pool: 1)
        world.run { !$0.members.contains("v") }
        world.setHosts(["v", "w"], pool: 1)
        world.run { $0.site.get(HostMachine.self, "edge-v")?.running != nil }
        #expect(world.site.get(HostMachine.self, "edge-v")?.running?.osVersion == "1.0.0")
        world.setVariable("os", "1.0.0")
        world.run(rounds: 3)
        world.setVariable("os", "2.0.0")
        world.run(rounds: 3)
        let planned = world.hub.snapshot.list(ClusterUpdate.self).last?.plan.hosts ?? []
        #expect(planned.map { "\($0.name) \($0.impact.rawValue)" }.suffix(2) == ["v Repave", "w NoOp"])
    }

    @Test("An aborted rollout stops where it is, and leaves every host healthy")
    func abortLeavesHostsHealthy() {
        var world = TestWorld.running()
        world.setVariable("os", "2.0.0")
        world.run(rounds: 3)
        let name = world.update?.name ?? ""
        world.approve()
        world.run { $0.site.snapshot.list(Node.self).contains { !$0.isReady } }
        world.hub.change(ClusterUpdate.self, name) { $0.json["spec", "aborted"] = true }
        world.run { $0.update?.phase == .aborted }
        #expect(world.update?.phase == .aborted)
        #expect(world.site.snapshot.list(Node.self).allSatisfy { $0.isReady && !$0.isUnschedulable })
        #expect(world.site.snapshot.list(HostMachine.self).allSatisfy { $0.hasNoUpdateTask })
    }

    @Test("A single host goes down only if its downtime is approved", arguments: [false, true])
    func approvesDowntime(isApproved: Bool) {
        var world = TestWorld.running(["a"])
        world.addPod("web-1", on: "a")
        world.setVariable("os", "2.0.0")
        world.run(rounds: 3)
        world.approve(downtime: isApproved)
        world.run(rounds: 30) { $0.update?.phase == .completed }
        #expect((world.update?.phase == .completed) == isApproved)
        #expect(world.waitReasons.contains("DowntimeNotApproved") != isApproved)
        #expect(!world.site.log.contains("evict Pod web-1"), "a single host has nowhere to drain to")
    }

    @Test("While an etcd member is unhealthy, its own host alone may go down: perhaps the update repairs it")
    func keepsQuorum() {
        var world = TestWorld.running()
        world.site.change(HostMachine.self, "edge-c") { $0.json["status", "datastore", "healthy"] = false }
        world.agents.dead = ["c"]
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 10)
        #expect(world.waitReasons.contains("QuorumAtRisk"))
        #expect(!world.site.log.contains { $0.hasPrefix("update Node") })
        world.agents.dead = []
        world.run(rounds: 20) { $0.hostPhases["c"] == "Done" }
        #expect(
            world.hostPhases["c"] == "Done" && Set(world.site.log.filter { $0.hasPrefix("update Node") }).count == 1)
        world.site.change(HostMachine.self, "edge-c") { $0.json["status", "datastore", "healthy"] = true }
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed)
    }

    @Test("A new leader continues where the last one stopped, with tasks of its own term")
    func survivesLeaderChange() {
        var world = TestWorld.running()
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.site.snapshot.list(Node.self).contains { !$0.isReady } }
        world.changeLeader(transitions: 7)
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed)
        let terms = world.site.snapshot.list(HostMachine.self).compactMap { $0.task?.leaseTransitions }
        #expect(terms.contains(7))
    }

    @Test("A pending update is superseded when the spec changes")
    func supersedesPendingUpdate() {
        var world = TestWorld.running()
        world.setVariable("os", "2.0.0")
        world.run(rounds: 3)
        world.setVariable("os", "3.0.0")
        world.run(rounds: 5)
        let updates = world.site.snapshot.list(ClusterUpdate.self)
        #expect(updates.map(\.phase) == [.superseded, .pendingApproval])
    }

    @Test("An approval of another revision does not start an update")
    func ignoresOtherApprovals() {
        var world = TestWorld.running()
        world.setVariable("os", "2.0.0")
        world.run(rounds: 3)
        world.hub.change(ClusterUpdate.self, world.update?.name ?? "") {
            $0.json["spec", "approval"] = ["approved": true, "revision": .string($0.fromRevision)]
        }
        world.run(rounds: 10)
        #expect(world.update?.json["spec", "approval", "approved"] == true)
        #expect(world.update?.phase == .pendingApproval)
    }
}

extension HostMachine {
    /// Whether the host has no unfinished task of an update.
    var hasNoUpdateTask: Bool { self.task == nil || self.task?.type == .bootstrap || self.taskStatus?.phase == .done }
}
