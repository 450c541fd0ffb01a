import APIMachinery
import ClusterControllers
import ControlLoop
import ControllerRuntime
import CorbelAPI
import EffectsLinux
import KubeClient
import Logging
import ResourceClient
import Revisions
import Synchronization
import TestKubernetes
import TestSupport
import Testing

@Suite("Layers in a real API server", .timeLimit(.minutes(3)))
struct LayerSiteTests {
    /// The layer reconciler for the cluster of one test. Other suites have clusters in the same server.
    private struct OwnLayers: Reconciler {
        let namespace: String
        let layers = LayerReconciler()

        var name: String { layers.name }
        var primary: GroupKind { layers.primary }
        var watches: [WatchedKind] { layers.watches }
        var watchedIndex: WatchedIndex? { layers.watchedIndex }

        func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
            guard key.namespace == namespace else { return .done }
            var (pivoted, cluster) = (snapshot, EdgeCluster(namespace: namespace, name: key.name))
            cluster.owner = .site
            pivoted.insert(Unstructured(cluster))
            return layers.reconcile(key, in: pivoted, now: now)
        }
    }

    private final class Blobs: Sendable {
        let stored = Mutex<[String: [UInt8]]>([:])
    }

    private static let pool = GroupKind("layers.example.com", "Pool")

    private let site: KubeClient
    /// The namespace of the cluster's objects.
    private let namespace: String
    private let blobs = Blobs()
    /// The namespace that the layer creates.
    private var target: String { "\(namespace)-app" }

    init() async throws {
        let controlPlane = try await TestControlPlane.site
        site = KubeClient(
            server: controlPlane.kubeconfig.server, httpClient: try controlPlane.httpClient, registry: .site,
            discoversKinds: true)
        namespace = try await controlPlane.createNamespace()
    }

    private func object(
        _ apiVersion: String, _ kind: String, _ name: String, _ annotations: [String: String] = [:],
        spec: JSONValue? = nil
    ) -> Unstructured {
        var object = Unstructured(json: ["apiVersion": .string(apiVersion), "kind": .string(kind)])
        (object.namespace, object.name) = (target, name)
        if !annotations.isEmpty { object.annotations = annotations }
        object.json["spec"] = spec
        return object
    }

    /// Returns a custom resource. Its kind is cluster-scoped, though its manifest names a namespace.
    private func pool(_ name: String) -> Unstructured {
        object("layers.example.com/v1", "Pool", name, spec: ["size": 1])
    }

    private var chart: [Unstructured] {
        let schema: JSONValue = ["type": "object", "x-kubernetes-preserve-unknown-fields": true]
        let definition: JSONValue = [
            "group": "layers.example.com", "scope": "Cluster", "names": ["kind": "Pool", "plural": "pools"],
            "versions": [["name": "v1", "served": true, "storage": true, "schema": ["openAPIV3Schema": schema]]],
        ]
        let hook = ["helm.sh/hook": "pre-install", "helm.sh/hook-delete-policy": "hook-succeeded"]
        let pod: JSONValue = ["serviceAccountName": "z", "containers": [["name": "a", "image": "a"]]]
        return [
            pool("a"), object("v1", "Namespace", target),
            object("apiextensions.k8s.io/v1", "CustomResourceDefinition", "pools.layers.example.com", spec: definition),
            // The server refuses the Pod unless the account with the lower weight exists.
            object("v1", "Pod", "migrate", hook, spec: pod),
            object("v1", "ServiceAccount", "z", hook.merging(["helm.sh/hook-weight": "-1"]) { $1 }),
            object("v1", "ConfigMap", "keys", ["helm.sh/resource-policy": "keep"]),
        ]
    }

    /// Makes the cluster run a new revision whose layer refers to these manifests, or has been removed.
    private func run(_ sequence: Int, _ manifests: [Unstructured]?) async throws {
        var layers = [RevisionLayer(profile: "base", name: "os", type: .os)]
        if let manifests {
            var layer = RevisionLayer(profile: "base", name: "chart", type: .addon)
            layer.manifests = manifests
            let (stored, blob) = layer.detachingContent
            blobs.stored.withLock { $0[stored.content?.digest ?? ""] = blob }
            layers.append(stored)
        }
        var revision = ClusterRevision(namespace: namespace, name: "shop-\(sequence)")
        revision.spec = [
            "clusterName": "shop", "epoch": 1, "sequence": JSONValue(sequence), "distribution": "kubeadm",
            "kubernetesVersion": "1.33.6", "os": ["pack": "os", "version": "1.0.0", "image": "os:1"],
        ]
        revision.layers = layers
        _ = try await site.create(revision, by: "test")
        var cluster = Cluster(namespace: namespace, name: "shop")
        cluster.annotations[Annotation.revision] = revision.name
        _ = try await site.apply(Unstructured(cluster), by: "test")
    }

    private func patch(_ key: ObjectKey, _ body: JSONValue, _ subresource: Subresource? = nil) async throws {
        _ = try await site.patch(key, .merge, body, subresource: subresource, WriteOptions(fieldManager: "test"))
    }

    /// Returns the size of a pool; `nil` if it does not exist, or the CustomResourceDefinition is not Established yet.
    private func size(_ name: String) async -> Int? {
        (try? await site.get(ObjectKey(Self.pool, name: name)))?.spec["size"]?.intValue
    }

    private func makeRunner() -> ControllerRunner {
        ControllerRunner(
            client: site, reconcilers: [OwnLayers(namespace: namespace)], time: SystemClock(), random: SystemRandom(),
            name: "test", logger: Logger(label: "test"),
            layerContent: { [blobs] blob in blobs.stored.withLock { $0[blob.digest] } ?? [] })
    }

    @Test("A chart's hooks run first, its custom resources are repaired and pruned, and kept objects outlive it")
    func followsChart() async throws {
        let runner = makeRunner()
        let (hook, kept) = (Pod.key(namespace: target, name: "migrate"), ConfigMap.key(namespace: target, name: "keys"))
        try await run(1, chart + [pool("b"), pool("c")])
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await runner.run() }
            try await until { try await site.exists(hook) }
            #expect(try await !site.exists(kept))
            try await patch(hook, ["status": ["phase": "Succeeded"]], .status)
            try await until { await size("b") == 1 }
            #expect(try await !site.exists(hook))

            try await patch(ObjectKey(Self.pool, name: "a"), ["spec": ["size": 7]])
            try await until { await size("a") == 1 }
            try await site.delete(ObjectKey(Self.pool, name: "a"))
            try await until { await size("a") == 1 }

            let claim = try await addVolume(ownedBy: "c")
            try await run(2, chart)
            try await until { await size("b") == nil }
            #expect(await size("c") == 1, "its StatefulSet would take a volume with it")
            try await patch(claim, ["metadata": ["ownerReferences": []]])
            try await until { await size("c") == nil }

            try await run(3, nil)
            let inventory = ConfigMap.key(namespace: namespace, name: ObjectName.inventory("chart", of: "shop"))
            try await until {
                let operation = ConfigMap(try await site.get(inventory)).data["operation"] ?? ""
                return operation.contains("delete") && operation.contains("done")
            }
            #expect(try await !site.exists(CustomResourceDefinition.key(name: "pools.layers.example.com")))
            #expect(try await site.exists(kept))
            #expect(try await !site.get(Namespace.key(name: target)).isDeleting)
            group.cancelAll()
        }
    }
}

// What a layer leaves of the objects of others, and of volumes.
extension LayerSiteTests {
    /// Runs a new leader, which knows nothing of the previous one, until the condition holds.
    private func reconcile(until condition: @Sendable () async throws -> Bool) async throws {
        let runner = makeRunner()
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await runner.run() }
            try await until { try await condition() }
            group.cancelAll()
        }
    }

    private func workload(_ kind: String, _ spec: JSONValue) -> Unstructured {
        object("apps/v1", kind, "db", ["corbel.dev/skip-readiness": "true"], spec: spec)
    }

    private var workloadSpec: JSONValue {
        let container: JSONValue = ["name": "db", "image": "db:1", "args": ["a"], "ports": [["containerPort": 53]]]
        let pod: JSONValue = ["nodeSelector": ["os": "linux"], "containers": [container]]
        return [
            "replicas": 2, "selector": ["matchLabels": ["app": "db"]],
            "template": ["metadata": ["labels": ["app": "db"]], "spec": pod],
        ]
    }

    /// Does what an operator does for a pool. Returns the key of the claim.
    private func addVolume(ownedBy pool: String) async throws -> ObjectKey {
        let claim: JSONValue = ["accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1Gi"]]]
        var owner = try await site.get(ObjectKey(Self.pool, name: pool))
        for var owned in [
            workload("StatefulSet", workloadSpec), object("v1", "PersistentVolumeClaim", "db", spec: claim),
        ] {
            owned.namespace = namespace
            owned.ownerReferences = [OwnerReference(to: owner, isController: true)]
            owner = try await site.apply(owned, by: "operator")
        }
        return owner.key
    }

    private func secret(_ name: String, _ data: JSONValue) -> Unstructured {
        var secret = object("v1", "Secret", name)
        secret.json["data"] = data
        return secret
    }

    @Test("A layer deletes what it has created, restores what it has amended, and leaves the rest")
    func restoresEarlierValues() async throws {
        _ = try await site.create(Namespace(name: target), by: "test")
        let deployment = try await site.apply(object("apps/v1", "Deployment", "db", spec: workloadSpec), by: "test")
        let login = try await site.apply(secret("login", ["a": "b2xk"]), by: "test")
        let own = secret("own", ["a": "bmV3"])
        var old = secret("old", ["a": "bmV3"])
        old.labels = ["corbel.dev/layer": "chart"]
        _ = try await site.apply(old, by: LayerReconciler.fieldManager)
        let container: JSONValue = [
            "name": "db", "image": "db:2", "args": ["b"], "livenessProbe": ["tcpSocket": ["port": 53]],
            "ports": [["containerPort": 53, "protocol": "UDP"]],
        ]
        let pod: JSONValue = ["nodeSelector": ["zone": "a"], "containers": [container, ["name": "b", "image": "b"]]]
        let amending = [
            workload("Deployment", ["replicas": 3, "template": ["spec": pod]]), own, old,
            secret("login", ["a": "bmV3", "b": "bmV3"]),
        ]
        try await run(1, amending)
        try await reconcile { try await site.get(deployment.key).spec["replicas"] == 3 }
        #expect(try await !site.get(login.key).json.encodedText.contains("b2xk"))

        try await run(2, [workload("Deployment", ["replicas": 4]), secret("login", ["b": "bmV3"]), own, old])
        try await reconcile { try await site.get(deployment.key).spec["replicas"] == 4 }
        #expect(try await site.get(deployment.key).spec["template"] == deployment.spec["template"])
        #expect(try await site.get(login.key).json["data"] == ["a": "b2xk", "b": "bmV3"])

        try await run(3, amending)
        try await reconcile { try await site.get(deployment.key).spec["replicas"] == 3 }
        try await patch(login.key, ["data": ["c": "Yw=="]])
        try await run(4, nil)
        try await reconcile {
            let records = try await site.list(Secret.groupKind, ListOptions(namespace: namespace)).items
            return try await !site.exists(own.key) && records.isEmpty
        }
        let restored = try await site.get(deployment.key)
        #expect(restored.spec == deployment.spec && !restored.json.encodedText.contains("corbel"))
        #expect(try await site.get(login.key).json["data"] == ["a": "b2xk", "c": "Yw=="])
        #expect(try await site.exists(old.key))
    }

    @Test("The volumes of a StatefulSet grow, and neither a revert nor a removal takes anything from them")
    func growsVolumes() async throws {
        var storage = object("storage.k8s.io/v1", "StorageClass", target)
        storage.namespace = ""
        storage.json["provisioner"] = "example.com/a"
        storage.json["allowVolumeExpansion"] = true
        _ = try await site.apply(storage, by: "test")
        func claimSpec(_ size: JSONValue) -> JSONValue {
            [
                "accessModes": ["ReadWriteOnce"], "storageClassName": .string(target),
                "resources": ["requests": ["storage": size]],
            ]
        }
        func manifests(_ size: JSONValue) -> [Unstructured] {
            var spec = workloadSpec
            spec["replicas"] = nil
            spec["volumeClaimTemplates"] = [["metadata": ["name": "data"], "spec": claimSpec(size)]]
            return [workload("StatefulSet", spec), object("v1", "Namespace", target)]
        }
        let set = manifests("1Gi")[0].key
        try await run(1, manifests("1Gi"))
        try await reconcile { try await site.exists(set) }
        try await patch(set, ["spec": ["replicas": 3]])
        let claim = object("v1", "PersistentVolumeClaim", "data-db-0", spec: claimSpec("1Gi"))
        _ = try await site.apply(claim, by: "test")
        try await patch(claim.key, ["status": ["phase": "Bound", "capacity": ["storage": "1Gi"]]], .status)

        for (sequence, size) in [(2, JSONValue.string("2Gi")), (3, .string("1Gi"))] {
            try await run(sequence, manifests(size))
            // The storage driver takes a moment, and the same leader has to notice when it has finished.
            let polls = Mutex(0)
            try await reconcile {
                let isReplaced = try await site.get(set).finalizers == ["orphan"]
                let stored = try await site.get(claim.key)
                guard stored.awaitsExpansion else { return isReplaced }
                #expect(!isReplaced)
                polls.withLock { $0 += 1 }
                if polls.withLock({ $0 }) == 10 {
                    try await patch(claim.key, ["status": ["capacity": ["storage": "2Gi"]]], .status)
                }
                return false
            }
            // This control plane has no garbage collector.
            try await patch(set, ["metadata": ["finalizers": []]])
            try await reconcile { try await site.find(set)?.claimTemplates.first?.requestedStorage == size }
            #expect(try await site.get(set).spec["replicas"] == 3)
            #expect(try await site.get(claim.key).requestedStorage == "2Gi")
        }

        var scaled = manifests("1Gi")
        scaled[0].spec["replicas"] = 5
        try await run(4, scaled)
        try await reconcile { try await site.get(set).spec["replicas"] == 5 }

        try await run(5, nil)
        let inventory = ConfigMap.key(namespace: namespace, name: ObjectName.inventory("chart", of: "shop"))
        try await reconcile { ConfigMap(try await site.get(inventory)).data["operation"]?.contains("done") == true }
        #expect(try await !site.exists(set))
        #expect(try await !site.get(Namespace.key(name: target)).isDeleting)
    }
}
