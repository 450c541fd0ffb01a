import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

/// Hosts that are unreachable when an update is about to disrupt them. The drain timeout is one minute.
@Suite struct UnreachableHostTests {
    private static let pod = Pod.key(namespace: "web", name: "till")

    /// Returns a cluster in which a pod on a host is terminating. Only the host's kubelet can confirm its end.
    private func running(podOn host: String) -> TestWorld {
        var world = TestWorld.running(workers: ["w"])
        world.edit { $0.json["spec", "update"] = ["drainTimeout": "60s"] }
        var pod = Pod(namespace: "web", name: "till")
        pod.nodeName = host
        pod.json["metadata", "deletionTimestamp"] = .string(world.now.rfc3339)
        pod.json["status", "phase"] = "Running"
        world.site.put(pod)
        return world
    }

    @Test("An update waits for a host that loses power before its turn, and continues with it", arguments: ["c", "w"])
    func waitsForPoweredOffHost(host: String) {
        var world = running(podOn: host)
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.site.get(HostMachine.self, "edge-\(host)")?.taskStatus?.phase == .prepared }
        world.powerOff(host)
        world.run(rounds: 120)
        #expect(world.update?.phase == .paused, "\(world.waitReasons)")
        #expect(world.site.get(HostMachine.self, "edge-\(host)")?.task?.gate == .prepare)
        let removal = host == "c" ? "its pool names another host in its place" : "its pool no longer names it"
        #expect(world.remedies(of: "NodeNotReady").contains("\(host) comes back, or \(removal)"))
        world.powerOn(host)
        world.site.remove(Self.pod)
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
    }

    @Test(
        "An update repairs a host whose kubelet is dead, although its pods never finish terminating",
        arguments: ["c", "w"])
    func repairsDeadKubelet(host: String) {
        var world = running(podOn: host)
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.site.get(HostMachine.self, "edge-\(host)")?.taskStatus?.phase == .prepared }
        let time = world.now
        world.site.change(Node.self, host) {
            $0.set(Condition(.ready, .unknown, reason: "NodeStatusUnknown"), now: time)
        }
        world.site.change(HostMachine.self, "edge-\(host)") {
            $0.set(Condition(.ready, .isFalse, reason: "NotHealthy", message: "kubelet: it is inactive"), now: time)
        }
        world.run(rounds: 160) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
    }

    @Test("The drain of a host that loses power does not time out, and restarts once the host is back")
    func restartsDrain() {
        var world = running(podOn: "b")
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.waitReasons.contains("PodTerminating") }
        #expect(world.site.get(Node.self, "b")?.isUnschedulable == true)
        world.powerOff("b")
        world.run(rounds: 30)
        #expect(world.update?.phase == .progressing, "\(world.waitReasons)")
        #expect(world.site.get(Node.self, "b")?.isUnschedulable == false)
        world.powerOn("b")
        world.run(rounds: 3)
        #expect(world.hostPhases["b"] == "Draining", "\(world.waitReasons)")
        world.site.remove(Self.pod)
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
    }
}
