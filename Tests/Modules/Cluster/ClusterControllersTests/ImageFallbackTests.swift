import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

@Suite("The fallback from an OS image that never reaches the hub")
struct ImageFallbackTests {
    private static let previous = "sha256:" + String(repeating: "7", count: 64)

    /// Returns a site whose hosts have last reached the hub with the image in their other slot.
    private func cutOff(_ policy: JSONValue = ["fallbackAfter": "2m"], isAlone: Bool = false) -> TestWorld {
        var world = isAlone ? TestWorld.running(["a"]) : TestWorld.running(workers: ["w"])
        world.edit { $0.spec["update"] = policy }
        world.run(rounds: 3)
        world.linkIsUp = false
        for host in world.site.snapshot.list(HostMachine.self) {
            world.site.change(HostMachine.self, host.name) {
                $0.imageAtHub = Self.previous
                $0.running?.kubernetesImage = "kubernetes@\(Self.previous)"
                $0.json["status", "slots"] = [
                    "booted": "B", "a": ["digest": .string(Self.previous), "version": "0.9.0", "state": "Complete"],
                ]
            }
        }
        return world
    }

    private func tried(in world: TestWorld) -> [HostMachine] {
        world.site.snapshot.list(HostMachine.self).filter { $0.task?.parameters.isFallback == true }
    }

    private func isCordoned(_ world: TestWorld) -> Bool {
        world.site.snapshot.list(Node.self).contains { $0.isUnschedulable }
    }

    @Test("After the delay, which survives a new leader, one control-plane host is drained and tries once")
    func triesOnce() throws {
        var world = cutOff()
        world.agents.faults = ["a": .reverts(.cluster)]
        world.run(rounds: 20)
        world.changeLeader(transitions: 5)
        #expect(tried(in: world).isEmpty)
        world.run(rounds: 20) { tried(in: $0).first?.task?.gate == .proceed }
        let host = try #require(tried(in: world).first)
        #expect(host.hostName == "a" && host.task?.target?.osDigest == Self.previous && isCordoned(world))
        world.run(rounds: 100)
        #expect(tried(in: world).map { $0.task?.id } == [host.task?.id] && !isCordoned(world))
        #expect(tried(in: world).first?.taskStatus?.phase == .reverted)
    }

    @Test("The only host reboots only if the cluster allows that, and never during a hold")
    func respectsDowntimeAndHolds() {
        for (allows, isHeld) in [(false, false), (true, true), (true, false)] {
            var world = cutOff(["fallbackAfter": "2m", "fallbackDowntime": .bool(allows)], isAlone: true)
            if isHeld { world.hold(on: "a", for: .seconds(3600)) }
            world.run(rounds: 45)
            #expect((tried(in: world).first?.task?.gate == .proceed) == (allows && !isHeld))
        }
    }

    @Test("Nothing happens at an offline site, outside its windows, without a budget, or once a host reaches the hub")
    func holdsBack() {
        var closed: JSONValue = ["fallbackAfter": "2m"]
        closed["windows"] = [["days": ["Mon"], "start": "02:00", "duration": "1h"]]
        var (degraded, reached) = (cutOff(), cutOff())
        let now = degraded.now
        degraded.site.change(Node.self, "c") { $0.set(Condition(.ready, .isFalse, reason: .notHealthy), now: now) }
        degraded.agents.dead = ["c"]
        reached.site.change(HostMachine.self, "edge-b") { $0.imageAtHub = $0.running?.osDigest }
        for var world in [cutOff(["fallbackAfter": "0s"]), cutOff(closed), degraded, reached] {
            world.run(rounds: 45)
            #expect(tried(in: world).isEmpty && !isCordoned(world))
        }
    }
}
