import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

@Suite("The spread of CoreDNS and of the first pods of add-ons")
struct SpreadTests {
    private static let web = Deployment.key(namespace: "web", name: "web")

    private func world(_ hosts: [String] = ["a", "b", "c"], dnsOn nodes: [String]) -> TestWorld {
        var world = TestWorld.running(hosts)
        for (number, node) in nodes.enumerated() {
            var pod = Pod(namespace: "kube-system", name: "coredns-\(number)")
            pod.labels = ["k8s-app": "kube-dns"]
            pod.nodeName = node
            pod.setController(Deployment(namespace: "kube-system", name: "coredns"))
            pod.becomeReady()
            world.site.put(pod, now: world.now)
        }
        world.step()
        return world
    }

    private func budgets(in world: TestWorld) -> [String] {
        world.site.snapshot.list(PodDisruptionBudget.self).map(\.name)
    }

    @Test("CoreDNS has a budget only while its pods have another node to go to")
    func keepsBudget() {
        #expect(budgets(in: world(["a"], dnsOn: ["a", "a"])) == [])
        var world = world(dnsOn: ["a", "a"])
        #expect(budgets(in: world) == ["corbel-coredns"])
        for host in ["b", "c"] { world.site.change(Node.self, host) { $0.isUnschedulable = true } }
        world.step()
        #expect(budgets(in: world) == [])
    }

    @Test("A user's budget replaces Corbel's")
    func yieldsToUser() {
        var world = world(dnsOn: ["a", "b"])
        var own = PodDisruptionBudget(namespace: "kube-system", name: "own")
        own.spec = ["selector": ["matchLabels": ["k8s-app": "kube-dns"]]]
        world.site.put(own)
        world.step()
        #expect(budgets(in: world) == ["own"])
    }

    @Test(
        "One of the pods that share a node is evicted, within the budget and not over and over",
        arguments: [("a", 1, 300, 1), ("a", 1, 0, 0), ("a", 0, 300, 0), ("b", 1, 300, 0)])
    func evictsOne(second: String, allowed: Int, age: Int, evictions: Int) throws {
        var world = world(dnsOn: ["a", second])
        var budget = try #require(world.site.snapshot.list(PodDisruptionBudget.self).first)
        budget.json["status", "disruptionsAllowed"] = JSONValue(allowed)
        world.site.put(budget)
        let outcome = ClusterDNSReconciler().reconcile(
            Cluster.key(namespace: "site", name: "edge"), in: world.site.snapshot, now: world.now + .seconds(age))
        #expect(outcome.mutations.map { $0.target?.kind } == Array(repeating: Pod.groupKind, count: evictions))
    }

    @Test("The add-ons of a new cluster wait for its nodes, but not for ever", arguments: [true, false])
    func waitsForNodes(joins: Bool) {
        var world = TestWorld(controlPlane: ["a", "b", "c"])
        // The tests' agents create their Nodes at this time.
        world.now = Timestamp(seconds: 0)
        world.powerOff("c")
        world.run { $0.site.get(Node.self, "b")?.isReady == true }
        world.run(rounds: 2)
        #expect(world.waitReasons.contains("WaitingForNodes") && world.site.snapshot[Self.web] == nil)
        if joins { world.powerOn("c") } else { world.now = Timestamp(seconds: 600) }
        world.run { $0.site.snapshot[Self.web] != nil }
        #expect(world.site.snapshot[Self.web] != nil && (world.now < Timestamp(seconds: 600)) == joins)
    }

    @Test("A Ready node does not count while its pod network starts")
    func waitsForPodNetwork() {
        var world = TestWorld(controlPlane: ["a", "b", "c"])
        world.now = Timestamp(seconds: 0)
        world.powerOff("c")
        world.run { $0.site.get(Node.self, "b")?.isReady == true }
        let taint: JSONValue = ["key": "node.kubernetes.io/network-unavailable", "effect": "NoSchedule"]
        world.site.change(Node.self, "b") { $0.spec["taints"] = [taint] }
        world.powerOn("c")
        world.run { $0.site.get(Node.self, "c")?.isReady == true }
        world.run(rounds: 3)
        #expect(world.site.snapshot[Self.web] == nil)
        world.site.change(Node.self, "b") { $0.spec["taints"] = [] }
        world.run(rounds: 3)
        #expect(world.site.snapshot[Self.web] != nil)
    }
}
