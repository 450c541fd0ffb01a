import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import HubSync
import Revisions
import Testing

@Suite("Restoring a cluster from a snapshot")
struct ClusterRestoreTests {
    /// Returns a running cluster of `a`, `b` and `c` with the stored snapshot `edge.one`.
    private func worldWithSnapshot() -> TestWorld {
        var world = TestWorld.running()
        var snapshot = EtcdSnapshot(namespace: "site", name: "edge.one")
        snapshot.clusterName = "edge"
        snapshot.phase = .stored
        snapshot.clusterRevision = world.edgeCluster.currentRevision
        world.hub.put(snapshot)
        return world
    }

    /// Creates a restore with a key of the user's, and waits until its host has the request.
    private func request(_ name: String = "r1", on host: String, lost: [String] = [], _ world: inout TestWorld) throws {
        var restore = ClusterRestore(namespace: "site", name: name)
        restore.clusterName = "edge"
        restore.snapshotName = "edge.one"
        restore.hostName = host
        restore.lostHosts = lost
        restore.keySecret = name
        world.hub.put(restore, now: world.now)
        world.run(rounds: 1)
        let stored = try #require(world.hub.get(ClusterRestore.self, name))
        #expect(stored.waits.map { $0.reason } == [.restoreBlocked], "the key is missing")
        var key = Secret(namespace: "site", name: name)
        key.ownerReferences = [OwnerReference(to: stored, isController: true)]
        key.encodedData = [SnapshotKeyEntry.identity: "a2V5"]
        world.hub.put(key)
        world.run(rounds: 1)
        #expect(world.hub.get(EdgeHost.self, host)?.restoreRequest?.id == stored.uid)
    }

    private func report(_ phase: RestorePreparation.Phase, from host: String, _ world: inout TestWorld) {
        world.hub.change(EdgeHost.self, host) { host in
            let id = host.restoreRequest?.id ?? ""
            host.restorePreparation = RestorePreparation {
                $0.id = id
                $0.phase = phase
                $0.message = "the key does not open it"
            }
        }
    }

    private func loseSite(with dead: Set<String> = [], _ world: inout TestWorld) {
        world.site = TestAPIServer("site")
        world.agents = TestAgents()
        world.agents.dead = dead
        world.changeLeader(transitions: 1)
    }

    private func phase(_ world: TestWorld, of name: String = "r1") -> ClusterRestore.Phase? {
        world.hub.get(ClusterRestore.self, name)?.phase
    }

    @Test("The cluster starts on the prepared host at the snapshot's revision, and a later spec needs approval again")
    func restoresEarlierRevision() throws {
        var world = worldWithSnapshot()
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 120) { $0.hub.snapshot.list(ClusterUpdate.self).first?.phase == .completed }
        try request(on: "b", &world)
        loseSite(&world)
        report(.prepared, from: "b", &world)
        world.run(rounds: 120) { phase($0) == .completed }
        #expect(phase(world) == .completed, "\(world.waitReasons)")
        world.run(rounds: 3)

        let machines = world.site.snapshot.list(HostMachine.self)
        #expect(machines.map { $0.running?.osVersion } == ["1.0.0", "1.0.0", "1.0.0"])
        let id = world.hub.get(ClusterRestore.self, "r1")?.uid
        #expect(machines.map { $0.task?.parameters.restore } == [nil, id, nil])
        let open = world.hub.snapshot.list(ClusterUpdate.self).filter { !$0.isFinal }
        #expect(open.map(\.awaitsApproval) == [true] && open.first?.fromRevision == world.edgeCluster.currentRevision)
        #expect(world.hub.get(EdgeHost.self, "b")?.restoreRequest == nil && world.hub.get(Secret.self, "r1") == nil)
        #expect(world.pendingWrites(of: world.hub) == [])
    }

    @Test("Lost hosts are fenced and not waited for, and join when they return")
    func restoresWithoutLostHosts() throws {
        var world = worldWithSnapshot()
        loseSite(with: ["a", "b"], &world)
        try request(on: "c", lost: ["a"], &world)
        report(.prepared, from: "c", &world)
        world.run(rounds: 10)
        #expect(phase(world) == .resetting && world.hub.get(Cluster.self, "edge") == nil, "b is not declared lost")

        world.hub.change(ClusterRestore.self, "r1") { $0.lostHosts = ["a", "b"] }
        world.run(rounds: 120) { phase($0) == .completed && $0.edgeCluster.phase == .running }
        #expect(phase(world) == .completed && world.edgeCluster.phase == .running, "\(world.waitReasons)")
        #expect(world.edgeCluster.members == ["c"] && !world.edgeCluster.isOfControlPlane("a"))
        #expect(world.hub.snapshot.list(EdgeHost.self).map { $0.isFenced } == [true, true, false])

        world.agents.dead = []
        world.run(rounds: 120) { $0.edgeCluster.readyHosts == 3 }
        #expect(world.edgeCluster.members == ["a", "b", "c"], "\(world.waitReasons)")
        #expect(!world.hub.snapshot.list(EdgeHost.self).contains { $0.isFenced })
    }

    @Test("If the first host cannot start the cluster, no other starts an empty one, and another restore takes over")
    func laterRestoreTakesOver() throws {
        var world = worldWithSnapshot()
        loseSite(&world)
        world.agents.faults = ["a": .fails]
        try request(on: "a", &world)
        report(.prepared, from: "a", &world)
        world.run(rounds: 240)
        #expect(world.hub.snapshot.list(Machine.self).map(\.name) == ["edge-a"])

        loseSite(with: ["a"], &world)
        try request("r2", on: "b", lost: ["a"], &world)
        #expect(phase(world) == .provisioning, "the later restore has not proved its snapshot yet")
        report(.prepared, from: "b", &world)
        world.run(rounds: 120) { phase($0, of: "r2") == .completed }
        #expect(phase(world) == .failed && phase(world, of: "r2") == .completed, "\(world.waitReasons)")
        #expect(world.edgeCluster.members == ["b", "c"])
    }

    @Test(
        "A restore that ends before its host has prepared leaves the cluster alone",
        arguments: ["failed", "cancelled", "in a backup of the hub"])
    func leavesClusterAlone(ending: String) throws {
        var world = worldWithSnapshot()
        let epoch = world.edgeCluster.epoch
        try request(on: "a", &world)
        switch ending {
        case "failed": report(.failed, from: "a", &world)
        case "cancelled": world.hub.remove(ClusterRestore.key(namespace: "site", name: "r1"))
        default:
            world.linkIsUp = false
            report(.prepared, from: "a", &world)
            world.edit { $0.annotations[Annotation.restored] = "now" }
        }
        world.run(rounds: 3)
        #expect(phase(world) == (ending == "cancelled" ? nil : .failed))
        #expect(world.isPivoted && world.edgeCluster.epoch == epoch && world.edgeCluster.pendingReset.isEmpty)
        let host = try #require(world.hub.get(EdgeHost.self, "a"))
        #expect(host.restoreRequest == nil && host.restorePreparation == nil)
    }

    @Test("A cluster that was created from a snapshot starts only by its restore, after the snapshot's epoch")
    func restoresImportedCluster() throws {
        let former = TestWorld.running()
        let source = try #require(former.hub.get(ClusterRevision.self, former.edgeCluster.currentRevision ?? ""))
        let point = RestorePoint {
            $0.revision = source.name
            $0.epoch = 7
        }
        var world = TestWorld(controlPlane: ["a", "b", "c"])
        world.edit { $0.annotations[Annotation.awaitsRestore] = "" }
        world.hub.put(source.copy(startingAt: point))
        var snapshot = EtcdSnapshot(namespace: "site", name: "edge.one")
        snapshot.clusterName = "edge"
        snapshot.phase = .stored
        snapshot.clusterRevision = point.firstRevision
        world.hub.put(snapshot)
        world.run(rounds: 5)
        #expect(world.hub.get(Cluster.self, "edge") == nil)
        try request(on: "a", &world)
        report(.prepared, from: "a", &world)
        world.run(rounds: 120) { phase($0) == .completed }
        #expect(phase(world) == .completed, "\(world.waitReasons)")
        #expect(world.edgeCluster.restoredFrom?.epoch == 8 && world.hub.snapshot.list(ClusterUpdate.self).isEmpty)
        #expect(world.edgeCluster.annotation(Annotation.awaitsRestore) == nil)
    }
}
