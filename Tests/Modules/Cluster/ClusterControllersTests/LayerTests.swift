import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

@Suite struct LayerTests {
    @Test("Drift is detected and repaired")
    func repairsDrift() {
        var world = TestWorld.running()
        guard var web = world.site.snapshot[Deployment.key(namespace: "web", name: "web")] else {
            Issue.record("no deployment")
            return
        }
        web.json["spec", "replicas"] = 7
        world.site.put(web)
        world.step()
        #expect(world.site.snapshot[web.key]?.json["spec", "replicas"] == 2)
        #expect(world.site.log == ["apply Deployment web", "update ConfigMap edge-layer-web"])
    }

    @Test("A deleted object is created again")
    func recreatesDeletedObject() {
        var world = TestWorld.running()
        world.site.remove(DaemonSet.key(namespace: "kube-system", name: "cni"))
        world.step()
        #expect(world.site.snapshot[DaemonSet.key(namespace: "kube-system", name: "cni")] != nil)
    }

    @Test("A layer that a revision drops is pruned, and its inventory with it")
    func prunesRemovedLayer() {
        var world = TestWorld.running()
        world.approveUpdate(of: "web", to: "none")
        world.run { $0.update?.phase == .completed }
        world.run(rounds: 3)
        #expect(world.site.snapshot[Deployment.key(namespace: "web", name: "web")] == nil)
        #expect(world.site.snapshot.list(ConfigMap.self).map(\.name) == ["edge-layer-cni"])
        #expect(world.site.snapshot[DaemonSet.key(namespace: "kube-system", name: "cni")] != nil)
        #expect(world.clusterAtSite.healthLevel == "Green")
    }

    @Test(
        "A Namespace that moves to another layer or is dropped by its layer stays, and goes only with the whole layer")
    func keepsNamespaces() {
        var world = TestWorld.running()
        let key = Namespace.key(name: "shop")
        func uid(with variable: String, _ value: String) -> String? {
            world.approveUpdate(of: variable, to: value)
            world.run { $0.update?.phase == .completed }
            world.run(rounds: 3)
            #expect(world.update?.phase == .completed)
            #expect(world.pendingWrites(of: world.site) == [])
            return world.site.snapshot[key]?.uid
        }
        let first = uid(with: "namespace", "cni")
        #expect(first != nil)
        #expect(uid(with: "namespace", "web") == first)
        #expect(world.site.snapshot[key]?.label("corbel.dev/layer") == "web")
        #expect(world.site.get(ConfigMap.self, "edge-layer-cni")?.data["objects"]?.contains("shop") == false)
        #expect(uid(with: "namespace", "none") == first)
        let layers = world.clusterAtSite.json["status", "layers"]?.arrayValue ?? []
        #expect(layers.map { $0["leftBehind"] } == [nil, nil, nil, [.string(key.description)]])
        #expect(uid(with: "web", "none") == nil)
    }

    @Test("A value that the server normalises is repaired only once")
    func repairsNormalizedValueOnce() throws {
        var world = TestWorld.running()
        let key = Deployment.key(namespace: "web", name: "web")
        var web = try #require(world.site.snapshot[key])
        var map = try #require(world.site.get(ConfigMap.self, "edge-layer-web"))
        web.json["spec", "replicas"] = "2"
        world.site.put(web)
        let generation = world.site.snapshot[key]?.generation ?? 0
        map.data["objects"] = map.data["objects"]?.replacing(
            "\"name\":\"web\"", with: "\"corrected\":\(generation),\"name\":\"web\"")
        world.site.put(map)
        world.site.clearLog()
        world.step()
        #expect(world.site.log == [])
    }

    @Test("A manifest that the API server rejects is reported in the server's words")
    func reportsRejection() {
        let world = TestWorld.running()
        var site = world.site.snapshot
        let key = Deployment.key(namespace: "web", name: "web")
        site.remove(key)
        let rejection = Wait(.writeRefused, "spec.selector: field is immutable", on: key, unblockedBy: "an operator")
        let cluster = Cluster.key(namespace: "site", name: "edge")
        _ = site.record([RefusedWrite(of: key, rejection)], to: "layers", at: cluster)
        #expect(LayerReconciler().reconcile(cluster, in: site, now: world.now).waits == [rejection])
        let status = ClusterStatusReconciler(gathering: [LayerReconciler()], reportsLayers: true)
            .reconcile(world.edgeCluster.key, in: site, now: world.now)
        guard case .updateStatus(let written)? = status.mutations.first else {
            Issue.record("\(status)")
            return
        }
        #expect(written.json["status", "layers"]?.arrayValue?.last?["message"] == .string(rejection.message))
        let waits = written.json["status", "waits"]?.arrayValue ?? []
        #expect(waits.compactMap { $0["message"]?.stringValue } == [rejection.message])
    }

    @Test("Undoing a change that never became ready does not make the layer count as ready")
    func revertDoesNotRestoreReadiness() {
        var site = LayeredSite([])
        site.run()
        func settled() -> String? { site.server.get(ConfigMap.self, "edge-layer-web")?.data["settled"] }
        #expect(settled() != nil)
        guard var live = site.server.snapshot[Deployment.key(namespace: "web", name: "web")] else {
            Issue.record("no deployment")
            return
        }
        live.json["status", "updatedReplicas"] = 0
        site.server.put(live)
        site.add([["apiVersion": "v1", "kind": "ConfigMap", "metadata": ["name": "new", "namespace": "web"]]])
        site.run()
        #expect(settled() == nil)
        site.change { $0.filter { $0.name != "new" } }
        site.run()
        #expect(settled() == nil)
        #expect(site.waits.contains { $0.hasPrefix("the layer web is not ready") })
    }

    @Test("A layer waits for the one below it only while that one is new", arguments: [true, false])
    func waitsOnlyForNewLowerLayer(isNew: Bool) throws {
        var world = TestWorld.running()
        let revision = world.site.snapshot.list(ClusterRevision.self)[0]
        let web = Deployment.key(namespace: "web", name: "web")
        world.site.remove(web)
        var cni = try #require(world.site.snapshot[DaemonSet.key(namespace: "kube-system", name: "cni")])
        var map = try #require(world.site.get(ConfigMap.self, "edge-layer-cni"))
        cni.json["status", "numberReady"] = 0
        world.site.put(cni)
        #expect(map.data["settled"] != nil)
        if isNew { map.data["settled"] = nil }
        world.site.put(map)
        let outcome = LayerReconciler().reconcile(
            Cluster.key(namespace: "site", name: "edge"), in: world.site.snapshot, now: world.now)
        #expect(revision.layers.map(\.name) == ["os", "k8s", "cni", "web"])
        #expect(outcome.mutations.compactMap(\.target).contains(web) == !isNew)
        #expect(outcome.waits.map(\.reason) == (isNew ? [.layerNotReady] : [.layerNotReady, .applyingLayer]))
    }
}
