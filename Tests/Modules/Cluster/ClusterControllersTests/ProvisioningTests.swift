import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import HubSync
import Testing

@Suite struct ProvisioningTests {
    @Test(
        "Clusters of one, three and five control-plane hosts are provisioned, pivot and turn green",
        arguments: [(1, 0), (3, 0), (3, 2), (5, 0)])
    func provisionsAndPivots(controlPlanes: Int, workers: Int) {
        let names = (1...controlPlanes).map { "host-\($0)" }
        var world = TestWorld(controlPlane: names, workers: (0..<workers).map { "worker-\($0)" })
        world.run { $0.edgeCluster.phase == .running && $0.clusterAtSite.healthLevel == "Green" }
        #expect(world.edgeCluster.phase == .running)
        #expect(
            world.clusterAtSite.healthLevel == "Green",
            "\(world.clusterAtSite.json["status", "health"]?.encodedText ?? "")")
        #expect(world.waitReasons == [])
        #expect(world.site.snapshot.list(Machine.self).count == controlPlanes + workers)
        #expect(world.site.snapshot.list(Machine.self).allSatisfy { $0.phase == .running && $0.nodeName != nil })
        #expect(world.edgeCluster.epoch == 2)
        #expect(world.pendingWrites(of: world.site) == [], "reconciling unchanged objects writes nothing")
        #expect(world.pendingWrites(of: world.hub) == [])
        #expect(PivotKinds.all.allSatisfy { world.hub.snapshot.list($0).isEmpty }, "the hub keeps nothing")
    }

    @Test("The first node reports which layer brings its pod network, and the other hosts join once that runs")
    func waitsForNetworkLayer() {
        var world = TestWorld(controlPlane: ["a", "b", "c"])
        world.networkRuns = false
        world.run()
        #expect(world.site.snapshot[DaemonSet.key(namespace: "kube-system", name: "cni")] != nil)
        #expect(world.site.snapshot.list(Machine.self).map(\.name) == ["edge-a"])
        let waits = world.clusterAtSite.json["status", "waits"]?.arrayValue ?? []
        let message = waits.first { $0["reason"] == "NodeNotReady" }?["message"]?.stringValue
        #expect(message == "the node a has no pod network (CNI) until the layer cni runs there", "\(waits)")
        world.networkRuns = true
        world.run { $0.edgeCluster.phase == .running }
        #expect(world.edgeCluster.phase == .running)
    }

    @Test(
        "Workloads stay off a control plane that has workers, unless its pool sets other taints",
        arguments: [
            ([], nil, []), (["w"], nil, nil), (["w"], [], []),
            ([], [["key": "quiet", "effect": "NoSchedule"]], [["key": "quiet", "effect": "NoSchedule"]]),
        ] as [([String], JSONValue?, JSONValue?)])
    func taintsControlPlaneWithWorkers(workers: [String], pool: JSONValue?, expected: JSONValue?) throws {
        var world = TestWorld(controlPlane: ["a"], workers: workers) { cluster in
            cluster.changePool(0) { $0["taints"] = pool }
        }
        world.run { $0.edgeCluster.phase == .running }
        let secret = try #require(world.site.get(Secret.self, "edge-a-bootstrap"))
        let value = try #require(secret.json["data", "value"]?.stringValue.flatMap(Base64.decode))
        #expect(try JSONValue(parsing: value)["taints"] == expected)
    }

    @Test(
        "A control-plane host that keeps failing to join yields to the next one, and joins after it",
        arguments: [Duration.zero, .seconds(86_400)])
    func requeuesFailingHost(clockAhead: Duration) {
        // Its pool replaces no hosts, so the spare does not matter.
        var world = TestWorld(controlPlane: ["a", "b", "c"]) { $0.changePool(0) { $0["spares"] = ["s"] } }
        world.register("s")
        world.agents.faults = ["b": .fails]
        world.run(rounds: 100) { $0.site.get(HostMachine.self, "edge-b")?.annotation(Annotation.admitted) != nil }
        let admitted = world.now + clockAhead
        world.site.change(HostMachine.self, "edge-b") { $0.annotations[Annotation.admitted] = admitted.rfc3339 }
        world.run(rounds: 500) { $0.site.get(HostMachine.self, "edge-c")?.running != nil }
        #expect(world.site.get(HostMachine.self, "edge-c")?.running != nil, "\(world.waitReasons)")
        #expect(world.site.get(HostMachine.self, "edge-b")?.running == nil)
        #expect(world.site.log.count { $0 == "delete Machine edge-b" } == 1, "c joins before the next turn of b")
        world.agents.faults = [:]
        world.run(rounds: 500) { $0.edgeCluster.phase == .running }
        #expect(world.edgeCluster.phase == .running, "\(world.waitReasons)")
    }

    @Test("A first host that keeps failing to initialise the cluster yields to the next one, and joins after it")
    func reassignsInitialization() {
        var world = TestWorld(controlPlane: ["a", "b", "c"])
        world.agents.faults = ["a": .fails]
        world.run(rounds: 600) { $0.isPivoted }
        #expect(world.site.get(HostMachine.self, "edge-b")?.running != nil, "\(world.waitReasons)")
        world.agents.faults = [:]
        world.run(rounds: 600) { $0.edgeCluster.phase == .running }
        #expect(world.members == ["a", "b", "c"], "\(world.waitReasons)")
    }

    @Test("A cluster starts if its first host is lost while bootstrapping, and the pool names another")
    func replacesLostFirstHost() {
        var world = TestWorld(controlPlane: ["a", "b", "c"])
        world.run { $0.hub.get(HostMachine.self, "edge-a")?.taskStatus?.phase == .applying }
        world.agents.dead = ["a"]
        world.setHosts(["d", "b", "c"])
        world.run(rounds: 300) { $0.edgeCluster.phase == .running }
        #expect(world.edgeCluster.phase == .running, "\(world.waitReasons)")
    }

    @Test("A cluster starts with the latest desired revision only if its first host fails")
    func adoptsLatestRevisionAfterFailure() {
        for fails in [true, false] {
            var world = TestWorld(controlPlane: ["a", "b", "c"])
            world.agents.faults = fails ? ["a": .fails, "b": .fails, "c": .fails] : [:]
            world.run { world in
                world.hub.snapshot.list(HostMachine.self).contains { $0.taskStatus?.phase == .failed }
                    || PivotStatus(of: world.edgeCluster) != nil
            }
            world.setVariable("os", "2.0.0")
            world.run(rounds: 3)
            world.agents.faults = [:]
            world.run(rounds: 200) { $0.edgeCluster.phase == .running }
            #expect(world.edgeCluster.phase == .running)
            let systems = Set(world.site.snapshot.list(HostMachine.self).compactMap(\.running?.osVersion))
            #expect(systems == [fails ? "2.0.0" : "1.0.0"], "only a cluster that never started needs no approval")
        }
    }

    @Test("After its first host has run a system and rolled back, a cluster starts with the latest desired revision")
    func adoptsLatestRevisionAfterRollback() {
        var world = TestWorld(controlPlane: ["a"])
        world.agents.faults = ["a": .reverts(.host)]
        world.run { $0.hub.get(HostMachine.self, "edge-a")?.taskStatus?.phase == .applying }
        // While an agent tries out a new OS image, it reports that as the running one.
        world.hub.change(HostMachine.self, "edge-a") { $0.running = $0.task?.target }
        world.step()
        world.hub.change(HostMachine.self, "edge-a") { $0.running = nil }
        #expect(world.hub.get(HostMachine.self, "edge-a")?.taskStatus?.phase == .reverted)
        #expect(world.hub.get(Cluster.self, "edge")?.controlPlaneInitialized == true)
        world.setVariable("os", "2.0.0")
        world.run(rounds: 3)
        world.agents.faults = [:]
        world.run(rounds: 200) { $0.edgeCluster.phase == .running }
        #expect(world.edgeCluster.phase == .running)
        #expect(world.site.get(HostMachine.self, "edge-a")?.running?.osVersion == "2.0.0")
    }
}
