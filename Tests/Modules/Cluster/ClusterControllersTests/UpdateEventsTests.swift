import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

/// The events about an update at the site and at the hub.
@Suite struct UpdateEventsTests {
    private func events(_ server: TestAPIServer) -> [EventDraft] {
        server.events.filter { $0.about.kind == ClusterUpdate.groupKind }
    }

    @Test("The site reports an update from start to finish, and the hub reports its start and its end once")
    func reportsStartAndCompletion() {
        var world = TestWorld.running()
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 120) { $0.hub.snapshot.list(ClusterUpdate.self).last?.phase == .progressing }
        // A change of the spec meanwhile does not repeat the event.
        world.setVariable("web", "two")
        world.run(rounds: 3)
        world.setVariable("web", "one")
        world.run(rounds: 120) { $0.hub.snapshot.list(ClusterUpdate.self).first?.phase == .completed }
        world.run(rounds: 3)
        let hosts = Array(repeating: "UpdatingHost", count: 3)
        #expect(events(world.site).map(\.reason) == ["Started"] + hosts + ["Completed"])
        #expect(events(world.hub).map(\.reason) == ["Started", "Completed"])
        let original = world.hub.snapshot.list(ClusterUpdate.self).last
        #expect(events(world.hub).allSatisfy { $0.uid == original?.uid && $0.apiVersion == "corbel.dev/v1alpha1" })
    }

    @Test("A halt is reported with its cause, and so is the attempt that follows")
    func reportsHaltAndRetry() {
        var world = TestWorld.running()
        world.agents.faults = ["b": .reverts(.host)]
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.update?.phase == .halted }
        world.run(rounds: 3)
        for server in [world.site, world.hub] {
            let last = events(server).last
            #expect(last?.reason == "Halted" && last?.level == .warning)
            #expect(last?.message.contains("b rolled back") == true)
        }
        #expect(events(world.hub).count == 2)
        world.agents.faults = [:]
        let update = world.hub.snapshot.list(ClusterUpdate.self).last
        world.hub.change(ClusterUpdate.self, update?.name ?? "") { $0.annotations[Annotation.retry] = "2" }
        world.run(rounds: 3)
        #expect(events(world.hub).map(\.reason) == ["Started", "Halted", "Started"])
    }
}
