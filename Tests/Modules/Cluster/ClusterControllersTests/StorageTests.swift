import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

/// Probes of storage, VolumeSnapshots, and virtual machines in a drain.
@Suite struct StorageTests {
    private static let snapshotKind = GroupKind("snapshot.storage.k8s.io", "VolumeSnapshot")
    private static let probe: JSONValue = [
        "name": "resynced", "object": ["apiVersion": "longhorn.io/v1beta2", "kind": "Volume"],
        "path": "status.robustness", "notIn": ["degraded"],
    ]

    /// Sets a list in the first layer of all revisions that the site has.
    private func set(_ key: String, to element: JSONValue, in world: inout TestWorld) {
        for var revision in world.site.snapshot.list(ClusterRevision.self) {
            var layers = revision.layers
            layers[0].json[key] = [element]
            revision.layers = layers
            world.site.put(revision)
        }
    }

    private func setVolume(_ robustness: String, in world: inout TestWorld) {
        let volume: JSONValue = [
            "apiVersion": "longhorn.io/v1beta2", "kind": "Volume",
            "metadata": ["namespace": "storage", "name": "data"],
            "status": ["robustness": .string(robustness)],
        ]
        world.site.put(Unstructured(json: volume))
    }

    private func degraded(workers: [String]) -> TestWorld {
        var world = TestWorld.running(workers: workers)
        set("readyToProceed", to: Self.probe, in: &world)
        setVolume("degraded", in: &world)
        return world
    }

    @Test(
        "A working host leaves only when the probes pass or are ignored, and its successor joins meanwhile",
        arguments: [(0, ["a", "b", "x"], "c", false), (1, ["x"], "w", false), (1, ["x"], "w", true)])
    func holdsBackRemoval(pool: Int, hosts: [String], leaving: String, ignores: Bool) {
        var world = degraded(workers: ["w"])
        world.setHosts(hosts, pool: pool)
        world.run(rounds: 40)
        #expect(world.members == ["a", "b", "c", "w", "x"] && world.waitReasons.contains("ProbeFailed"))
        #expect(world.site.get(Node.self, leaving)?.isUnschedulable == false)
        if ignores {
            world.edit { $0.json["spec", "update"] = ["ignoreProbes": true] }
        } else {
            setVolume("unknown", in: &world)
        }
        world.run { !$0.members.contains(leaving) }
        #expect(!world.members.contains(leaving), "\(world.waitReasons)")
    }

    @Test("A lost host is replaced although replicas are out of sync, also during an update", arguments: [false, true])
    func replacesLostHost(duringUpdate: Bool) {
        var world = degraded(workers: ["w"])
        if duringUpdate {
            world.approveUpdate(of: "os", to: "2.0.0")
            world.run { $0.waitReasons.contains("ProbeFailed") }
        }
        world.powerOff("w")
        world.setHosts([], pool: 1)
        world.run(rounds: 200) { !$0.members.contains("w") }
        world.run(rounds: 3)
        world.setHosts(["x"], pool: 1)
        world.run { $0.site.get(Node.self, "x")?.isReady == true }
        #expect(world.members == ["a", "b", "c", "x"], "\(world.waitReasons)")
        guard duringUpdate else { return }
        setVolume("healthy", in: &world)
        world.run(rounds: 200) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
    }

    @Test("With probes, a removal from one pool holds back that from another, until the probes can show its effect")
    func removesFromOnePoolAtATime() {
        var world = degraded(workers: ["w"])
        world.setHosts(["a", "b", "c", "d", "e"])
        world.run(rounds: 100) { $0.edgeCluster.readyHosts == 6 }
        setVolume("healthy", in: &world)
        world.setHosts(["a", "b", "c"])
        world.setHosts([], pool: 1)
        for _ in 0..<200 where world.members.count > 3 {
            let count = world.members.count
            world.step()
            let leaving = world.site.snapshot.list(Machine.self).count(where: \.isDeleting)
            #expect(leaving + count - world.members.count <= 1)
        }
        #expect(world.members == ["a", "b", "c"], "\(world.waitReasons)")
    }

    @Test("With probes, hosts leave one at a time, whatever their pool allows")
    func removesOneAtATime() {
        var world = degraded(workers: ["v", "w"])
        setVolume("healthy", in: &world)
        world.edit { $0.changePool(1) { $0["maxUnavailable"] = 2 } }
        world.setHosts([], pool: 1)
        for _ in 0..<40 {
            world.step()
            #expect(world.site.snapshot.list(Machine.self).count(where: \.isDeleting) <= 1)
        }
        #expect(world.members == ["a", "b", "c"], "\(world.waitReasons)")
    }

    @Test("A probe fails for its initial delay after a node has become ready")
    func delaysProbe() {
        var world = TestWorld.running(workers: ["w"])
        var probe = Self.probe
        probe["initialDelay"] = "60s"
        set("readyToProceed", to: probe, in: &world)
        world.powerOff("a")
        world.powerOn("a")
        world.setHosts([], pool: 1)
        world.run(rounds: 10)
        #expect(world.site.get(Machine.self, "edge-w")?.isDeleting == false)
        world.run { !$0.members.contains("w") }
        #expect(!world.members.contains("w"), "\(world.waitReasons)")
    }

    private func withHook(_ event: String) -> TestWorld {
        var world = TestWorld.running(workers: ["w"])
        set("hostRemovalHooks", to: ["event": .string(event), "namespace": "storage", "name": "evict"], in: &world)
        let job: JSONValue = ["spec": ["template": ["spec": ["containers": [["name": "evict", "image": "tools"]]]]]]
        let cronJob: JSONValue = [
            "apiVersion": "batch/v1", "kind": "CronJob", "metadata": ["namespace": "storage", "name": "evict"],
            "spec": ["suspend": true, "jobTemplate": job],
        ]
        world.site.put(Unstructured(json: cronJob))
        return world
    }

    private func jobs(in world: TestWorld) -> [Unstructured] { world.site.snapshot.list(GroupKind("batch", "Job")) }

    private func endJobs(as type: JSONValue, in world: inout TestWorld) {
        for var job in jobs(in: world) {
            job.json["status"] = ["conditions": [["type": type, "status": "True", "message": "no room"]]]
            world.site.put(job)
        }
        world.run(rounds: 5)
    }

    @Test("A working host is not drained until its hook has succeeded")
    func awaitsHook() {
        var world = withHook("pre-host-removal")
        world.setHosts([], pool: 1)
        world.run(rounds: 20)
        let variables: JSONValue = [["name": "CORBEL_HOST", "value": "w"]]
        #expect(jobs(in: world).map { $0.podTemplate?["spec", "containers"]?.arrayValue?.first?["env"] } == [variables])
        endJobs(as: "Failed", in: &world)
        #expect(world.waitReasons.contains("HookFailed") && world.site.get(Node.self, "w")?.isUnschedulable == false)
        endJobs(as: "Complete", in: &world)
        world.run { !$0.members.contains("w") }
        #expect(!world.members.contains("w"), "\(world.waitReasons)")
    }

    @Test("A host that dies while its hook runs still leaves, and the Job is deleted")
    func cancelsHook() {
        var world = withHook("pre-host-removal")
        world.setHosts([], pool: 1)
        world.run(rounds: 20)
        #expect(jobs(in: world).count == 1)
        world.powerOff("w")
        world.run(rounds: 300) { !$0.members.contains("w") }
        world.run(rounds: 10)
        #expect(!world.members.contains("w") && jobs(in: world).isEmpty, "\(world.waitReasons)")
    }

    @Test("The hook after the removal of a dead host holds nothing back, and waits for the replacement")
    func runsHookAfterReplacement() {
        var world = withHook("post-host-removal")
        world.powerOff("c")
        world.setHosts(["a", "b", "x"])
        for _ in 0..<300 where jobs(in: world).isEmpty { world.step() }
        #expect(world.members == ["a", "b", "w", "x"] && world.site.get(Node.self, "x") != nil, "\(world.waitReasons)")
        world.run(rounds: 5)
        #expect(jobs(in: world).count == 1 && world.waitReasons.contains("HookRunning"))
        endJobs(as: "Complete", in: &world)
        #expect(world.site.get(Cluster.self, "edge")?.annotation(Annotation.removedHosts) == nil)
    }

    @Test("The hook after a removal stops when that host joins again")
    func sparesReturningHost() {
        var world = withHook("post-host-removal")
        world.setHosts([], pool: 1)
        for _ in 0..<100 where jobs(in: world).isEmpty { world.step() }
        #expect(jobs(in: world).count == 1)
        world.setHosts(["w"], pool: 1)
        world.run { $0.site.get(Node.self, "w")?.isReady == true }
        world.run(rounds: 10)
        #expect(jobs(in: world).isEmpty)
    }

    private func withClaims() -> TestWorld {
        var world = TestWorld.running()
        for (name, phase, app) in [("data", "Bound", "till"), ("new", "Pending", "till"), ("logs", "Bound", "web")] {
            let claim: JSONValue = [
                "apiVersion": "v1", "kind": "PersistentVolumeClaim", "status": ["phase": .string(phase)],
                "metadata": ["namespace": "shop", "name": .string(name), "labels": ["app": .string(app)]],
            ]
            world.site.put(Unstructured(json: claim))
        }
        return world
    }

    /// Gives a status to the snapshots that have none, as the snapshot controller does.
    private func finishSnapshots(_ status: JSONValue, in world: inout TestWorld) {
        for var snapshot in world.site.snapshot.list(Self.snapshotKind) where !snapshot.hasStatus {
            snapshot.status = status
            world.site.put(snapshot)
        }
    }

    @Test("Scheduled snapshots are pruned, and failed ones never displace those that are ready")
    func retainsReadySnapshots() {
        var world = withClaims()
        let policy: JSONValue = [
            "name": "data", "namespace": "shop", "selector": "app=till", "interval": "1m", "retain": 2,
        ]
        set("volumeSnapshots", to: policy, in: &world)
        world.run(rounds: 30)
        #expect(world.site.snapshot.list(Self.snapshotKind).count == 1, "none follows one that is in progress")
        for status: JSONValue in [["readyToUse": true], ["readyToUse": false, "error": ["message": "full"]]] {
            for _ in 0..<48 {
                finishSnapshots(status, in: &world)
                world.step()
            }
        }
        let snapshots = world.site.snapshot.list(Self.snapshotKind)
        #expect(snapshots.count { $0.status["readyToUse"] == true } == 2 && snapshots.count <= 4)
        let summary = world.edgeCluster.volumeSnapshots.first
        #expect(summary?.claims == 1 && summary?.ready == 2 && summary?.completeAsOf != nil)
        finishSnapshots(["readyToUse": false, "error": ["message": "full"]], in: &world)
        world.run(rounds: 24) { $0.edgeCluster.health?.findings.first?.reason == .volumeSnapshotFailed }
        #expect(world.edgeCluster.health?.findings.first?.reason == .volumeSnapshotFailed)
        set("volumeSnapshots", to: ["name": "data", "namespace": "shop", "selector": "app=till"], in: &world)
        finishSnapshots(["readyToUse": false, "error": ["message": "full"]], in: &world)
        world.run(rounds: 24)
        #expect(world.edgeCluster.health?.findings.isEmpty == true, "the schedule is removed")
    }

    @Test("An update disrupts no host until its snapshots are ready, and then does not wait for them again")
    func waitsForSnapshots() {
        var world = withClaims()
        world.setVariable("os", "2.0.0")
        world.run(rounds: 3)
        set("volumeSnapshots", to: ["name": "data", "namespace": "shop"], in: &world)
        world.approve()
        world.run { !$0.site.snapshot.list(Self.snapshotKind).isEmpty }
        #expect(world.hostPhases.values.contains("Prepared"), "the snapshots follow the download")
        world.run(rounds: 20)
        #expect(Set(world.hostPhases.values) == ["Prepared"] && world.waitReasons.contains("VolumeSnapshotNotReady"))
        finishSnapshots(["readyToUse": true], in: &world)
        world.run { $0.update?.volumeSnapshotCount != nil }
        for snapshot in world.site.snapshot.list(Self.snapshotKind) { world.site.remove(snapshot.key) }
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed && world.update?.volumeSnapshotCount == 2, "\(world.waitReasons)")
    }

    @Test("An update does not wait for a snapshot policy that it adds")
    func ignoresNewPolicy() throws {
        var world = withClaims()
        world.setVariable("os", "2.0.0")
        world.run(rounds: 3)
        var target = try #require(world.site.get(ClusterRevision.self, world.update?.toRevision ?? ""))
        target.layers[0].json["volumeSnapshots"] = [["name": "data", "namespace": "shop"]]
        world.site.put(target)
        world.approve()
        world.run(rounds: 150) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed && world.update?.volumeSnapshotCount == nil, "\(world.waitReasons)")
    }

    @Test("A drain requests the eviction of a virtual machine despite its budget, which starts its migration")
    func evictsVirtualMachine() throws {
        var world = TestWorld.draining()
        var pod = try #require(world.site.snapshot[Pod.key(namespace: "web", name: "held")])
        pod.labels["kubevirt.io"] = "virt-launcher"
        world.site.put(pod)
        let update = try #require(world.update)
        let outcome = ClusterUpdateReconciler(term: LeadershipTerm(transitions: 1))
            .reconcile(update.key, in: world.site.snapshot, now: world.now)
        #expect(world.disruptionOutcome.mutations.contains(.evict(pod.key, uid: pod.uid)))
        #expect(outcome.waits.contains { $0.message == "the virtual machine web/held has not left b yet" })
    }
}
