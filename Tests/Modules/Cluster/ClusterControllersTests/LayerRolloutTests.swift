import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Revisions
import Testing

@testable import ClusterControllers

/// When the layers of an update count as working, and what happens if they do not.
@Suite struct LayerRolloutTests {
    /// Returns a cluster whose site has just applied a new version of the layer `web`.
    private func updating(_ policy: JSONValue = [:]) -> TestWorld {
        var world = TestWorld.running()
        world.edit { $0.json["spec", "update"] = policy }
        world.approveUpdate(of: "web", to: "two")
        world.run { $0.update?.layerRollout != nil }
        return world
    }

    private func addPod(to world: inout TestWorld, isReady: Bool, _ container: JSONValue, phase: String = "Running") {
        world.addPod("web", on: "a", phase: phase, isReady: isReady)
        let now = world.now
        guard var pod = world.site.snapshot.get(Pod.self, namespace: "web", name: "web") else { return }
        pod.json["status", "containerStatuses"] = [container]
        world.site.remove(pod.key)
        world.site.put(pod, now: now)
    }

    private func crash(restarts: Int) -> JSONValue {
        [
            "name": "till", "restartCount": JSONValue(restarts), "state": ["waiting": ["reason": "CrashLoopBackOff"]],
            "lastState": ["terminated": ["exitCode": 3, "reason": "Error"]],
        ]
    }

    private func image(in world: TestWorld) -> JSONValue? {
        let deployment = world.site.snapshot.get(Deployment.self, namespace: "web", name: "web")
        return deployment?.spec["template", "spec", "containers"]?.arrayValue?.first?["image"]
    }

    @Test("An update completes only after its workloads have stayed ready, and a restart starts that time again")
    func settles() throws {
        var world = updating(["settleTime": "2m"])
        world.run(rounds: 15)
        #expect(world.waitReasons.contains("LayersSettling"))
        let end = world.now
        let ended: JSONValue = ["terminated": ["exitCode": 3, "finishedAt": .string(end.rfc3339)]]
        addPod(to: &world, isReady: true, ["name": "till", "ready": true, "lastState": ended])
        world.run { $0.update?.phase == .completed }
        #expect(try #require(world.update?.completedAt) - end >= .seconds(120))
    }

    @Test("A pod that keeps crashing halts the update with its exit code and its log, although it was ready once")
    func haltsForCrash() {
        var world = updating()
        world.run { $0.waitReasons.contains("LayersSettling") }
        addPod(to: &world, isReady: false, crash(restarts: 1))
        world.run(rounds: 20)
        #expect(world.update?.phase == .progressing)
        addPod(to: &world, isReady: false, crash(restarts: 5))
        world.run(rounds: 5)
        #expect(world.update?.condition(.halted)?.message.hasSuffix("web/web has exited with code 3") == true)
        #expect(world.update?.layerRollout?.failedPod?.log == ["the log of till"])
        #expect(image(in: world) == "two")
    }

    @Test("A pod that was evicted, and has been replaced, does not hold up the update")
    func ignoresEndedPods() {
        var world = updating()
        addPod(to: &world, isReady: false, crash(restarts: 0), phase: "Failed")
        world.run(rounds: 20)
        #expect(world.update?.phase == .completed)
    }

    @Test("Layers without progress halt the update, roll back if the cluster asks for that, and can be tried again")
    func revertsAndRetries() {
        var world = updating(["layerTimeout": "1m", "revertLayers": true])
        world.workloadsRun = false
        addPod(to: &world, isReady: false, ["name": "till", "state": ["waiting": ["reason": "ErrImagePull"]]])
        world.run { $0.update?.phase == .halted }
        #expect(world.update?.condition(.halted)?.message.contains("cannot get its image") == true)
        world.run(rounds: 3)
        #expect(image(in: world) == "one")
        let origins = UpdateOrigins(
            current: world.edgeCluster.currentRevision, revisions: world.hub.snapshot.list(ClusterRevision.self),
            updates: world.hub.snapshot.list(ClusterUpdate.self))
        let target = origins.start ?? ClusterRevision(json: [:])
        #expect(UpdatePlan(from: origins, to: target, hosts: [], pools: []).restarts.count == 1)

        world.workloadsRun = true
        world.site.remove(Pod.key(namespace: "web", name: "web"))
        world.hub.change(ClusterUpdate.self, world.update?.name ?? "") { $0.annotations[Annotation.retry] = "2" }
        world.run { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed && image(in: world) == "two")
    }

    @Test(
        "A custom resource or an APIService complains unless it is ready, has no such condition, or is meant to be off",
        arguments: [
            ("a.example/v1", "Ready", "False", [:], true), ("a.example/v1", "Ready", "True", [:], false),
            ("a.example/v1", "Degraded", "False", [:], false),
            ("apiregistration.k8s.io/v1", "Available", "False", [:], true),
            ("kubevirt.io/v1", "Ready", "False", ["runStrategy": "Halted"], false),
        ] as [(String, String, String, JSONValue, Bool)])
    func complains(apiVersion: String, type: String, status: String, spec: JSONValue, expected: Bool) {
        let object = Unstructured(json: [
            "apiVersion": .string(apiVersion), "kind": apiVersion.hasPrefix("apireg") ? "APIService" : "Thing",
            "spec": spec, "status": ["conditions": [["type": .string(type), "status": .string(status)]]],
        ])
        #expect((LayerReadiness.complaint(of: object) != nil) == expected)
    }

    @Test("A workload restarts for a ConfigMap of a later layer, once that is applied")
    func restartsAcrossLayers() {
        func layer(_ color: String) -> RevisionLayer {
            var layer = RevisionLayer(profile: "infra", name: "settings", type: .addon)
            var map = ConfigMap(namespace: "web", name: "colors")
            map.data = ["color": color]
            layer.manifests = [Unstructured(map)]
            return layer
        }
        let pod: JSONValue = ["volumes": [["name": "colors", "configMap": ["name": "colors"]]]]
        var site = LayeredSite([
            [
                "apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": ["namespace": "web", "name": "reader"],
                "spec": ["template": ["spec": pod]], "status": [:],
            ]
        ])
        site.change { objects in
            objects.map { object in
                var object = object
                object.annotations["corbel.dev/skip-readiness"] = "true"
                return object
            }
        }
        site.advanceRevision { $0.append(layer("red")) }
        site.run()
        site.server.clearLog()
        site.advanceRevision { $0[$0.count - 1] = layer("blue") }
        site.run()
        let writes = site.server.log.filter { !$0.contains("edge") }
        #expect(writes.count == 2 && writes[0].contains("colors") && writes[1].contains("reader"), "\(writes)")
    }

    @Test("The hosts keep the approved order when etcd's leadership moves after the plan")
    func keepsOrder() {
        var world = TestWorld.running()
        world.setVariable("os", "2.0.0")
        world.run { !$0.updatePhases.isEmpty }
        for var update in world.hub.snapshot.list(ClusterUpdate.self) {
            // The leader, a, is now the first of the plan.
            update.plan.hosts.reverse()
            world.hub.put(update)
        }
        world.approve()
        world.run(rounds: 200) { $0.update?.phase == .completed }
        let started = (world.update?.hostStatuses ?? []).sorted {
            ($0.startedAt ?? world.now) < ($1.startedAt ?? world.now)
        }
        #expect(started.map(\.name) == ["a", "c", "b"])
        #expect(world.update?.phase == .completed && world.update?.orderChanges == [])
    }
}
