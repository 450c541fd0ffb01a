import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

/// Hosts that users are working on, which nothing else may touch.
@Suite struct MaintenanceTests {
    private static let shop = TestWorld.running(["a"], workers: ["v", "w"])

    @Test("An update leaves a host in maintenance alone, says since when, and updates it afterwards")
    func updatesHostAfterMaintenance() throws {
        var world = TestWorld.running(workers: ["w"])
        let start = world.now
        world.maintain("w")
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 120) { $0.update?.json["status", "updatedHosts"] == 3 }
        world.run(rounds: 10)
        #expect(world.hostPhases == ["a": "Done", "b": "Done", "c": "Done", "w": "Pending"], "\(world.waitReasons)")
        #expect(world.site.get(HostMachine.self, "edge-w")?.task?.type == .bootstrap)
        let waits = world.update?.json["status", "waits"]?.arrayValue ?? []
        #expect(waits.map { $0["reason"] } == ["HostInMaintenance"])
        #expect(waits.map { $0["since"] } == [JSONValue.string(start.rfc3339)])
        let remedy = "spec.maintenance is cleared on the EdgeHost w at the hub"
        #expect(world.remedies(of: "HostInMaintenance") == [remedy])
        world.maintain("w", false)
        world.run { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
        #expect(world.site.get(HostMachine.self, "edge-w")?.running?.osVersion == "2.0.0")
    }

    @Test("Maintenance takes over an update's drain, but does not end a task whose gate is already open")
    func maintenanceEndsOnlyDrain() {
        var world = TestWorld.drainingWorker()
        #expect(world.site.get(Node.self, "w")?.isUnschedulable == true)
        var proceeding = world
        world.maintain("w")
        world.run(rounds: 3)
        world.setBudget("held", disruptionsAllowed: 1)
        world.run(rounds: 10)
        #expect(world.site.get(Node.self, "w")?.annotation(Annotation.cordonedBy) == "maintenance")
        #expect(world.site.get(HostMachine.self, "edge-w")?.task?.gate == .prepare)
        #expect(world.waitReasons.contains("HostInMaintenance"))
        proceeding.setBudget("held", disruptionsAllowed: 1)
        proceeding.run { $0.site.get(HostMachine.self, "edge-w")?.task?.gate == .proceed }
        proceeding.maintain("w")
        proceeding.run { $0.update?.phase == .completed }
        #expect(proceeding.update?.phase == .completed, "\(proceeding.waitReasons)")
    }

    @Test("No control-plane host is disrupted while another one is in maintenance, even if that one is up")
    func maintenanceBlocksControlPlane() {
        var world = TestWorld.running()
        world.maintain("c")
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 20)
        #expect(world.site.log.filter { $0.hasPrefix("update Node") } == ["update Node c"])
        #expect(
            world.remedies(of: "MaxUnavailable") == ["spec.maintenance is cleared on the EdgeHost c at the hub"])
    }

    @Test("Workers are updated beside one in maintenance as far as maxUnavailable allows", arguments: [1, 2])
    func maintenanceCountsAsUnavailable(maxUnavailable: Int) {
        var world = Self.shop
        world.edit { $0.changePool(1) { $0["maxUnavailable"] = JSONValue(maxUnavailable) } }
        world.maintain("v")
        world.setVariable("os", "2.0.0")
        world.run(rounds: 3)
        world.approve(downtime: true)
        world.run(rounds: 60)
        let phase = maxUnavailable == 1 ? "Prepared" : "Done"
        #expect(world.hostPhases == ["a": "Done", "v": "Pending", "w": phase], "\(world.waitReasons)")
    }

    @Test(
        "A draining host is uncordoned while another host of its pool is in maintenance or lost",
        arguments: [true, false])
    func uncordonsWhileNeighbourIsAbsent(isLost: Bool) {
        var world = Self.shop
        world.addPod("held", on: "v")
        world.setBudget("held")
        world.setVariable("os", "2.0.0")
        world.run(rounds: 3)
        world.approve(downtime: true)
        world.run { $0.waitReasons.contains("EvictionRefused") }
        #expect(world.site.get(Node.self, "v")?.isUnschedulable == true)
        if isLost { world.powerOff("w") } else { world.maintain("w") }
        world.run(rounds: 3)
        #expect(world.site.get(Node.self, "v")?.isUnschedulable == false)
        #expect(world.waitReasons.contains("MaxUnavailable"))
    }

    @Test("A worker in maintenance can leave its pool during the update that waits for it")
    func leavesDuringUpdate() {
        var world = TestWorld.running(workers: ["w", "v"])
        world.maintain("w")
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 150) { $0.waitReasons.contains("MaxUnavailable") }
        world.setHosts(["v"], pool: 1)
        world.run(rounds: 150) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
        #expect(world.members == ["a", "b", "c", "v"])
    }

    @Test("A host can join while an update waits for one in maintenance, and is updated with it")
    func joinsDuringUpdate() {
        var world = TestWorld.running(workers: ["w"])
        world.maintain("w")
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 120) { $0.update?.json["status", "updatedHosts"] == 3 }
        world.setHosts(["w", "v"], pool: 1)
        world.run { $0.site.get(HostMachine.self, "edge-v")?.running != nil }
        #expect(world.site.get(HostMachine.self, "edge-v")?.running != nil, "\(world.waitReasons)")
        world.run(rounds: 10)
        #expect(world.hostPhases["v"] == "Prepared", "only one host of the pool may be unavailable")
        world.maintain("w", false)
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
        let systems = world.site.snapshot.list(HostMachine.self).map { $0.running?.osVersion }
        #expect(systems == ["2.0.0", "2.0.0", "2.0.0", "2.0.0", "2.0.0"])
    }

    @Test("A failed host is replaced by a spare that is not in maintenance")
    func skipsSpareInMaintenance() {
        var world = TestWorld.running(spares: ["s", "t"])
        world.maintain("s")
        world.powerOff("c")
        world.run(rounds: 120) { $0.members == ["a", "b", "t"] }
        #expect(world.members == ["a", "b", "t"], "\(world.waitReasons)")
    }

    @Test("A host in maintenance gets no Bootstrap task, and no update waits for it")
    func joinsAfterMaintenance() {
        var world = TestWorld.running()
        world.agents.dead = ["w"]
        world.addWorker()
        world.run(rounds: 5)
        world.maintain("w")
        world.run(rounds: 2)
        world.agents.dead = []
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
        let machine = world.site.get(HostMachine.self, "edge-w")
        #expect(machine?.isProvisioned == true && machine?.task == nil)
        #expect(world.waitReasons.contains("HostInMaintenance"))
        world.maintain("w", false)
        world.run { $0.site.get(HostMachine.self, "edge-w")?.running?.osVersion == "2.0.0" }
        #expect(world.site.get(HostMachine.self, "edge-w")?.running?.osVersion == "2.0.0", "\(world.waitReasons)")
    }
}
