import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import HubSync
import Testing

/// Clusters whose site is permanently lost, or is thought to be.
@Suite struct ForceDetachTests {
    private func forceDetach(_ world: inout TestWorld, epoch: Int? = nil) {
        world.edit { $0.annotations[Annotation.forceDetach] = String(epoch ?? $0.epoch) }
    }

    private func revoke(_ hosts: [String], _ world: inout TestWorld) {
        for host in hosts { world.hub.change(EdgeHost.self, host) { $0.json["spec", "revoked"] = true } }
    }

    /// Replaces the site with an empty one, since its API server is lost with the last control-plane host.
    private func loseSite(_ world: inout TestWorld) {
        world.site = TestAPIServer("site")
        world.agents = TestAgents()
        world.changeLeader(transitions: 1)
    }

    private func hostNames(_ field: String, _ world: TestWorld) -> [String] {
        world.edgeCluster.json["status", field]?.stringList?.sorted() ?? []
    }

    private func isRunning(_ world: TestWorld) -> Bool {
        world.isPivoted && world.edgeCluster.phase == .running && world.clusterAtSite.healthLevel == "Green"
    }

    @Test("A cluster whose site is destroyed is created again on other hosts, without waiting for the old ones")
    func recreatesOnOtherHosts() {
        var world = TestWorld.running()
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.update?.phase == .progressing }
        let epoch = world.edgeCluster.epoch
        world.linkIsUp = false
        loseSite(&world)
        world.agents.dead = ["a", "b", "c"]
        forceDetach(&world)
        world.run(rounds: 3)
        #expect(!world.isPivoted && world.edgeCluster.epoch == epoch + 1)
        #expect(world.hub.snapshot.list(ClusterUpdate.self).map(\.phase) == [.superseded])
        #expect(world.waitReasons.contains("HostNotReset"), "\(world.waitReasons)")

        revoke(["a", "b", "c"], &world)
        for host in ["d", "e", "f"] { world.register(host) }
        world.edit { cluster in
            cluster.json["spec", "pools"] = [["name": "masters", "role": "control-plane", "hosts": ["d", "e", "f"]]]
        }
        world.linkIsUp = true
        world.run(rounds: 120, until: isRunning)
        #expect(isRunning(world), "\(world.edgeCluster.phase) \(world.waitReasons)")
        #expect(hostNames("members", world) == ["d", "e", "f"])
        #expect(world.site.snapshot.list(HostMachine.self).allSatisfy { $0.running?.osVersion == "2.0.0" })
        world.run(rounds: 5)
        #expect(world.hub.snapshot.list(HostMachine.self).isEmpty)
        #expect(["a", "b", "c"].allSatisfy { world.hub.get(EdgeHost.self, $0)?.consumerCluster == nil })
        #expect(world.pendingWrites(of: world.hub) == [])
    }

    @Test("A force-detached site that is still alive tears itself down, and its hosts join again once they are reset")
    func survivingSiteTearsDown() {
        var world = TestWorld.running(workers: ["w"])
        world.linkIsUp = false
        forceDetach(&world)
        world.run(rounds: 5)
        #expect(world.site.snapshot.list(Machine.self).count == 4, "the site does not know about the force-detach")
        world.linkIsUp = true
        world.run(rounds: 60) { $0.hub.get(Cluster.self, "edge") != nil }
        #expect(world.hub.get(Cluster.self, "edge") != nil, "\(world.waitReasons)")
        #expect(world.site.snapshot.list(HostMachine.self).isEmpty, "no host belongs to the old site")
        loseSite(&world)
        world.run(rounds: 120, until: isRunning)
        #expect(isRunning(world), "\(world.edgeCluster.phase) \(world.waitReasons)")
        #expect(hostNames("members", world) == ["a", "b", "c", "w"])
        world.run(rounds: 5)
        #expect(world.waitReasons == [])
        #expect(world.pendingWrites(of: world.hub) == [])
        #expect(world.pendingWrites(of: world.site) == [])
    }

    @Test("Updates of a force-detached site are not run again at the next one")
    func supersedesUpdates() {
        var world = TestWorld.running()
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 120) { $0.hub.snapshot.list(ClusterUpdate.self).first?.phase == .completed }
        world.setVariable("os", "3.0.0")
        world.run(rounds: 3)
        loseSite(&world)
        forceDetach(&world)
        world.run(rounds: 180, until: isRunning)
        #expect(world.hub.snapshot.list(ClusterUpdate.self).map(\.phase) == [.completed, .superseded])
        world.run(rounds: 20)
        #expect(world.site.snapshot.list(ClusterUpdate.self).isEmpty)
        #expect(world.site.snapshot.list(HostMachine.self).allSatisfy { $0.running?.osVersion == "3.0.0" })
    }

    @Test("An update that was created just as the site was force-detached does not outlive it")
    func supersedesLateUpdate() throws {
        var world = TestWorld.running()
        world.setVariable("os", "2.0.0")
        world.run(rounds: 3)
        let offered = try #require(world.hub.snapshot.list(ClusterUpdate.self).first)
        world.agents.dead = ["a", "b", "c"]
        forceDetach(&world)
        world.run { !$0.isPivoted }
        #expect(world.hub.get(ClusterUpdate.self, offered.name)?.phase == .superseded)
        world.hub.put(offered)
        world.run(rounds: 2)
        #expect(world.hub.get(ClusterUpdate.self, offered.name)?.phase == .superseded)
    }

    @Test("A cluster that is being deleted is removed once its site is force-detached")
    func finishesDeletion() {
        var world = TestWorld.running()
        world.linkIsUp = false
        world.agents.dead = ["a", "b", "c"]
        world.deleteCluster()
        world.run(rounds: 3)
        #expect(
            world.remedies(of: "SiteLeaving").first?.hasSuffix("`corbel cluster force-detach edge -n site`") == true)
        forceDetach(&world)
        revoke(["a", "b", "c"], &world)
        world.run(rounds: 5)
        #expect(world.hub.get(EdgeCluster.self, "edge") == nil, "\(world.waitReasons)")
    }

    @Test("While the first host joins, users learn what to do if it is lost")
    func explainsLostFirstHost() {
        var world = TestWorld(controlPlane: ["a"])
        world.agents.faults = ["a": .fails]
        world.run { $0.hub.get(HostMachine.self, "edge-a")?.taskStatus?.phase == .applying }
        world.agents.dead = ["a"]
        world.run(rounds: 3)
        let remedy =
            "the agent of a finishes its task; or, if a is permanently lost, the cluster is deleted and created again"
        #expect(world.remedies(of: "HostBooting") == [remedy])
    }

    @Test("A force-detach counts only for the epoch that it names", arguments: [-1, 1])
    func ignoresOtherEpoch(distance: Int) {
        var world = TestWorld.running()
        let epoch = world.edgeCluster.epoch
        forceDetach(&world, epoch: epoch + distance)
        world.run(rounds: 5)
        #expect(world.isPivoted && world.edgeCluster.epoch == epoch)
        #expect(world.pendingWrites(of: world.hub) == [])
    }
}
