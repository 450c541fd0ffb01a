import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

@testable import ClusterControllers

@Suite("The condition NetworkUnavailable")
struct NodeNetworkTests {
    private static let booting = Condition(
        .ready, .isFalse, reason: "KubeletNotReady", message: "NetworkReady=false reason:NetworkPluginNotReady")

    @Test(
        "A node has it until its pod network works, unless no other node is ready",
        arguments: [["b"], ["a", "b", "c"]])
    func whileNetworkStarts(booted: [String]) throws {
        var world = TestWorld.running()
        let now = world.now
        for name in booted { world.site.change(Node.self, name) { $0.set(Self.booting, now: now) } }
        let snapshot = world.site.snapshot
        var node = try #require(snapshot.list(Node.self).first { $0.name == "b" }).reportingNetwork(
            in: snapshot, now: now)
        #expect(node.isTrue(.networkUnavailable) == (booted.count == 1))
        node.set(Condition(.ready, .isTrue, reason: "KubeletReady"), now: now)
        #expect(node.reportingNetwork(in: snapshot, now: now).condition(.networkUnavailable) == nil)
    }

    @Test("A node that has started gets no traffic for a while, even if Cilium has cleared the condition")
    func defersLoadBalancers() throws {
        let label = Node.exclusionLabel
        var world = TestWorld.running()
        let now = world.now
        world.site.change(Node.self, "b") { $0.set(Self.booting, now: now) }
        var node = try #require(world.site.get(Node.self, "b"))
        func isExcluded(after seconds: Int) -> Bool {
            node.deferringLoadBalancers(in: world.site.snapshot, now: now + .seconds(seconds)).labels[label] != nil
        }
        node = node.deferringLoadBalancers(in: world.site.snapshot, now: now)
        #expect(isExcluded(after: 600))
        node.set(Condition(.ready, .isTrue, reason: "KubeletReady"), now: now)
        node.set(Condition(.networkUnavailable, .isTrue, reason: .podNetworkStarting), now: now)
        #expect(isExcluded(after: 200))
        node.set(Condition(.networkUnavailable, .isFalse, reason: "CiliumIsUp"), now: now)
        #expect(isExcluded(after: 119))
        #expect(!isExcluded(after: 120))
        // The host's clock was ahead when its node became Ready.
        #expect(isExcluded(after: -5))
        #expect(!isExcluded(after: -121))
        #expect(!isExcluded(after: -8 * 3600))

        // Only a ready pod on this node's pod network shortens the wait.
        for (host, usesHostNetwork, isReady, shortens) in [
            ("a", false, true, false), ("b", true, true, false), ("b", false, false, false), ("b", false, true, true),
        ] {
            var pod = Pod(namespace: "default", name: "web-\(host)-\(usesHostNetwork)-\(isReady)")
            pod.spec = ["nodeName": .string(host), "hostNetwork": .bool(usesHostNetwork)]
            pod.set(Condition(.ready, Condition.Status(isReady), reason: "Probed"), now: now)
            world.site.put(pod)
            #expect(isExcluded(after: 29))
            #expect(isExcluded(after: 30) != shortens)
        }

        // No other node can take the traffic.
        world.site.change(Node.self, "a") { $0.labels[label] = "" }
        world.site.change(Node.self, "c") { $0.json["spec", "unschedulable"] = true }
        #expect(!isExcluded(after: 0))

        for value in ["", "true"] {
            node.labels[label] = value
            #expect(isExcluded(after: 600))
        }
    }

    @Test("The site excludes a host from load balancers while it is off, and includes it again afterwards")
    func includesNodeAgain() {
        var world = TestWorld.running(workers: ["w"])
        world.powerOff("w")
        world.run(rounds: 20)
        #expect(world.site.get(Node.self, "w")?.defersLoadBalancers == true)
        world.powerOn("w")
        world.run(rounds: 40)
        #expect(world.site.get(Node.self, "w")?.defersLoadBalancers == false)
    }

    @Test("It stays if the pod network has set it")
    func keepsForeignCondition() throws {
        let world = TestWorld.running()
        var node = try #require(world.site.snapshot.list(Node.self).first)
        node.set(Condition(.networkUnavailable, .isTrue, reason: "CalicoIsDown"), now: world.now)
        #expect(node.reportingNetwork(in: world.site.snapshot, now: world.now).json == node.json)
    }

    @Test(
        "A node that has become Ready keeps it until the agent of its pod network is ready, and waits for no other pod",
        arguments: [("/etc/cni/net.d", false, true), ("/etc/cni/net.d", true, false), ("/etc/pwx", false, false)])
    func untilAgentIsReady(hostPath: String, isPodReady: Bool, isKept: Bool) throws {
        var world = TestWorld.running()
        let now = world.now
        var pod = Pod(namespace: "kube-system", name: "agent")
        pod.json["metadata", "ownerReferences"] = [
            ["apiVersion": "apps/v1", "kind": "DaemonSet", "name": "agent", "uid": "1", "controller": true]
        ]
        pod.spec = ["nodeName": "b", "hostNetwork": true, "volumes": [["hostPath": ["path": .string(hostPath)]]]]
        pod.set(Condition(.ready, Condition.Status(isPodReady), reason: "Probed"), now: now)
        world.site.put(pod)
        let snapshot = world.site.snapshot
        var node = try #require(snapshot.list(Node.self).first { $0.name == "b" })
        // An agent that restarts on a running node leaves its data path in place.
        #expect(!node.reportingNetwork(in: snapshot, now: now).isStartingNetwork)
        node.set(Condition(.networkUnavailable, .isTrue, reason: .podNetworkStarting), now: now)
        node.set(Self.booting, now: now)
        node.set(Condition(.ready, .isTrue, reason: "KubeletReady"), now: now)
        #expect(node.reportingNetwork(in: snapshot, now: now).isStartingNetwork == isKept)
        #expect(!node.reportingNetwork(in: snapshot, now: now + .seconds(301)).isStartingNetwork)
        #expect(!node.reportingNetwork(in: snapshot, now: now + .seconds(-3600)).isStartingNetwork)
    }
}
