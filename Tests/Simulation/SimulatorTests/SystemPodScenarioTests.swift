import ControlLoop
import CorbelAPI
import Foundation
import HostStateMachine
import Testing

@testable import Simulator

/// The states that the scenarios about system pods pass through. ``ScriptTests`` checks how they end.
@Suite("Scenarios of system pods")
struct SystemPodScenarioTests {
    private static let directory = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .appending(path: "Scenarios")

    private func run(_ scenario: String, for duration: Duration) throws -> SimulatedWorld {
        let text = try String(contentsOf: Self.directory.appending(path: "\(scenario).txt"), encoding: .utf8)
        var world = SimulatedWorld(seed: 1, configuration: .one)
        world.run(for: .seconds(3600)) { $0.hasConverged }
        try Script(parsing: text).write(into: &world)
        world.run(for: duration)
        return world
    }

    @Test(
        "No host is disrupted while a worker's kube-proxy fails, or while a worker lacks the new images",
        arguments: [("a-system-pod-fails", "SystemPodNotReady"), ("a-worker-lacks-the-new-images", "WaitingForImages")])
    func waits(scenario: String, reason: String) throws {
        let world = try run(scenario, for: .seconds(600))
        let update = try #require(world.updateAtSite)
        let waits = (update.status["waits"]?.arrayValue ?? []).map(ShownWait.init)
        #expect(waits.contains { $0.reason == reason }, "\(waits)")
        #expect(update.status["hosts"]?.arrayValue?.contains { $0["beganAt"] != nil } == false)
    }

    @Test("A system on which kube-proxy fails is not committed, and its host stays cordoned until it has rolled back")
    func rollsBack() throws {
        var world = try run("a-system-that-breaks-system-pods", for: .seconds(1200))
        let host = try #require(world.machines.firstIndex { $0.bootedSlot == .b })
        #expect(world.machines[host].agent.plan.committed == .a)
        let node = try #require(world.sites[0].plane.get(Node.self, name: world.machines[host].name))
        #expect(node.isReady && node.isUnschedulable)
        world.run(for: .seconds(3200))
        #expect(world.machines[host].bootedSlot == .a)
        #expect(world.updateAtSite?.condition("Halted")?.message.contains("kube-proxy") == true)
    }

    @Test("A host that is waiting for its system pods commits once a user lets the update ignore them")
    func ignored() throws {
        var world = try run("a-system-that-breaks-system-pods", for: .seconds(1200))
        let update = try #require(world.updateAtSite)
        world.hub.change(ClusterUpdate.self, namespace: update.namespace, name: update.name, now: world.now) {
            $0.json["spec", "approval", "ignoreSystemPods"] = true
        }
        world.run(for: .seconds(2400))
        #expect(world.updateAtSite?.phase == .completed)
    }
}
