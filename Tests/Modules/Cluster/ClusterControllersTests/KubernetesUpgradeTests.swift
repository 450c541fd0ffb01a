import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

/// Updates to another version of Kubernetes: which of them can be reverted, and the etcd snapshot before them.
@Suite struct KubernetesUpgradeTests {
    @Test("A Kubernetes downgrade that is requested during an upgrade is rejected when the upgrade has completed")
    func refusesDowngrade() {
        var world = TestWorld.running()
        world.approveUpdate(of: "kubernetes", to: "1.34.1")
        world.run { $0.update?.phase == .progressing }
        world.setVariable("kubernetes", "1.33.6")
        world.run(rounds: 120) { $0.updatePhases == [.completed] }
        world.run(rounds: 5)
        #expect(world.updatePhases == [.completed])
        #expect(world.edgeCluster.condition(.profilesResolved)?.reason == "KubernetesDowngrade")
        #expect(
            world.edgeCluster.latestRevision != world.edgeCluster.currentRevision,
            "its revision was created during the upgrade")
    }

    @Test("A pending downgrade is superseded when the halted upgrade before it resumes and completes")
    func supersedesPendingDowngrade() {
        var world = TestWorld.running()
        world.agents.faults["b"] = .reverts(.host)
        world.approveUpdate(of: "kubernetes", to: "1.34.1")
        world.run { $0.update?.phase == .halted }
        let name = world.update?.name ?? ""
        world.setVariable("kubernetes", "1.33.6")
        world.run(rounds: 5)
        #expect(world.updatePhases == [.halted, .pendingApproval])
        world.setVariable("problem", "unknown macro")
        world.run(rounds: 5)
        #expect(world.updatePhases == [.halted, .pendingApproval], "the mistake may be corrected")
        world.edit { $0.json["spec", "variables", "problem"] = nil }
        world.agents.faults = [:]
        world.hub.change(ClusterUpdate.self, name) { $0.annotations[Annotation.retry] = "2" }
        world.run(rounds: 120) { $0.updatePhases == [.completed, .superseded] }
        #expect(world.updatePhases == [.completed, .superseded])
        #expect(world.update?.condition(.approved)?.message.contains("Kubernetes cannot be downgraded") == true)
    }

    @Test(
        "After a halt, a minor version of Kubernetes that a host runs cannot be reverted, but a patch can",
        arguments: [("1.34.1", [.halted]), ("1.33.9", [.halted, .pendingApproval])]
            as [(String, [ClusterUpdate.Phase])])
    func revertsKubernetes(version: String, expected: [ClusterUpdate.Phase]) {
        var world = TestWorld.running()
        world.agents.faults["c"] = .reverts(.host)
        world.approveUpdate(of: "kubernetes", to: version)
        world.run(rounds: 120) { $0.update?.phase == .halted }
        #expect(world.hostPhases["b"] == "Done")
        let remedy = world.update?.json["status", "waits"]?.arrayValue?.first?["unblockedBy"]?.stringValue ?? ""
        #expect(remedy.contains("`corbel rollout resume \(world.update?.name ?? "") -n site`"))
        #expect(remedy.contains("corbel rollout revert") == (expected.count == 2), "\(remedy)")
        world.setVariable("kubernetes", "1.33.6")
        world.run(rounds: 5)
        #expect(world.updatePhases == expected)
        #expect(world.edgeCluster.isTrue(.profilesResolved) == (expected.count == 2))
    }

    @Test("After a halted upgrade, a new host joins with the Kubernetes version that its role runs")
    func newHostJoinsWithVersionOfItsRole() {
        var world = TestWorld.running(workers: ["w"])
        world.agents.faults["w"] = .reverts(.host)
        world.approveUpdate(of: "kubernetes", to: "1.34.1")
        world.run(rounds: 120) { $0.update?.phase == .halted }
        world.setHosts(["a", "b", "d"])
        world.setHosts(["w", "v"], pool: 1)
        func versions(_ world: TestWorld) -> [String: String] {
            world.site.snapshot.list(HostMachine.self).reduce(into: [:]) {
                $0[$1.hostName] = $1.running?.kubernetesVersion
            }
        }
        let expected = ["a": "1.34.1", "b": "1.34.1", "d": "1.34.1", "v": "1.33.6", "w": "1.33.6"]
        world.run(rounds: 80) { versions($0) == expected }
        #expect(versions(world) == expected, "\(world.waitReasons)")
        world.agents.faults = [:]
        world.hub.change(ClusterUpdate.self, world.update?.name ?? "") { $0.annotations[Annotation.retry] = "2" }
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(Set(versions(world).values) == ["1.34.1"], "\(world.waitReasons)")
    }

    @Test("An approved update to an earlier Kubernetes minor version halts before it touches a host")
    func haltsBeforeDowngrade() throws {
        var world = TestWorld.running()
        let first = try #require(world.clusterAtSite.currentRevision)
        world.approveUpdate(of: "kubernetes", to: "1.34.1")
        world.run(rounds: 120) { $0.update?.phase == .completed }
        world.run(rounds: 3)
        world.site.clearLog()
        var back = ClusterUpdate(namespace: "site", name: "edge-back")
        (back.clusterName, back.toRevision) = ("edge", first)
        back.fromRevision = world.clusterAtSite.currentRevision ?? ""
        back.json["spec", "approval"] = ["approved": true, "revision": .string(first)]
        world.site.put(back)
        world.run(rounds: 20)
        let update = world.site.get(ClusterUpdate.self, "edge-back")
        #expect(update?.phase == .halted)
        #expect(update?.condition(.halted)?.message.contains("use a later patch instead") == true)
        let remedy = update?.json["status", "waits"]?.arrayValue?.first?["unblockedBy"]
        #expect(remedy == "the EdgeCluster requests a Kubernetes version that every host can move to")
        #expect(!world.site.log.contains { $0.hasPrefix("update ") }, "\(world.site.log)")
    }

    /// Returns a cluster in an update for which the worker `w` does not prepare, although its node is Ready.
    private func withUnpreparedWorker(updating variable: String, to value: String) -> TestWorld {
        var world = TestWorld.running(workers: ["w"])
        world.agents.dead = ["w"]
        world.approveUpdate(of: variable, to: value)
        world.run(rounds: 15)
        return world
    }

    @Test(
        "No host upgrades Kubernetes while another one that is reachable and not in maintenance is not prepared",
        arguments: ["prepares", "goes down", "enters maintenance"])
    func waitsForImages(worker: String) {
        var world = withUnpreparedWorker(updating: "kubernetes", to: "1.34.1")
        #expect(world.hostPhases["b"] == "Prepared")
        let expected = "b is updated once w has the container images of Kubernetes 1.34.1"
        #expect(world.messages(of: "WaitingForImages") == [expected])
        switch worker {
        case "prepares": world.agents.dead = []
        case "goes down": world.powerOff("w")
        default: world.maintain("w")
        }
        world.run(rounds: 10)
        #expect(world.hostPhases["b"] == "Done")
    }

    @Test(
        "No host is drained and no layer changes until the control plane has the update's content",
        arguments: [("os", "2.0.0"), ("web", "two")])
    func waitsForContent(variable: String, value: String) throws {
        var world = TestWorld.running()
        let machine = try #require(world.site.snapshot.list(HostMachine.self).first { $0.hostName == "c" })
        let before = world.site.snapshot.list(Cluster.self).map(\.annotations)
        world.site.change(HostMachine.self, machine.name) { $0.content = ContentStatus(revisions: [], message: "full") }
        world.approveUpdate(of: variable, to: value)
        world.run(rounds: 15)
        let target = try #require(world.update?.toRevision)
        let expected = "c does not have the layers and container images of \(target) yet: full"
        #expect(world.messages(of: "WaitingForImages") == [expected])
        #expect(world.site.snapshot.list(Cluster.self).map(\.annotations) == before)
        #expect(!world.site.snapshot.list(Node.self).contains { $0.isUnschedulable })
        world.site.change(HostMachine.self, machine.name) { $0.content = ContentStatus(revisions: [target]) }
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed)
    }

    @Test("An update that keeps the Kubernetes version does not wait for other hosts to prepare")
    func skipsImageGateForSameVersion() {
        #expect(withUnpreparedWorker(updating: "os", to: "2.0.0").hostPhases["b"] == "Done")
    }

    @Test("An etcd snapshot precedes an upgrade to another Kubernetes minor version")
    func takesSnapshot() {
        var world = TestWorld.running()
        world.approveUpdate(of: "kubernetes", to: "1.34.1")
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed)
        let log = world.site.log
        let snapshot = log.firstIndex { $0.hasPrefix("create EtcdSnapshot") }
        let cordon = log.firstIndex { $0 == "update Node b" }
        #expect(snapshot != nil && cordon != nil && (snapshot ?? 0) < (cordon ?? 0))
        #expect(world.clusterAtSite.json["status", "kubernetesVersion"] == "v1.34.1")
        let saved = world.site.snapshot.list(EtcdSnapshot.self).first
        #expect(saved?.json["status", "path"] == "/var/lib/corbel/snapshots/one.db")
        #expect(saved?.json["status", "bytes"] == 4096)
        #expect(saved?.json["status", "completedAt"] != nil)
    }

    @Test("An etcd snapshot precedes new settings of the API server", arguments: [("apiServer", 1), ("web", 0)])
    func takesSnapshotForSettings(variable: String, count: Int) {
        var world = TestWorld.running()
        let before = world.clusterAtSite.currentRevision
        world.approveUpdate(of: variable, to: "two")
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed)
        let saved = world.site.snapshot.list(EtcdSnapshot.self)
        #expect(saved.count == count)
        #expect(saved.allSatisfy { $0.trigger == .update && $0.clusterRevision == before && $0.nameProblem == nil })
    }

    @Test(
        "After an update of only a layer, the next etcd snapshot is taken, and has the revision with that layer",
        arguments: [("apiServer", "two"), ("kubernetes", "1.34.1")])
    func takesSnapshotAfterLayerUpdate(variable: String, value: String) {
        var world = TestWorld.running()
        world.approveUpdate(of: "web", to: "two")
        world.run(rounds: 120) { $0.updatePhases == [.completed] }
        world.run(rounds: 3)
        let before = world.clusterAtSite.currentRevision
        world.approveUpdate(of: variable, to: value)
        world.run(rounds: 120) { $0.updatePhases == [.completed, .completed] }
        let saved = world.site.snapshot.list(EtcdSnapshot.self)
        #expect(saved.count == 1)
        #expect(saved.first?.clusterRevision == before)
    }

    @Test("An update takes the etcd snapshot that an aborted one to the same Kubernetes version did not take")
    func takesSnapshotAfterAbort() {
        var world = TestWorld.running()
        world.agents.failing[.snapshotDatastore] = 1
        world.approveUpdate(of: "kubernetes", to: "1.34.1")
        world.run { $0.waitReasons.contains("SnapshotFailed") }
        world.hub.change(ClusterUpdate.self, world.update?.name ?? "") { $0.json["spec", "aborted"] = true }
        world.run { $0.updatePhases == [.aborted] }
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 200) { $0.updatePhases == [.aborted, .completed] }
        #expect(world.updatePhases == [.aborted, .completed])
        let saved = world.site.snapshot.list(EtcdSnapshot.self).filter { $0.json["status", "completedAt"] != nil }
        #expect(saved.count == 1)
    }

    @Test("A failed etcd snapshot is retried automatically, after a longer delay each time")
    func retriesSnapshot() {
        var world = TestWorld.running()
        world.agents.failing[.snapshotDatastore] = 2
        world.approveUpdate(of: "kubernetes", to: "1.34.1")
        world.run { $0.waitReasons.contains("SnapshotFailed") }
        #expect(world.waitReasons.contains("SnapshotFailed"))
        var ends: [Timestamp] = []
        world.run(rounds: 200) { world in
            let saving = world.site.snapshot.list(HostMachine.self).first { $0.task?.type == .snapshotDatastore }
            if let end = saving?.taskStatus?.since, end != ends.last { ends.append(end) }
            return world.update?.phase == .completed
        }
        #expect(world.update?.phase == .completed)
        let delays = zip(ends, ends.dropFirst()).map { $1 - $0 }
        #expect(delays.count == 2 && delays[0] < delays[1], "\(delays)")
        let tasks = world.site.log.filter { $0.hasPrefix("create EtcdSnapshot") }
        #expect(tasks.count == 1 && world.agents.failing[.snapshotDatastore] == 0)
    }

    @Test(
        "The next host takes the etcd snapshot after three failures",
        arguments: [(3, "c"), (10, "a")])
    func movesSnapshotToNextHost(failures: Int, host: String) {
        var world = TestWorld.running()
        world.agents.failing[.snapshotDatastore] = failures
        world.approveUpdate(of: "kubernetes", to: "1.34.1")
        world.run(rounds: 2000) { !snapshotHosts($0).isEmpty }
        #expect(snapshotHosts(world) == [host], "\(world.waitReasons)")
    }

    /// Returns a cluster in which `b` takes the etcd snapshot before an upgrade, and has yet to finish.
    private func takingSnapshot() -> TestWorld {
        var world = TestWorld.running()
        world.agents.dead = ["b"]
        world.approveUpdate(of: "kubernetes", to: "1.34.1")
        world.run { $0.site.get(HostMachine.self, "edge-b")?.task?.type == .snapshotDatastore }
        return world
    }

    /// The hosts that have taken a snapshot.
    private func snapshotHosts(_ world: TestWorld) -> [String] {
        world.site.snapshot.list(EtcdSnapshot.self).filter { $0.json["status", "completedAt"] != nil }
            .compactMap { $0.spec["hostName"]?.stringValue }
    }

    @Test("Another host takes the etcd snapshot if the chosen host is in maintenance")
    func movesSnapshotForMaintenance() {
        var world = takingSnapshot()
        world.maintain("b")
        world.run { !snapshotHosts($0).isEmpty }
        #expect(snapshotHosts(world) == ["c"], "\(world.waitReasons)")
    }

    @Test(
        "A host whose etcd member becomes unhealthy continues its snapshot, and is replaced only if that fails",
        arguments: [(0, "b"), (1, "c")])
    func unhealthyMemberFinishesSnapshot(failures: Int, host: String) {
        var world = takingSnapshot()
        world.site.change(HostMachine.self, "edge-b") { $0.json["status", "datastore", "healthy"] = false }
        world.run(rounds: 3)
        #expect(world.site.log.count { $0.hasPrefix("create EtcdSnapshot") } == 1)
        world.agents.failing[.snapshotDatastore] = failures
        world.agents.dead = []
        world.run { !snapshotHosts($0).isEmpty }
        #expect(snapshotHosts(world) == [host], "\(world.waitReasons)")
    }
}
