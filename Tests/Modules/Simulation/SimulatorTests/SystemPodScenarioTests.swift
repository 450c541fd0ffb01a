import ControlLoop
import CorbelAPI
import Foundation
import HostStateMachine
import TestSupport
import Testing

@testable import Simulator

/// The intermediate states of the scripts about system pods. ``ScriptTests`` checks their outcomes.
@Suite("Scenarios of system pods")
struct SystemPodScenarioTests {
    private static let directory = URL(filePath: packageDirectory + "/Tests/Modules/Simulation/Scripts")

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
        arguments: [("system-pod-fails", "SystemPodNotReady"), ("worker-lacks-new-images", "WaitingForImages")])
    func waitsBeforeDisruption(scenario: String, reason: String) throws {
        let world = try run(scenario, for: .seconds(600))
        let update = try #require(world.updateAtSite)
        let waits = update.waits
        #expect(waits.contains { $0.reason?.rawValue == reason }, "\(waits)")
        #expect(update.status["hosts"]?.arrayValue?.contains { $0["startedAt"] != nil } == false)
    }

    @Test("A system on which kube-proxy fails is not committed, and its host stays cordoned until it has rolled back")
    func rollsBackBrokenSystem() throws {
        var world = try run("image-breaks-system-pods", for: .seconds(1200))
        let host = try #require(world.machines.firstIndex { $0.bootedSlot == .b })
        #expect(world.machines[host].agent.stateMachine.committed == .a)
        let node = try #require(world.sites[0].apiServer.get(Node.self, name: world.machines[host].name))
        #expect(node.isReady && node.isUnschedulable)
        world.run(for: .seconds(3200))
        #expect(world.machines[host].bootedSlot == .a)
        #expect(world.updateAtSite?.condition(.halted)?.message.contains("kube-proxy") == true)
    }

    @Test("A host that is waiting for its system pods commits once a user lets the update ignore them")
    func commitsWhenSystemPodsAreIgnored() throws {
        var world = try run("image-breaks-system-pods", for: .seconds(1200))
        let update = try #require(world.updateAtSite)
        world.hub.change(ClusterUpdate.self, namespace: update.namespace, name: update.name, now: world.now) {
            $0.json["spec", "approval", "ignoreSystemPods"] = true
        }
        world.run(for: .seconds(2400))
        #expect(world.updateAtSite?.phase == .completed)
    }
}
