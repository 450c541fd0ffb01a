import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

/// How changes that other clients make to the objects of a layer are handled.
@Suite struct LayerDriftTests {
    private static let settings: JSONValue = [
        "apiVersion": "v1", "kind": "ConfigMap", "metadata": ["name": "settings", "namespace": "web"],
        "data": ["color": "blue"],
    ]
    private let web = Deployment.key(namespace: "web", name: "web")

    /// Changes an object as the field manager `manager`, which owns `fields` from then on.
    private func change(
        _ key: ObjectKey, of site: inout LayeredSite, by manager: String = "kubectl",
        through subresource: String? = nil,
        owning fields: JSONValue = [:], _ body: (inout JSONValue) -> Void
    ) {
        guard var object = site.server.snapshot[key] else { return }
        body(&object.json)
        var entry: JSONValue = ["manager": .string(manager), "operation": "Update", "fieldsV1": fields]
        entry["subresource"] = subresource.map { .string($0) }
        let own: JSONValue = ["manager": "corbel-layers", "operation": "Apply", "fieldsV1": ["f:spec": [:]]]
        object.json["metadata", "managedFields"] = [own, entry]
        site.server.put(object)
    }

    @Test("Objects of kinds without a generation are repaired as often as they are changed")
    func repairsKindsWithoutGeneration() {
        let key = ConfigMap.key(namespace: "web", name: "settings")
        var site = LayeredSite([Self.settings])
        site.run()
        for _ in 0..<3 {
            change(key, of: &site) { $0["data", "color"] = "red" }
            site.run(minutes: 3)
            #expect(site.server.snapshot[key]?.json["data", "color"] == "blue")
        }
    }

    @Test("An element that another client adds to a list is removed, unless it is an object with a name")
    func removesAddedElements() {
        let key = Deployment.key(namespace: "web", name: "cache")
        let container: JSONValue = ["name": "cache", "args": ["--size=1"]]
        var site = LayeredSite([
            [
                "apiVersion": "apps/v1", "kind": "Deployment", "metadata": ["name": "cache", "namespace": "web"],
                "spec": ["template": ["spec": ["containers": [container]]]],
            ]
        ])
        site.run()
        change(key, of: &site) {
            $0["spec", "template", "spec"] = ["containers": [["name": "cache", "args": ["--size=1", "--debug"]]]]
        }
        site.run()
        #expect(site.server.snapshot[key]?.spec["template", "spec", "containers"] == [container])
        site.server.clearLog()
        change(key, of: &site) { $0["spec", "template", "spec"] = ["containers": [container, ["name": "sidecar"]]] }
        site.run()
        #expect(site.server.log == [])
    }

    @Test("An object that another client changes back each time is repaired with backoff and reported")
    func backsOffAfterRepeatedChanges() {
        let key = ConfigMap.key(namespace: "web", name: "settings")
        var site = LayeredSite([Self.settings])
        site.run()
        site.server.clearLog()
        for _ in 0..<60 {
            change(key, of: &site) { $0["data", "color"] = "red" }
            site.run(minutes: 1)
        }
        let corrections = site.server.log.count { $0 == "apply ConfigMap settings" }
        #expect((8...12).contains(corrections), "\(corrections) times in an hour")
        #expect(site.waits.contains { $0.hasPrefix("ConfigMap web/settings at data.color is changed back") })
    }

    @Test("An object that another client deletes each time is created again with backoff, and its layer is not ready")
    func backsOffAfterDeletions() {
        let key = ConfigMap.key(namespace: "web", name: "settings")
        var site = LayeredSite([Self.settings])
        site.run()
        site.server.clearLog()
        for _ in 0..<60 {
            site.server.remove(key)
            site.run(minutes: 1)
        }
        let corrections = site.server.log.count { $0 == "apply ConfigMap settings" }
        #expect((8...12).contains(corrections), "\(corrections) times in an hour")
        #expect(site.waits.contains { $0.hasPrefix("ConfigMap web/settings is changed back") })
        #expect(site.waits.contains { $0.hasSuffix("ConfigMap web/settings: another client deletes it each time") })
    }

    @Test("A value that the server normalises is not taken for a change by another client")
    func ignoresNormalizedValue() throws {
        var site = LayeredSite([])
        site.run()
        var deployment = try #require(site.server.snapshot[web])
        deployment.json["spec", "replicas"] = "2"
        site.server.put(deployment)
        let version = try #require(site.server.snapshot[web]).generation
        var inventory = try #require(site.server.get(ConfigMap.self, "edge-layer-web"))
        // The third repair has just happened, and has changed nothing.
        let correction = #""corrected":"\#(version)","correctedAt":"\#(site.now.rfc3339)","corrections":3,"name":"web""#
        inventory.data["objects"] = inventory.data["objects"]?.replacing(#""name":"web""#, with: correction)
        site.server.put(inventory)
        site.server.clearLog()
        site.run(minutes: 2)
        #expect(site.server.log == ["update ConfigMap edge-layer-web"])
        #expect(site.server.get(ConfigMap.self, "edge-layer-web")?.data["objects"]?.contains("corrections") == false)
        #expect(!site.waits.contains { $0.contains("is changed back") })
    }

    @Test(
        "A deleted object of any kind is created again, except a Job that Kubernetes cleans up",
        arguments: [
            ("metallb.io/v1beta1", "IPAddressPool", [:], true), ("batch/v1", "Job", [:], true),
            ("batch/v1", "Job", ["ttlSecondsAfterFinished": 60], false),
        ] as [(String, String, JSONValue, Bool)])
    func recreatesEveryKind(apiVersion: String, kind: String, spec: JSONValue, isRecreated: Bool) {
        let object = Unstructured(json: [
            "apiVersion": .string(apiVersion), "kind": .string(kind), "metadata": ["name": "a", "namespace": "web"],
            "spec": spec,
        ])
        var site = LayeredSite([object.json])
        site.run()
        #expect(site.server.snapshot[object.key] != nil)
        site.server.remove(object.key)
        site.run()
        #expect((site.server.snapshot[object.key] != nil) == isRecreated)
    }

    @Test("A label is repaired each time, although changing it does not change the generation")
    func repairsLabels() {
        var site = LayeredSite([])
        site.change { manifests in
            manifests.map { manifest in
                var labelled = manifest
                labelled.labels["tier"] = "front"
                return labelled
            }
        }
        site.run()
        for _ in 0..<2 {
            change(web, of: &site) { $0["metadata", "labels", "tier"] = "back" }
            site.run(minutes: 3)
            #expect(site.server.snapshot[web]?.label("tier") == "front")
        }
    }

    @Test("A replica count that was scaled is kept, and one that was edited is repaired")
    func keepsScaledReplicas() {
        var site = LayeredSite([])
        site.run()
        change(web, of: &site) { $0["spec", "replicas"] = 5 }
        site.run()
        #expect(site.server.snapshot[web]?.spec["replicas"] == 2)
        let count: JSONValue = ["f:spec": ["f:replicas": [:]]]
        change(web, of: &site, by: "kube-controller-manager", through: "scale", owning: count) {
            $0["spec", "replicas"] = 5
        }
        site.change { manifests in
            manifests.map { manifest in
                var changed = manifest
                changed.json["spec", "paused"] = false
                return changed
            }
        }
        site.run()
        #expect(site.server.snapshot[web]?.spec["replicas"] == 5)
        #expect(site.server.snapshot[web]?.spec["paused"] == false)
    }

    @Test(
        "An operator may retire the versions of its CRD that precede the stored one",
        arguments: [
            ("v1alpha1", "v1beta1", true), ("v1beta2", "v1", true), ("v1", "v2alpha1", true), ("v2", "v10", true),
            ("v2alpha1", "v1", false), ("v1", "v1beta1", false), ("latest", "v1", false),
        ])
    func keepsRetiredVersion(removed: String, stored: String, staysRemoved: Bool) {
        let key = CustomResourceDefinition.key(name: "cdis.cdi.kubevirt.io")
        let versions: [JSONValue] = [["name": .string(removed)], ["name": .string(stored), "storage": true]]
        var site = LayeredSite([
            [
                "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
                "metadata": ["name": .string(key.name)], "spec": ["versions": .array(versions)],
            ]
        ])
        site.run()
        change(key, of: &site, by: "operator", owning: ["f:spec": ["f:versions": [:]]]) {
            $0["spec", "versions"] = [versions[1]]
        }
        site.run(minutes: 3)
        #expect(site.server.snapshot[key]?.spec["versions"]?.arrayValue?.count == (staysRemoved ? 1 : 2))
    }

    @Test("The CA bundle of a webhook belongs to its controller once that has written it")
    func keepsInjectedCABundle() {
        let kind = GroupKind("admissionregistration.k8s.io", "ValidatingWebhookConfiguration")
        let key = ObjectKey(kind, namespace: "", name: "gate")
        let placeholder: JSONValue = [["name": "a.example.com", "clientConfig": ["caBundle": "Cg=="]]]
        var site = LayeredSite([
            [
                "apiVersion": "admissionregistration.k8s.io/v1", "kind": .string(kind.kind),
                "metadata": ["name": "gate"], "webhooks": placeholder,
            ]
        ])
        site.run()
        #expect(site.server.snapshot[key]?.json["webhooks"] == placeholder)
        let owned: JSONValue = [
            "f:webhooks": [#"k:{"name":"a.example.com"}"#: ["f:clientConfig": ["f:caBundle": [:]]]]
        ]
        let real: JSONValue = [["name": "a.example.com", "clientConfig": ["caBundle": "cmVhbA=="]]]
        change(key, of: &site, by: "cainjector", owning: owned) { $0["webhooks"] = real }
        site.server.clearLog()
        site.run()
        #expect(site.server.snapshot[key]?.json["webhooks"] == real)
        #expect(site.server.log == [])
    }
}
