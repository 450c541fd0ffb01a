import APIMachinery
import ClusterControllers
import ControllerTestSupport
import CorbelAPI
import Testing

@Suite("Changes to the labels and taints of a pool")
struct NodePropagationTests {
    private func change(_ pool: Int, _ world: inout TestWorld, labels: JSONValue? = nil, taints: JSONValue? = nil) {
        world.edit { cluster in
            var pools = cluster.spec["pools"]?.arrayValue ?? []
            pools[pool]["labels"] = labels
            pools[pool]["taints"] = taints
            cluster.json["spec", "pools"] = .array(pools)
        }
        world.run(rounds: 5)
        #expect(world.pendingWrites(of: world.site) == [], "the reconcilers have settled")
    }

    @Test("A change reaches a node that is joining meanwhile")
    func reachesJoiningNode() throws {
        var world = TestWorld.running(workers: ["w"])
        world.register("x")
        world.setHosts(["w", "x"], pool: 1)
        world.agents.faults["x"] = .fails
        world.run { $0.site.get(HostMachine.self, "edge-x")?.currentTaskStatus?.phase == .applying }
        try #require(world.site.get(HostMachine.self, "edge-x")?.hasBootstrapped == false)
        world.agents.faults = [:]
        world.agents.dead = ["x"]
        change(1, &world, taints: [["key": "till", "effect": "NoSchedule"]])
        world.agents.dead = []
        world.run()
        #expect(world.site.get(Node.self, "x")?.taints.map(\.key) == ["till"])
    }

    @Test("Changes reach the pool's nodes in place, and labels and taints of other clients stay")
    func updatesNodesInPlace() throws {
        var world = TestWorld.running(workers: ["w"])
        let others = ["example.com/by-hand": "yes", "kubernetes.io/os": "linux"]
        world.site.change(Node.self, "w") {
            $0.labels = others
            $0.taints = [Taint("by-hand", .noSchedule)]
        }
        change(
            1, &world, labels: ["floor": "1", "tier": "till", "kubernetes.io/os": "linux"],
            taints: [
                ["key": "till", "effect": "NoSchedule"], ["key": "closed", "value": "", "effect": "PreferNoSchedule"],
            ])
        var node = try #require(world.site.get(Node.self, "w"))
        #expect(node.labels == others.merging(["floor": "1", "tier": "till"]) { $1 })
        #expect(node.taints.map(\.key) == ["by-hand", "till", "closed"])

        change(1, &world, labels: ["tier": "desk"], taints: [["key": "till", "value": "2", "effect": "NoSchedule"]])
        node = try #require(world.site.get(Node.self, "w"))
        #expect(node.labels == others.merging(["tier": "desk"]) { $1 })
        #expect(node.taints.map { "\($0.key)=\($0.value)" } == ["by-hand=", "till=2"])

        change(1, &world)
        node = try #require(world.site.get(Node.self, "w"))
        #expect(node.labels == others)
        #expect(node.taints.map(\.key) == ["by-hand"])
        // One write for each change, and neither a cordon nor a task.
        let log = world.site.log.filter { $0.contains(" Node ") || $0.contains(" HostMachine ") }
        #expect(log == Array(repeating: "update Node w", count: 3))
    }

    @Test("Settings from the join are removed with the pool's, and a taint that another client removed stays removed")
    func removesInitialSettings() throws {
        var world = TestWorld(controlPlane: ["a"], workers: ["w"]) { cluster in
            var pools = cluster.spec["pools"]?.arrayValue ?? []
            pools[1]["labels"] = ["tier": "till"]
            pools[1]["taints"] = [
                ["key": "no-network", "effect": "NoExecute"], ["key": "till", "effect": "NoSchedule"],
            ]
            cluster.json["spec", "pools"] = .array(pools)
        }
        world.run { $0.edgeCluster.phase == .running && $0.clusterAtSite.healthLevel == "Green" }
        // As registered by its kubelet, after the network has removed its taint.
        world.site.change(Node.self, "w") {
            $0.labels = ["tier": "till"]
            $0.taints = [Taint("till", .noSchedule)]
        }
        world.run(rounds: 3)
        var node = try #require(world.site.get(Node.self, "w"))
        #expect(node.taints.map(\.key) == ["till"] && node.annotations.isEmpty)
        change(1, &world)
        node = try #require(world.site.get(Node.self, "w"))
        #expect(node.labels.isEmpty && node.taints.isEmpty)
    }

    @Test("A control-plane node serves load balancers while it runs workloads", arguments: ["", "true"])
    func servesLoadBalancers(value: String) {
        let label = "node.kubernetes.io/exclude-from-external-load-balancers"
        var world = TestWorld.running(workers: ["w"])
        world.site.change(Node.self, "w") { $0.labels[label] = value }
        world.site.change(Node.self, "a") {
            $0.labels[label] = value
            $0.taints = [Taint(WellKnown.controlPlaneNode, .noSchedule)]
        }
        change(0, &world)
        #expect(world.site.get(Node.self, "a")?.labels[label] == value)

        change(0, &world, taints: [])
        #expect(world.site.get(Node.self, "a")?.labels[label] == (value.isEmpty ? nil : value))
        #expect(world.site.get(Node.self, "w")?.labels[label] == value)

        change(0, &world, taints: [["key": .string(WellKnown.controlPlaneNode), "effect": "NoSchedule"]])
        #expect(world.site.get(Node.self, "a")?.labels[label] == value)
    }

    @Test("A node loses its uninitialized taint if it has a Machine, and keeps it if its host was removed")
    func removesUninitializedTaint() {
        var world = TestWorld.running(workers: ["w"])
        let registered = [Taint("by-hand", .noSchedule), Taint(WellKnown.uninitializedNode, .noSchedule)]
        world.site.change(Node.self, "w") { $0.taints = registered }
        world.run(rounds: 2)
        #expect(world.site.get(Node.self, "w")?.taints.map(\.key) == ["by-hand"])

        world.powerOff("w")
        world.setHosts([], pool: 1)
        world.run(rounds: 80)
        #expect(world.site.get(Node.self, "w") == nil)
        var node = Node(name: "w")
        node.taints = registered
        world.site.put(node)
        world.run(rounds: 2)
        #expect(world.site.get(Node.self, "w")?.taints.map(\.key) == registered.map(\.key))
    }

    @Test(
        "A control-plane node keeps kubeadm's taint until its pool sets taints, even none",
        arguments: [
            (nil, [WellKnown.controlPlaneNode]), ([], []), ([["key": "quiet", "effect": "NoSchedule"]], ["quiet"]),
        ] as [(JSONValue?, [String])])
    func keepsDefaultControlPlaneTaint(taints: JSONValue?, expected: [String]) throws {
        var world = TestWorld.running(workers: ["w"])
        world.site.change(Node.self, "a") { $0.taints = [Taint(WellKnown.controlPlaneNode, .noSchedule)] }
        change(0, &world, labels: ["tier": "control"], taints: taints)
        let node = try #require(world.site.get(Node.self, "a"))
        #expect(node.labels["tier"] == "control" && node.taints.map(\.key) == expected)
    }
}
