import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

/// Updates of a cluster whose hosts may go down only on Saturdays.
@Suite struct MaintenanceWindowTests {
    /// Saturday at two o'clock in Berlin. The worlds begin on the day before.
    private static let opening = Timestamp(seconds: 1_800_061_200)

    /// Returns a cluster with an approved update that waits for its window.
    private static func waiting(
        workers: [String] = [], _ variable: String = "os", _ value: String = "2.0.0"
    ) -> TestWorld {
        var world = TestWorld.running(workers: workers)
        world.edit(Self.limit)
        world.approveUpdate(of: variable, to: value)
        world.run(rounds: 20)
        return world
    }

    private static func limit(_ cluster: inout EdgeCluster) {
        cluster.json["spec", "update"] = [
            "windows": [["days": ["Sat"], "start": "02:00", "duration": "4h"]],
            "timeZone": "Europe/Berlin", "timeZoneRule": "CET-1CEST,M3.5.0,M10.5.0/3",
        ]
    }

    @Test("Outside its window, an approved update prepares every host, and takes none down")
    func preparesOutsideWindow() {
        var world = Self.waiting(workers: ["w"])
        #expect(world.update?.phase == .pendingApproval && world.waitReasons.contains("OutsideWindow"))
        let message = world.update?.json["status", "waits"]?.arrayValue?.first?["message"]?.stringValue ?? ""
        #expect(message.hasSuffix("the next one opens on Sat 2027-01-16 at 02:00 (Europe/Berlin)"), "\(message)")
        #expect(world.edgeCluster.condition(.upToDate)?.reason == "OutsideWindow")
        #expect(world.edgeCluster.condition(.reconciling) == nil, "Flux would wait for days")
        #expect(world.site.snapshot.list(HostMachine.self).allSatisfy { $0.taskStatus?.phase == .prepared })
        #expect(world.site.snapshot.list(Node.self).allSatisfy { $0.isReady && !$0.isUnschedulable })
        world.now = Self.opening
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed)
        let started = world.update?.json["status", "startedAt"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
        #expect(started.map { $0 >= Self.opening } == true, "the forecast counts from then")
    }

    @Test("When the window closes, the disrupted host finishes, and the others wait for the next window")
    func pausesWhenWindowCloses() {
        var world = Self.waiting()
        func updated(_ world: TestWorld) -> Int {
            world.site.snapshot.list(HostMachine.self).count { $0.running?.osVersion == "2.0.0" }
        }
        world.now = Self.opening
        world.run { $0.site.snapshot.list(Node.self).contains { !$0.isReady } }
        world.now = Self.opening + .seconds(4 * 3600)
        world.step()
        #expect(world.update?.phase == .progressing && world.update?.awaitsWindow == false, "the host may still fail")
        world.run(rounds: 40)
        #expect(world.update?.phase == .paused && updated(world) == 1)
        #expect(world.site.snapshot.list(Node.self).allSatisfy { $0.isReady && !$0.isUnschedulable })
        #expect(world.pendingWrites(of: world.site) == [])
        var lost = world
        lost.powerOff("b")
        lost.run(rounds: 3)
        #expect(lost.update?.phase == .paused, "hosts could not join or leave")
        world.now = Self.opening + .seconds(7 * 86_400)
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed && updated(world) == 3)
    }

    @Test("A host that is still being drained when the window closes is uncordoned")
    func uncordonsWhenWindowCloses() {
        var world = Self.waiting()
        world.addPod("held", on: "b")
        world.setBudget("held")
        world.now = Self.opening
        world.run { $0.waitReasons.contains("EvictionRefused") }
        #expect(world.site.get(Node.self, "b")?.isUnschedulable == true)
        world.now = Self.opening + .seconds(4 * 3600)
        world.run(rounds: 3)
        #expect(world.site.get(Node.self, "b")?.isUnschedulable == false)
        #expect(world.update?.phase == .paused && world.waitReasons.contains("OutsideWindow"))
    }

    @Test("A later change waits for the window too, and keeps no tool waiting")
    func laterChangeWaitsForWindow() {
        var world = Self.waiting()
        world.setVariable("web", "two")
        world.run(rounds: 3)
        #expect(world.edgeCluster.latestRevision != world.update?.name)
        #expect(world.edgeCluster.condition(.upToDate)?.reason == "OutsideWindow")
        #expect(world.edgeCluster.condition(.reconciling) == nil)
    }

    @Test("A later change waits for the approved update even if an earlier one has halted")
    func laterChangeAfterHalt() {
        var world = TestWorld.running()
        world.agents.faults["b"] = .reverts(.host)
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.update?.phase == .halted }
        world.agents.faults = [:]
        world.edit(Self.limit)
        world.approveUpdate(of: "os", to: "3.0.0")
        world.run(rounds: 5)
        world.setVariable("web", "two")
        world.run(rounds: 5)
        #expect(world.updatePhases == [.halted, .pendingApproval], "two approved updates would fight over the hosts")
        #expect(world.edgeCluster.condition(.upToDate)?.reason == "OutsideWindow")
        world.now = Self.opening
        world.run(rounds: 120) { $0.update?.phase == .completed }
        world.run(rounds: 3)
        #expect(world.updatePhases == [.superseded, .completed, .pendingApproval])
    }

    @Test("An urgent update starts outside the windows if a user approves that")
    func approvalOverridesWindow() {
        var world = Self.waiting()
        world.hub.change(ClusterUpdate.self, world.update?.name ?? "") {
            $0.json["spec", "approval", "outsideWindows"] = true
        }
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed && world.now < Self.opening)
    }

    @Test("A change that takes no host down needs no window")
    func workloadChangeNeedsNoWindow() {
        var world = Self.waiting("web", "two")
        world.run { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed)
    }

    @Test("Hosts join while an update waits for its window")
    func hostsJoinOutsideWindow() {
        var world = Self.waiting()
        world.addWorker()
        world.run { $0.site.get(HostMachine.self, "edge-w")?.running != nil }
        #expect(world.site.get(HostMachine.self, "edge-w")?.running?.osVersion == "1.0.0")
        #expect(world.update?.phase == .pendingApproval)
    }

    @Test("The etcd snapshot is taken inside the window, although its host has already prepared")
    func takesSnapshotInsideWindow() {
        var world = Self.waiting("kubernetes", "1.34.1")
        #expect(world.site.snapshot.list(EtcdSnapshot.self).isEmpty)
        world.now = Self.opening
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed)
        #expect(world.site.snapshot.list(EtcdSnapshot.self).count == 1)
    }
}
