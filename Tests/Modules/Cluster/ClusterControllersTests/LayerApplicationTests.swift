import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Digests
import Revisions
import Testing

/// How the objects of a layer are applied, as the bundles of real operators require it.
@Suite struct LayerApplicationTests {
    private func object(_ apiVersion: String, _ kind: String, _ name: String, _ spec: JSONValue = [:]) -> JSONValue {
        [
            "apiVersion": .string(apiVersion), "kind": .string(kind),
            "metadata": ["name": .string(name), "namespace": "web"], "spec": spec,
        ]
    }

    @Test("A renamed workload stays until the API server accepts its replacement")
    func keepsRenamedWorkloadUntilReplaced() {
        var site = LayeredSite([])
        site.validate = { manifest, _ in
            manifest.groupKind == Deployment.groupKind && manifest.name == "shop"
                ? StatusError(.forbidden, "a policy refuses it") : nil
        }
        site.run()
        site.change { manifests in
            manifests.map { manifest in
                var renamed = manifest
                if manifest.groupKind == Deployment.groupKind { renamed.name = "shop" }
                return renamed
            }
        }
        site.run()
        let names = { (site: LayeredSite) in site.server.snapshot.list(Deployment.self).map(\.name) }
        #expect(names(site) == ["web"], "\(site.waits)")
        site.validate = { _, _ in nil }
        site.run()
        #expect(names(site) == ["shop"], "\(site.waits)")
    }

    @Test("A webhook that a layer has dropped is deleted even while it rejects one of the layer's objects")
    func prunesBlockingWebhook() {
        let gate = object("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", "gate")
        var site = LayeredSite([gate])
        site.run()
        site.validate = { manifest, snapshot in
            let webhook = GroupKind("admissionregistration.k8s.io", "ValidatingWebhookConfiguration")
            return manifest.name == "new" && !snapshot.list(webhook).isEmpty
                ? StatusError(.forbidden, "the webhook refuses it") : nil
        }
        let new = Unstructured(json: object("v1", "Service", "new"))
        site.change { $0.filter { $0.name != "gate" } + [new] }
        site.run()
        #expect(site.server.snapshot[new.key] != nil, "\(site.waits)")
    }

    @Test("Objects that others need are applied first, and webhooks that may reject others last")
    func appliesInDependencyOrder() {
        var site = LayeredSite([
            object("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", "gate"),
            object("metallb.io/v1beta1", "IPAddressPool", "pool"), object("apps/v1", "DaemonSet", "speaker"),
            object("v1", "Service", "web"), object("v1", "ConfigMap", "settings"),
            object("rbac.authorization.k8s.io/v1", "RoleBinding", "web"), object("v1", "ServiceAccount", "web"),
            object("apiextensions.k8s.io/v1", "CustomResourceDefinition", "pools"), object("v1", "Namespace", "web"),
        ])
        site.server.clearLog()
        site.run(minutes: 3)
        let applied = site.server.log.filter { $0.hasPrefix("apply") }.map { $0.split(separator: " ")[1] }
        #expect(
            applied == [
                "Namespace", "CustomResourceDefinition", "ServiceAccount", "RoleBinding", "ConfigMap", "Service",
                "DaemonSet", "IPAddressPool", "ValidatingWebhookConfiguration",
            ])
    }

    @Test("Metadata that an API server assigns is removed from an exported manifest")
    func stripsServerAssignedMetadata() {
        var map = object("v1", "ConfigMap", "exported")
        map["metadata", "resourceVersion"] = "77"
        map["metadata", "uid"] = "0d9c"
        map["metadata", "ownerReferences"] = [["apiVersion": "v1", "kind": "Pod", "name": "a", "uid": "1"]]
        var site = LayeredSite([map])
        site.validate = { manifest, _ in
            manifest.uid.isEmpty && manifest.resourceVersion.isEmpty && manifest.ownerReferences.isEmpty
                ? nil : StatusError(.conflict, "the object has been modified")
        }
        site.run()
        #expect(site.server.snapshot[ConfigMap.key(namespace: "web", name: "exported")] != nil)
        #expect(site.waits == [])
    }

    @Test("An empty creationTimestamp, which many tools write, is part of a manifest's digest")
    func keepsNullsInDigest() {
        var map = object("v1", "ConfigMap", "generated")
        map["metadata", "creationTimestamp"] = .null
        var site = LayeredSite([map])
        site.run()
        map["metadata", "labels"] = ["corbel.dev/layer": "web"]
        let inventory = site.server.get(ConfigMap.self, "edge-layer-web")?.data["objects"]
        #expect(inventory?.contains(SHA256Digest.hexadecimal(of: map.encoded).prefix(16)) == true)
    }

    @Test("A rejected manifest does not keep others from being applied, and is retried")
    func continuesAfterRejection() {
        let maps = ["a", "b", "c", "d"].map { object("v1", "ConfigMap", $0) }
        var site = LayeredSite(maps)
        site.validate = { manifest, _ in
            ["a", "c"].contains(manifest.name) ? StatusError(.invalid, "\(manifest.name) is forbidden") : nil
        }
        site.run()
        func present() -> [String] { site.server.snapshot.list(ConfigMap.self, namespace: "web").map(\.name) }
        #expect(present() == ["b", "d"])
        for name in ["a", "c"] { #expect(site.waits.contains { $0.hasSuffix("\(name) is forbidden") }) }
        site.server.clearLog()
        site.run(minutes: 3)
        #expect(site.server.log == [], "accepted manifests are not applied again")
        site.validate = { _, _ in nil }
        site.run()
        #expect(present() == ["a", "b", "c", "d"])
        #expect(site.waits == [])
    }

    @Test("An object counts as applied once it is no longer rejected")
    func retriesRejectedObject() {
        var site = LayeredSite([object("networking.k8s.io/v1", "Ingress", "web")])
        site.validate = { manifest, _ in manifest.kind == "Ingress" ? StatusError(.invalid, "not yet") : nil }
        site.run()
        #expect(site.waits.contains { $0.hasSuffix("not yet") })
        site.validate = { _, _ in nil }
        site.server.clearLog()
        site.run()
        #expect(site.server.log.filter { $0.hasPrefix("apply") } == ["apply Ingress web"])
        #expect(site.waits == [])
    }

    @Test("A Job that cannot be changed is replaced, unless the layer does not own it", arguments: [true, false])
    func replacesJobs(isOwn: Bool) throws {
        func job(_ image: String) -> JSONValue { object("batch/v1", "Job", "migrate", ["template": .string(image)]) }
        var site = LayeredSite(isOwn ? [job("one")] : [])
        if !isOwn { site.server.put(Unstructured(json: job("one"))) }
        site.validate = { manifest, existing in
            guard manifest.kind == "Job", let old = existing[manifest.key], old.spec != manifest.spec else {
                return nil
            }
            let cause = StatusError.Cause(
                reason: "FieldValueInvalid", message: "Invalid value: {}: field is immutable", field: "spec.template")
            return StatusError(.invalid, "Job is invalid", causes: [cause])
        }
        site.run()
        let key = Unstructured(json: job("one")).key
        let first = try #require(site.server.snapshot[key])
        site.add([job("two")])
        site.run()
        let second = try #require(site.server.snapshot[key])
        #expect((second.uid != first.uid) == isOwn)
        #expect(second.spec["template"] == (isOwn ? "two" : "one"))
        #expect(site.waits.isEmpty == isOwn)
    }

    @Test("A Job with an invalid new manifest keeps running")
    func keepsJobIfManifestIsInvalid() throws {
        func job(_ image: String) -> JSONValue { object("batch/v1", "Job", "migrate", ["template": .string(image)]) }
        var site = LayeredSite([job("one")])
        site.run()
        let key = Unstructured(json: job("one")).key
        let first = try #require(site.server.snapshot[key])
        let causes = ["field is immutable", "Required value"].map {
            StatusError.Cause(reason: "FieldValueInvalid", message: $0, field: "spec.template")
        }
        site.validate = { manifest, _ in
            manifest.kind == "Job" ? StatusError(.invalid, "Job is invalid", causes: causes) : nil
        }
        site.add([job("two")])
        site.run()
        #expect(site.server.snapshot[key]?.uid == first.uid)
        #expect(!site.waits.isEmpty)
    }

    /// Returns a Deployment whose pods read a ConfigMap, or an object with another kind of reference.
    private func reader(of name: String, by reference: String = "configMapRef") -> JSONValue {
        var source: JSONValue = [:]
        source[reference] = ["name": .string(name)]
        let pod: JSONValue = ["containers": [["name": "web", "envFrom": [source]]]]
        return object("apps/v1", "Deployment", "reader", ["template": ["spec": pod]])
    }

    @Test("Pods are replaced only if something that they read from their layer changes")
    func replacesPods() {
        func settings(_ color: String, _ label: String = "one") -> JSONValue {
            var map = object("v1", "ConfigMap", "settings")
            map["data"] = ["color": .string(color)]
            map["metadata", "labels"] = ["version": .string(label)]
            return map
        }
        let key = Deployment.key(namespace: "web", name: "reader")
        var site = LayeredSite([settings("blue"), reader(of: "settings")])
        site.run()
        func template() -> JSONValue? { site.server.snapshot[key]?.spec["template"] }
        let first = template()
        #expect(first == reader(of: "settings")["spec", "template"], "a new layer is applied unchanged")
        site.add([settings("blue", "two"), object("v1", "ConfigMap", "other")])
        site.run()
        #expect(template() == first)
        site.server.clearLog()
        site.add([settings("red")])
        site.run()
        #expect(template() != first)
        #expect(
            site.server.log.filter { $0.hasPrefix("apply") } == ["apply ConfigMap settings", "apply Deployment reader"])
        let second = template()
        site.run()
        #expect(template() == second)
    }

    @Test("Pods of a layer installed before their configuration was tracked are not restarted for that")
    func adoptsPodsWithoutRestart() throws {
        var map = object("v1", "ConfigMap", "settings")
        map["data"] = ["color": "blue"]
        var site = LayeredSite([map, reader(of: "settings")])
        site.run()
        var inventory = try #require(site.server.get(ConfigMap.self, "edge-layer-web"))
        let objects = try JSONValue(parsing: inventory.data["objects"] ?? "").arrayValue ?? []
        #expect(objects.contains { $0["configuration"] != nil })
        inventory.data["objects"] =
            JSONValue.array(
                objects.map { entry in
                    var old = entry
                    old["configuration"] = nil
                    return old
                }
            ).encodedText
        site.server.put(inventory)
        site.server.clearLog()
        site.run()
        #expect(site.server.log == ["update ConfigMap edge-layer-web"])
        map["data"] = ["color": "red"]
        site.add([map])
        site.run()
        #expect(site.server.log.contains("apply Deployment reader"))
    }

    @Test("A cluster-scoped object is found even if its manifest names a namespace")
    func findsClusterObjects() {
        let role = object("rbac.authorization.k8s.io/v1", "ClusterRole", "reader")
        var site = LayeredSite([role])
        site.run()
        #expect(site.server.snapshot[ClusterRole.key(name: "reader")] != nil)
        #expect(site.waits == [])
        site.server.clearLog()
        site.run()
        #expect(site.server.log == [])
    }

    /// Returns a layer with an operator as its Deployment, and the objects that operators come with.
    private func operatorSite() -> LayeredSite {
        var site = LayeredSite([
            object("v1", "Namespace", "web"), object("v1", "ServiceAccount", "web"),
            object("apiextensions.k8s.io/v1", "CustomResourceDefinition", "pools"),
            object("metallb.io/v1beta1", "IPAddressPool", "pool"), object("networking.k8s.io/v1", "Ingress", "web"),
            object("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", "gate"),
        ])
        site.run()
        return site
    }

    private static let pool = GroupKind("metallb.io", "IPAddressPool")

    private func addFinalizers(_ kind: GroupKind, in site: inout LayeredSite) {
        for var object in site.server.snapshot.list(kind) {
            object.finalizers = ["example.com/holds"]
            site.server.put(object)
        }
    }

    private func release(_ kind: GroupKind, in site: inout LayeredSite) {
        for object in site.server.snapshot.list(kind) { site.server.remove(object.key) }
    }

    private func remainingKinds(of site: LayeredSite) -> [String] {
        let kinds = [
            GroupKind("admissionregistration.k8s.io", "ValidatingWebhookConfiguration"),
            Self.pool, CustomResourceDefinition.groupKind, Deployment.groupKind,
            GroupKind("networking.k8s.io", "Ingress"), Namespace.groupKind,
        ]
        // The Namespace `site` belongs to the cluster's own objects.
        return kinds.filter { site.server.snapshot.list($0).contains { $0.name != "site" } }.map(\.kind)
    }

    @Test("A layer is removed in an order that lets its operator release its resources, and what blocks it is reported")
    func removesLayerInOrder() {
        var site = operatorSite()
        #expect(remainingKinds(of: site).count == 6)
        addFinalizers(Self.pool, in: &site)
        addFinalizers(CustomResourceDefinition.groupKind, in: &site)
        site.removeLayer()
        site.run()
        let remaining = ["IPAddressPool", "CustomResourceDefinition", "Deployment", "Ingress", "Namespace"]
        #expect(remainingKinds(of: site) == remaining)
        #expect(site.waits.contains { $0.contains("\(Self.pool) web/pool remains, held by") }, "\(site.waits)")
        release(Self.pool, in: &site)
        site.run()
        #expect(remainingKinds(of: site) == Array(remaining.dropFirst()))
        #expect(site.waits.contains { $0.hasSuffix("held by its finalizers: example.com/holds") }, "\(site.waits)")
        release(CustomResourceDefinition.groupKind, in: &site)
        site.run()
        #expect(remainingKinds(of: site) == [])
        #expect(site.waits == [])
        #expect(site.server.get(ConfigMap.self, "edge-layer-web") == nil)
    }

    @Test("A removed layer leaves the Namespaces and definitions that the cluster itself needs")
    func keepsEssentials() {
        let kept = [
            Namespace.key(name: "site"), Namespace.key(name: "kube-system"),
            CustomResourceDefinition.key(name: "machines.cluster.x-k8s.io"),
        ]
        var site = LayeredSite([
            object("v1", "Namespace", "site"), object("v1", "Namespace", "kube-system"),
            object("apiextensions.k8s.io/v1", "CustomResourceDefinition", "machines.cluster.x-k8s.io"),
            object("v1", "Namespace", "web"),
        ])
        site.run()
        #expect(kept.allSatisfy { site.server.snapshot[$0]?.label("corbel.dev/layer") == "web" })
        site.removeLayer()
        site.run()
        #expect(kept.allSatisfy { site.server.snapshot[$0] != nil })
        #expect(site.server.snapshot[Namespace.key(name: "web")] == nil)
        #expect(site.server.get(ConfigMap.self, "edge-layer-web") == nil)
        #expect(site.waits == [])
    }

    @Test("A layer that is added again during its removal gets all of its objects again")
    func reinstallsRestoredLayer() {
        var site = operatorSite()
        let revisions = site.server.snapshot.list(ClusterRevision.self)
        addFinalizers(CustomResourceDefinition.groupKind, in: &site)
        site.removeLayer()
        site.run()
        #expect(remainingKinds(of: site) == ["CustomResourceDefinition", "Deployment", "Ingress", "Namespace"])
        release(CustomResourceDefinition.groupKind, in: &site)
        for revision in revisions { site.server.put(revision) }
        site.run()
        #expect(remainingKinds(of: site).count == 6)
        #expect(site.waits == [])
    }

    @Test("An object that moves to another layer stays, even if only the new manifest names its namespace")
    func keepsMovedObject() {
        var pool = object("metallb.io/v1beta1", "IPAddressPool", "pool")
        pool["metadata", "namespace"] = nil
        var site = LayeredSite([pool])
        site.run()
        let key = Unstructured(json: pool).key
        #expect(site.server.snapshot[key] != nil)
        pool["metadata", "namespace"] = "default"
        site.change { $0.filter { $0.kind != "IPAddressPool" } + [Unstructured(json: pool)] }
        site.renameLayer(to: "shop")
        site.run()
        #expect(site.server.get(ConfigMap.self, "edge-layer-web") == nil)
        #expect(site.server.snapshot[key] != nil)
    }

    @Test("What a layer drops is deleted whatever its kind, except definitions and Namespaces")
    func prunesEveryKind() {
        var site = operatorSite()
        site.change { $0.filter { $0.kind == "Deployment" } }
        site.run()
        #expect(remainingKinds(of: site) == ["CustomResourceDefinition", "Deployment", "Namespace"])
        #expect(site.waits == [])
        #expect(!site.watchedKinds.contains(Self.pool))
    }

    @Test("A kept object stays with its Namespace and its definition, and is reported", arguments: [false, true])
    func leavesKeptObjects(removesLayer: Bool) throws {
        var pool = object("metallb.io/v1beta1", "IPAddressPool", "pool")
        pool["metadata", "annotations"] = ["helm.sh/resource-policy": "keep"]
        let spec: JSONValue = ["group": "metallb.io", "names": ["kind": "IPAddressPool"]]
        var site = operatorSite()
        site.add([pool])
        site.change { manifests in
            manifests.map {
                $0.name == "pools" ? Unstructured(json: object($0.apiVersion, $0.kind, "pools", spec)) : $0
            }
        }
        site.run()
        if removesLayer { site.removeLayer() } else { site.change { _ in [] } }
        site.run()
        let kept = ["IPAddressPool", "CustomResourceDefinition", "Namespace"]
        #expect(remainingKinds(of: site) == kept && site.waits == [])
        let status = try #require(site.layerStatuses.last)
        #expect(status.name == "web" && status.isReady && status.leftBehind.count == 3)
        release(Self.pool, in: &site)
        site.run()
        #expect(remainingKinds(of: site) == Array(kept.dropFirst()), "what was left behind is the user's")
    }

    @Test("Custom resources wait until their definition is established")
    func awaitsDefinitions() {
        var site = LayeredSite([
            object("apiextensions.k8s.io/v1", "CustomResourceDefinition", "pools"),
            object("metallb.io/v1beta1", "IPAddressPool", "pool"),
        ])
        site.establishesDefinitions = false
        site.run()
        #expect(site.server.snapshot.list(Self.pool).isEmpty)
        #expect(
            site.waits.contains { $0.hasSuffix("the CustomResourceDefinition is not Established yet") }, "\(site.waits)"
        )
        site.establishesDefinitions = true
        site.run()
        #expect(site.server.snapshot.list(Self.pool).count == 1)
    }

    @Test("A layer whose content is missing waits and deletes nothing, and is applied once the content is there")
    func awaitsContent() {
        var site = operatorSite()
        site.change { $0.filter { $0.kind != "Ingress" } }
        let blobs = site.detachContent()
        site.server.clearLog()
        site.run()
        #expect(site.server.log == [])
        #expect(site.waits.contains { $0.hasSuffix("is not loaded yet: no such blob") }, "\(site.waits)")
        site.blobs = blobs
        site.run()
        #expect(site.server.log.filter { !$0.contains("edge-layer-") } == ["delete Ingress web"])
        #expect(site.waits == [])
    }

    @Test("Placeholders are filled from the layer's Secret, and the layer waits for a missing entry")
    func fillsSecretKeys() {
        var credentials = object("v1", "Secret", "credentials")
        credentials["stringData"] = ["password": .string(SecretPlaceholder.text(for: "generated-1"))]
        var site = LayeredSite([credentials])
        site.changeLayer { $0.secretKeys = ["generated-1"] }
        site.run()
        let key = Secret.key(namespace: "web", name: "credentials")
        #expect(site.server.snapshot[key] == nil)
        #expect(site.waits == ["the layer web needs values that are missing: generated-1"])
        var source = Secret(namespace: "site", name: ObjectName.layerSecret("web", of: "edge"))
        source.json["data"] = ["generated-1": "NTY3OA=="]
        site.server.put(source)
        site.validate = { manifest, _ in manifest.key == key ? StatusError(.forbidden, "5678 is too short") : nil }
        site.run()
        #expect(site.waits.contains { $0.hasSuffix("*** is too short") }, "\(site.waits)")
        site.validate = { _, _ in nil }
        site.run()
        #expect(site.server.snapshot[key]?.json["data", "password"] == "NTY3OA==")
    }
}
