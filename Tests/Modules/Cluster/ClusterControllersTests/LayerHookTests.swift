import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

@testable import ClusterControllers

/// Helm's hooks in a layer.
@Suite struct LayerHookTests {
    private static let jobs = GroupKind("batch", "Job")

    private func job(_ name: String, _ events: String, weight: Int = 0, policy: String? = nil) -> JSONValue {
        var annotations: JSONValue = ["helm.sh/hook": .string(events), "helm.sh/hook-weight": .string("\(weight)")]
        annotations["helm.sh/hook-delete-policy"] = policy.map { .string($0) }
        return [
            "apiVersion": "batch/v1", "kind": "Job",
            "metadata": ["name": .string(name), "namespace": "web", "annotations": annotations],
        ]
    }

    private func settings(_ color: String) -> JSONValue {
        [
            "apiVersion": "v1", "kind": "ConfigMap", "metadata": ["name": "settings", "namespace": "web"],
            "data": ["color": .string(color)],
        ]
    }

    /// Runs the site, ends each Job with `result` after a new leader has taken over, and returns the writes to the
    /// layer's objects.
    private func run(_ site: inout LayeredSite, result: String = "Complete") -> [String] {
        site.server.clearLog()
        for _ in 0..<6 {
            site.run(minutes: 6)
            site.restart()
            for var job in site.server.snapshot.list(Self.jobs) where job.conditions.isEmpty {
                job.json["status", "conditions"] = [["type": .string(result), "status": "True", "message": "exit 1"]]
                site.server.put(job)
            }
        }
        site.run(minutes: 6)
        return site.server.log.filter { !$0.contains("edge-layer-") }
    }

    @Test("A hook that hangs counts as failed after the timeout, and is left running")
    func timesOut() {
        var site = site([job("migrate", "pre-install")])
        site.run(minutes: 8)
        #expect(site.waits.first?.hasSuffix("has not finished") == true)
        site.run(minutes: 5)
        #expect(site.waits.first?.contains("has failed: it has not finished within 10m") == true)
        #expect(site.server.snapshot.list(Self.jobs).count == 1)
    }

    /// Returns a site that is about to install the layer `web` with these manifests.
    private func site(_ manifests: [JSONValue]) -> LayeredSite {
        var site = LayeredSite([])
        site.server.remove(ConfigMap.key(namespace: "site", name: "edge-layer-web"))
        site.server.remove(Deployment.key(namespace: "web", name: "web"))
        site.change { _ in manifests.map { Unstructured(json: $0) } }
        return site
    }

    @Test("Hooks run once for each change, by weight, around the objects, and are deleted by their policies")
    func runsInOrder() {
        var site = site([
            settings("blue"), ["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "web"]],
            job("a", "pre-install", weight: 2, policy: "hook-succeeded"),
            job("b", "pre-install,pre-upgrade", weight: -1),
            job("c", "post-install"), job("d", "pre-delete"), job("e", "post-delete"), job("f", "test,pre-rollback"),
        ])
        #expect(
            run(&site) == [
                "apply Namespace web", "apply Job b", "apply Job a", "delete Job a", "apply ConfigMap settings",
                "apply Job c",
            ])
        site.server.remove(ObjectKey(Self.jobs, namespace: "web", name: "c"))
        #expect(run(&site) == [] && site.waits == [])
        site.add([settings("red")])
        #expect(run(&site) == ["delete Job b", "apply Job b", "apply ConfigMap settings"])
        site.advanceRevision { $0.removeLast() }
        #expect(run(&site) == ["apply Job d", "delete ConfigMap settings", "apply Job e", "delete Namespace web"])
        #expect(site.server.get(ConfigMap.self, "edge-layer-web") == nil)
    }

    @Test("A failed hook blocks its layer until it is run again or skipped", arguments: [false, true])
    func blocksOnFailure(skips: Bool) throws {
        var site = site([settings("blue"), job("a", "pre-install", policy: "hook-failed")])
        #expect(run(&site, result: "Failed") == ["apply Job a"])
        #expect(site.waits == ["the pre-install hook Job.batch web/a of the layer web has failed: exit 1"])
        var failed = try #require(site.server.snapshot.list(Self.jobs).first)
        failed.annotations["corbel.dev/skip-hook"] = "true"
        if skips { site.server.put(failed) } else { site.server.remove(failed.key) }
        #expect(run(&site) == [skips ? "delete Job a" : "apply Job a", "apply ConfigMap settings"])
    }

    @Test("An adopted workload with a volume is neither restored nor uninstalled")
    func keepsAdoptedDatabase() {
        let pod: JSONValue = ["volumes": [["name": "data", "persistentVolumeClaim": ["claimName": "data"]]]]
        let database: JSONValue = [
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": ["name": "db", "namespace": "web"],
            "spec": ["template": ["spec": pod]],
        ]
        var site = site([database, job("uninstall", "pre-delete")])
        site.server.put(Unstructured(json: database))
        #expect(run(&site).contains("apply Deployment db"))
        site.advanceRevision { $0.removeLast() }
        #expect(run(&site) == [])
    }

    @Test("A hook deletes only an object that it has created", arguments: [true, false])
    func keepsForeignObject(isForeign: Bool) {
        var hook = settings("blue")
        hook["metadata", "annotations"] = [
            "helm.sh/hook": "pre-install", "helm.sh/hook-delete-policy": "hook-succeeded",
        ]
        var site = site([hook])
        if isForeign { site.server.put(Unstructured(json: settings("red"))) }
        #expect(run(&site).contains("delete ConfigMap settings") != isForeign)
    }

    @Test("Renaming a layer does not run its delete hooks")
    func skipsHooksOfRenamedLayer() {
        var site = site([settings("blue"), job("uninstall", "pre-delete")])
        _ = run(&site)
        site.advanceRevision { $0[$0.count - 1].name = "shop" }
        #expect(run(&site) == ["apply ConfigMap settings"])
    }

    @Test("An inventory of 3,000 objects with long names fits into a ConfigMap")
    func inventoryIsCompact() {
        var inventory = LayerInventory(layer: "web")
        for number in 1000..<4000 {
            let name = String(repeating: "a", count: 59) + "\(number)"
            inventory.entries[ObjectKey(RoleBinding.groupKind, namespace: name, name: name)] = .init(
                digest: LayerManifest.digest(of: []),
                correction: DriftCorrection(version: "v1234567890", count: 1, at: Timestamp(seconds: 0)))
        }
        let scope = ClusterScope(Snapshot(), namespace: "site", name: "edge")
        let map = inventory.configMap(over: nil, scope: scope)
        #expect(map.data.values.map(\.utf8.count).reduce(0, +) < 1 << 20)
    }
}
