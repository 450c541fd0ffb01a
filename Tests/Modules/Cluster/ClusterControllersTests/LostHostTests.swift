import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

/// Hosts that are lost for good during an update. Only time shows that they are not merely booting.
@Suite struct LostHostTests {
    @Test("A member whose Node a user has deleted is not reset as an orphan")
    func memberWithoutNodeIsNoOrphan() {
        var world = TestWorld.running()
        world.site.change(HostMachine.self, "edge-a") {
            $0.task = nil
            $0.annotations[Annotation.retriedTaskSince] = nil
        }
        world.run(rounds: 70)
        world.site.remove(Node.key(name: "a"))
        world.run(rounds: 3)
        #expect(world.site.get(HostMachine.self, "edge-a")?.task == nil)
    }

    @Test("A worker that is lost while it is updated leaves once it would have rolled back")
    func leavesAfterReturnTimeout() throws {
        func hasProceeded(_ host: HostMachine) -> Bool {
            host.role == .worker && host.task?.type == .repave && host.task?.gate == .proceed
        }
        var world = TestWorld.running(workers: ["w", "v"])
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 150) { $0.site.snapshot.list(HostMachine.self).contains(where: hasProceeded) }
        let lost = try #require(world.site.snapshot.list(HostMachine.self).first(where: hasProceeded)).hostName
        let other = lost == "w" ? "v" : "w"
        world.powerOff(lost)
        world.run(rounds: 10)
        #expect(world.remedies(of: "HostApplying") == ["\(lost) comes back, or its pool no longer names it"])
        world.setHosts([other], pool: 1)
        // It may still be waiting for others to become healthy.
        world.now = world.now + .seconds(3600)
        world.run(rounds: 10)
        #expect(world.members == ["a", "b", "c", "v", "w"])
        #expect(
            world.remedies(of: "NodeNotReady").contains("the node becomes ready, or has not been ready for 1h20m"))
        world.now = world.now + .seconds(1200)
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
        #expect(world.members == ["a", "b", "c", other])
    }

    @Test("Hosts join while an update waits for one that is lost", arguments: ["c", "w"])
    func hostsJoinWhileOneIsLost(lost: String) {
        var world = TestWorld.running(workers: ["w"])
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.site.get(HostMachine.self, "edge-\(lost)")?.taskStatus?.phase == .prepared }
        world.powerOff(lost)
        world.register("v")
        world.setHosts(["w", "v"], pool: 1)
        world.run(rounds: 50)
        #expect(world.members == ["a", "b", "c", "w"], "it may only be restarting")
        world.run(rounds: 120) { $0.members.contains("v") }
        #expect(world.members == ["a", "b", "c", "v", "w"], "\(world.waitReasons)")
        #expect(world.update?.phase == .paused)
        world.powerOn(lost)
        world.run(rounds: 200) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
    }
}
