import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

@Suite struct ScalingTests {
    @Test("A control plane returns to one host if the other two have never joined")
    func returnsToOneHost() {
        var world = TestWorld.running(["a"])
        for host in ["b", "c"] { world.register(host) }
        world.agents.dead = ["b", "c"]
        world.setHosts(["a", "b", "c"])
        world.run(rounds: 20)
        #expect(world.members.count > 1)
        world.setHosts(["a"])
        world.run(rounds: 200) { $0.members == ["a"] }
        #expect(world.members == ["a"], "\(world.waitReasons)")
    }

    @Test("Scaling a control plane below three is rejected with the field, the value and the requirement")
    func refusesBelowThree() {
        var world = TestWorld.running()
        world.setHosts(["a"])
        world.run(rounds: 10)
        #expect(world.members == ["a", "b", "c"])
        let condition = world.edgeCluster.condition(.specValid)
        #expect(condition?.status == .isFalse)
        #expect(condition?.message.contains("spec.pools[0].replicas") == true)
        #expect(condition?.message.contains("must be 3 or more") == true)
        #expect(world.waitReasons.contains("InvalidSpec"))
    }

    @Test("The site itself refuses to scale a control plane below three, whatever its pools say")
    func siteRefusesBelowThree() {
        var world = TestWorld.running()
        world.linkIsUp = false
        world.site.change(EdgeCluster.self, "edge") {
            $0.json["status", "pools"] = [["name": "masters", "role": "control-plane", "hosts": ["a"]]]
        }
        world.run(rounds: 10)
        #expect(world.members == ["a", "b", "c"])
        #expect(world.waitReasons.contains("ScaleInRefused"))
        #expect(world.site.get(EdgeControlPlane.self, "edge-control-plane")?.isTrue(.scaleRefused) == true)
    }

    @Test("Scaling from five to three removes one host at a time: drained, out of etcd, reset, gone and free again")
    func scalesIn() {
        var world = TestWorld.running(["a", "b", "c", "d", "e"])
        world.setHosts(["a", "b", "c"])
        var fewest = 5
        world.run(rounds: 80) { world in
            fewest = min(fewest, world.site.snapshot.list(Machine.self).filter { !$0.isDeleting }.count)
            let leaving = world.site.snapshot.list(Machine.self).filter(\.isDeleting).count
            #expect(leaving <= 1)
            return world.members == ["a", "b", "c"]
        }
        world.run(rounds: 5)
        #expect(world.members == ["a", "b", "c"])
        #expect(fewest == 3)
        #expect(world.site.get(Node.self, "e") == nil)
        #expect(world.hub.get(EdgeHost.self, "e")?.consumerCluster == nil)
        let log = world.site.log.drop { $0 != "delete Machine edge-e" }.filter {
            $0.hasSuffix(" edge-e") || $0.hasSuffix(" e") || $0.contains("HostMachine edge-a")
        }
        #expect(
            log == [
                "delete Machine edge-e", "update HostMachine edge-e", "update Node e", "update HostMachine edge-e",
                "update HostMachine edge-a", "update Machine edge-e",
                "delete HostMachine edge-e", "update HostMachine edge-e", "update HostMachine edge-e",
                "delete HostConfig edge-e", "delete Node e", "update Machine edge-e",
            ])
    }

    @Test("An added worker joins, and a removed worker leaves")
    func scalesWorkers() {
        var world = TestWorld.running(workers: ["w"])
        world.setHosts(["w", "v"], pool: 1)
        world.run(rounds: 20) { $0.members == ["a", "b", "c", "v", "w"] && $0.clusterAtSite.healthLevel == "Green" }
        #expect(world.members == ["a", "b", "c", "v", "w"])
        world.setHosts(["v"], pool: 1)
        world.run(rounds: 30) { $0.members == ["a", "b", "c", "v"] }
        #expect(world.members == ["a", "b", "c", "v"])
    }

    private func scale<Kind: TypedResource>(_: Kind.Type, _ name: String, to count: Int, _ world: inout TestWorld) {
        world.site.change(Kind.self, name) { $0.json["spec", "replicas"] = JSONValue(count) }
    }

    @Test("Without the hub, a site can scale a pool that has no fixed size, and the hub learns about it later")
    func scalesAtSite() {
        var world = TestWorld.running(workers: ["w", "v"])
        world.linkIsUp = false
        scale(MachineDeployment.self, "edge-workers", to: 1, &world)
        world.run(rounds: 30) { $0.members == ["a", "b", "c", "w"] }
        #expect(world.members == ["a", "b", "c", "w"])
        world.linkIsUp = true
        world.run(rounds: 5)
        #expect(world.edgeCluster.scaledPools == ["workers": 1])
        #expect(world.edgeCluster.json["status", "hosts"] == 4)
        #expect(world.edgeCluster.phase == .running)
        #expect(
            world.hub.get(EdgeHost.self, "v")?.consumerCluster == "edge", "a host that its pool names stays claimed")
        #expect(world.site.get(MachineDeployment.self, "edge-workers")?.json["spec", "replicas"] == 1)
        #expect(world.waitReasons == [])
        #expect(world.pendingWrites(of: world.site) == [])
        #expect(world.pendingWrites(of: world.hub) == [])

        world.setHosts(["w", "v", "u"], pool: 1)
        world.run(rounds: 10)
        #expect(world.members == ["a", "b", "c", "w"], "the scaled size stays when the pool names another host")
        scale(MachineDeployment.self, "edge-workers", to: 3, &world)
        world.run(rounds: 30) { $0.members.count == 6 && $0.clusterAtSite.healthLevel == "Green" }
        #expect(world.members == ["a", "b", "c", "u", "v", "w"])
        world.run(rounds: 3)
        #expect(world.edgeCluster.scaledPools == [:], "a pool at its full size follows its list of hosts again")
    }

    @Test("A pool that is scaled to one host keeps an available one while the first is down")
    func keepsAvailableHost() {
        var world = TestWorld.running(workers: ["w", "v", "u"])
        world.edit { $0.changePool(1) { $0["maxUnavailable"] = 2 } }
        world.powerOff("w")
        world.run(rounds: 5)
        scale(MachineDeployment.self, "edge-workers", to: 1, &world)
        world.run(rounds: 60)
        #expect(world.members == ["a", "b", "c", "v", "w"])
        #expect(world.remedies(of: "WaitingForSuccessor") == ["w is available, or the pool no longer names it"])
        world.powerOn("w")
        world.run(rounds: 30) { $0.members.count == 4 }
        #expect(world.members == ["a", "b", "c", "w"], "\(world.waitReasons)")
    }

    /// Returns a cluster in which the spare `s` has replaced `v`, the second of two workers.
    private static func replacingWorker() -> TestWorld {
        var world = TestWorld.running(workers: ["w", "v"])
        world.register("s")
        world.edit { cluster in
            cluster.changePool(1) {
                $0["spares"] = ["s"]
                $0["replaceFailedHosts"] = true
                $0["maxUnavailable"] = 2
            }
        }
        world.run(rounds: 5)
        world.powerOff("v")
        world.run(rounds: 120) { $0.members == ["a", "b", "c", "s", "w"] && $0.clusterAtSite.healthLevel == "Green" }
        #expect(world.members == ["a", "b", "c", "s", "w"], "\(world.waitReasons)")
        return world
    }

    @Test("A spare that has replaced two hosts of a scaled pool in turn counts for only one of them")
    func recordsSpareOnce() {
        var world = Self.replacingWorker()
        scale(MachineDeployment.self, "edge-workers", to: 1, &world)
        world.run(rounds: 30) { $0.members == ["a", "b", "c", "w"] }
        world.agents.dead = []
        world.run(rounds: 10)
        world.powerOff("w")
        world.run(rounds: 120) { $0.members == ["a", "b", "c", "s"] }
        #expect(world.members == ["a", "b", "c", "s"], "\(world.waitReasons)")
        scale(MachineDeployment.self, "edge-workers", to: 2, &world)
        world.run(rounds: 60) { $0.members == ["a", "b", "c", "s", "v"] }
        #expect(world.members == ["a", "b", "c", "s", "v"], "\(world.waitReasons)")
    }

    @Test("A pool that is scaled to one host keeps an available spare while the first host is down")
    func keepsAvailableSpare() {
        var world = Self.replacingWorker()
        world.powerOff("w")
        scale(MachineDeployment.self, "edge-workers", to: 1, &world)
        world.run(rounds: 20)
        #expect(world.members == ["a", "b", "c", "s", "w"], "s is the only available worker")
        world.powerOn("w")
        world.run(rounds: 30) { $0.members.count == 4 }
        #expect(world.members == ["a", "b", "c", "w"], "\(world.waitReasons)")
    }

    @Test(
        "Scaling beyond a pool's bounds is refused with the reason until it is undone",
        arguments: [(0, "minReplicas is 1"), (3, "maxReplicas is 2"), (9, "the pool names no more than 3")])
    func refusesBeyondBounds(count: Int, reason: String) {
        var world = TestWorld.running(workers: ["w", "v"])
        world.register("u")
        world.edit { cluster in
            cluster.changePool(1) {
                $0["hosts"] = ["w", "v", "u"]
                $0["minReplicas"] = 1
                $0["maxReplicas"] = 2
            }
        }
        world.run(rounds: 10)
        scale(MachineDeployment.self, "edge-workers", to: count, &world)
        world.run(rounds: 10)
        #expect(world.members == ["a", "b", "c", "v", "w"])
        let waits = world.edgeCluster.json["status", "waits"]?.arrayValue ?? []
        let wait = waits.first { $0["reason"] == "ScaleRefused" }
        #expect(wait?["message"]?.stringValue?.contains(reason) == true, "\(waits)")
        #expect(wait?["unblockedBy"]?.stringValue?.contains("1 to 2") == true)
        scale(MachineDeployment.self, "edge-workers", to: 1, &world)
        world.run(rounds: 30) { $0.members == ["a", "b", "c", "w"] && $0.waitReasons == [] }
        #expect(world.members == ["a", "b", "c", "w"])
        #expect(world.waitReasons == [])
    }

    @Test("A control plane scales from five to three, but not to a size that etcd's quorum forbids")
    func scalesControlPlane() {
        var world = TestWorld.running(["a", "b", "c", "d", "e"])
        for count in [1, 2, 4] {
            scale(EdgeControlPlane.self, "edge-control-plane", to: count, &world)
            world.run(rounds: 5)
            #expect(world.members == ["a", "b", "c", "d", "e"], "\(count)")
            #expect(world.waitReasons == ["ScaleRefused"], "\(count)")
            let remedy = "it is scaled to an allowed size (3 or 5), or the EdgeCluster's pool is changed"
            #expect(world.remedies(of: "ScaleRefused") == [remedy], "\(count)")
        }
        scale(EdgeControlPlane.self, "edge-control-plane", to: 3, &world)
        world.run(rounds: 80) { $0.members == ["a", "b", "c"] && $0.waitReasons == [] }
        #expect(world.members == ["a", "b", "c"])
        #expect(world.edgeCluster.scaledPools == ["masters": 3])
    }

    @Test("A pool's fixed size is restored if it is scaled at the site")
    func restoresFixedSize() {
        var world = TestWorld.running(workers: ["w", "v"])
        world.edit { $0.changePool(1) { $0["replicas"] = 1 } }
        world.run(rounds: 30) { $0.members == ["a", "b", "c", "w"] }
        scale(MachineDeployment.self, "edge-workers", to: 2, &world)
        world.run(rounds: 10)
        #expect(world.members == ["a", "b", "c", "w"])
        #expect(world.site.get(MachineDeployment.self, "edge-workers")?.json["spec", "replicas"] == 1)
        #expect(world.edgeCluster.scaledPools == [:])
    }

    @Test("A removed pool leaves no hosts, deployment or health check behind")
    func removesPool() {
        var world = TestWorld.running(workers: ["w"])
        world.edit { $0.changePool(1) { $0["replaceFailedHosts"] = true } }
        world.run(rounds: 10)
        #expect(world.site.snapshot.list(MachineHealthCheck.self).count == 1)
        world.removeWorkerPools()
        world.run(rounds: 30) { $0.members == ["a", "b", "c"] }
        world.run(rounds: 5)
        #expect(world.members == ["a", "b", "c"])
        #expect(world.site.snapshot.list(MachineDeployment.self).isEmpty)
        #expect(world.site.snapshot.list(MachineSet.self).isEmpty)
        #expect(world.site.snapshot.list(MachineHealthCheck.self).isEmpty)
        #expect(world.hub.get(EdgeHost.self, "w")?.consumerCluster == nil)
    }

    @Test("The hosts of a removed pool leave one at a time, and none during an update")
    func removesPoolInTurn() {
        var world = TestWorld.running(workers: ["w", "v"])
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.update?.phase == .progressing }
        world.removeWorkerPools()
        world.run(rounds: 150) { world in
            let leaving = world.site.snapshot.list(Machine.self).filter(\.isDeleting).count
            #expect(leaving <= (world.update?.phase == .progressing ? 0 : 1))
            return world.members == ["a", "b", "c"]
        }
        #expect(world.update?.phase == .completed)
        #expect(world.members == ["a", "b", "c"])
    }

    /// Returns the hosts that have joined the control plane.
    private func controlPlane(_ world: TestWorld) -> [String] {
        world.site.snapshot.list(HostMachine.self).filter { $0.role == .controlPlane && $0.running != nil }
            .map(\.hostName).sorted()
    }

    @Test("Workers of a removed pool can join a control plane that an update waits for")
    func reusesHostsOfRemovedPool() {
        var world = TestWorld.running(["a"], workers: ["v", "w"])
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.waitReasons.contains("DowntimeNotApproved") }
        world.edit {
            $0.json["spec", "pools"] = [["name": "masters", "role": "control-plane", "hosts": ["a", "v", "w"]]]
        }
        world.run(rounds: 120) { controlPlane($0) == ["a", "v", "w"] }
        #expect(controlPlane(world) == ["a", "v", "w"], "\(world.waitReasons)")
        #expect(world.update?.phase == .progressing, "the downtime is not approved yet")
    }

    @Test("The successor of the only control-plane host waits until that is healthy, and says so")
    func waitsForOnlyHost() {
        var world = TestWorld.running(["a"])
        let time = world.now
        world.site.change(Node.self, "a") { $0.set(Condition(.ready, .isFalse, reason: "KubeletDown"), now: time) }
        world.setHosts(["d"])
        world.run(rounds: 10)
        #expect(world.members == ["a"])
        #expect(!world.waitReasons.contains("QuorumAtRisk"), "\(world.waitReasons)")
        #expect(world.remedies(of: "NodeNotReady") == ["the node a becomes ready"])
    }

    @Test("The only control-plane host leaves during an update if its successor joined as the update started")
    func replacesOnlyHostDuringUpdate() {
        var world = TestWorld.running(["a"])
        world.setVariable("os", "2.0.0")
        world.setHosts(["d"])
        world.agents.faults = ["d": .fails]
        world.run(rounds: 20) { $0.site.get(HostMachine.self, "edge-d")?.taskStatus?.phase == .applying }
        world.agents.dead = ["d"]
        world.approve()
        world.run(rounds: 10) { $0.update?.phase == .progressing }
        #expect(world.update?.phase == .progressing)
        (world.agents.faults, world.agents.dead) = ([:], [])
        world.run(rounds: 60) { $0.members == ["d"] }
        #expect(world.members == ["d"], "\(world.waitReasons)")
        world.approve(downtime: true)
        world.run(rounds: 60) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
    }

    private func setPools(_ pools: JSONValue, _ world: inout TestWorld) {
        world.edit { $0.json["spec", "pools"] = pools }
    }

    @Test("Two hosts can change places between the control plane and a pool of workers")
    func swapsHosts() {
        var world = TestWorld.running(workers: ["w"])
        setPools(
            [
                ["name": "masters", "role": "control-plane", "hosts": ["a", "b", "w"]],
                ["name": "workers", "role": "worker", "hosts": ["c"]],
            ], &world)
        world.run(rounds: 150) { controlPlane($0) == ["a", "b", "w"] && $0.clusterAtSite.healthLevel == "Green" }
        #expect(controlPlane(world) == ["a", "b", "w"], "\(world.waitReasons)")
        #expect(world.members == ["a", "b", "c", "w"])
    }

    @Test("A worker pool with the control plane's former name leaves the control plane alone")
    func reusesFormerPoolName() {
        var world = TestWorld.running()
        world.register("w")
        let renamed: JSONValue = ["name": "heads", "role": "control-plane", "hosts": ["a", "b", "c"]]
        setPools([renamed], &world)
        world.run(rounds: 5)
        setPools([renamed, ["name": "masters", "role": "worker", "hosts": ["w"]]], &world)
        world.run(rounds: 30)
        #expect(world.members == ["a", "b", "c", "w"], "\(world.waitReasons)")
        #expect(!world.site.log.contains { $0.hasPrefix("delete Machine ") })
        #expect(world.site.get(MachineSet.self, "edge-masters")?.json["status", "replicas"] == 1)
        #expect(world.site.get(MachineDeployment.self, "edge-masters")?.json["status", "replicas"] == 1)
    }

    @Test(
        "A repaired host that a spare has replaced joins again when its pool names it again",
        arguments: [(["a", "c", "s"], []), (["a", "b", "c"], ["s"])])
    func rejoinsRepairedHost(hosts: [String], spares: [String]) {
        var world = TestWorld.running(spares: ["s"])
        func name(_ hosts: [String], spares: [String]) {
            world.edit { $0.changePool(0) { ($0["hosts"], $0["spares"]) = (JSONValue(hosts), JSONValue(spares)) } }
        }
        world.powerOff("c")
        world.run(rounds: 120) { $0.members == ["a", "b", "s"] && $0.clusterAtSite.healthLevel == "Green" }
        name(["a", "b", "s"], spares: [])
        world.run(rounds: 5)
        let controlPlane = world.site.get(EdgeControlPlane.self, "edge-control-plane")
        #expect(controlPlane != nil && controlPlane?.annotation(Annotation.replacements) == nil)
        world.agents.dead = []
        world.run(rounds: 10)
        name(hosts, spares: spares)
        world.run(rounds: 120) { $0.members == hosts }
        #expect(world.members == hosts, "\(world.waitReasons)")
    }

    @Test("A spare that has replaced a host can move to another pool when that host is back")
    func movesSpare() {
        var world = TestWorld.running(spares: ["s"])
        world.powerOff("c")
        world.run(rounds: 120) { $0.members == ["a", "b", "s"] && $0.clusterAtSite.healthLevel == "Green" }
        world.agents.dead = []
        setPools(
            [
                ["name": "masters", "role": "control-plane", "hosts": ["a", "b", "c"]],
                ["name": "workers", "role": "worker", "hosts": ["s"]],
            ], &world)
        world.run(rounds: 150) { controlPlane($0) == ["a", "b", "c"] && $0.clusterAtSite.healthLevel == "Green" }
        #expect(controlPlane(world) == ["a", "b", "c"], "\(world.waitReasons)")
        #expect(world.members == ["a", "b", "c", "s"])
    }
}
