import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

@Suite struct UpdateHoldTests {
    @Test("Until a hold expires, no further host goes down, also without the hub", arguments: [false, true])
    func holds(hasStarted: Bool) throws {
        var world = TestWorld.running()
        if hasStarted {
            world.approveUpdate(of: "os", to: "2.0.0")
            world.run { $0.site.snapshot.list(Node.self).contains { !$0.isReady } }
            world.linkIsUp = false
        }
        let end = world.now + .seconds(86_400)
        let machine = try #require(world.site.snapshot.list(HostMachine.self).last)
        world.site.change(HostMachine.self, machine.name) {
            $0.updateHold = UpdateHold(json: ["user": "ada", "reason": "sale", "until": .string(end.rfc3339)])
        }
        if !hasStarted { world.approveUpdate(of: "os", to: "2.0.0") }
        world.run(rounds: 40)
        let updated = world.site.snapshot.list(HostMachine.self).count { $0.running?.osVersion == "2.0.0" }
        #expect(updated == (hasStarted ? 1 : 0))
        let wait = try #require(world.update?.waits.first)
        #expect(wait.reason == .heldAtSite && wait.message.hasSuffix("until \(end): sale"))
        world.now = end
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed)
    }
}
