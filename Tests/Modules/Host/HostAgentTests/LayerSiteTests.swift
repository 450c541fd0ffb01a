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

    /// Returns the size of a pool; `nil` if it does not exist, or its kind is not served yet.
    private func size(_ name: String) async -> Int? {
        (try? await site.get(ObjectKey(Self.pool, name: name)))?.spec["size"]?.intValue
    }

    @Test("A chart's hooks run first, its custom resources are repaired and pruned, and kept objects outlive it")
    func followsChart() async throws {
        let runner = ControllerRunner(
            client: site, reconcilers: [OwnLayers(namespace: namespace)], time: SystemClock(), random: SystemRandom(),
            name: "test", logger: Logger(label: "test"),
            layerContent: { [blobs] blob in blobs.stored.withLock { $0[blob.digest] } ?? [] })
        let (hook, kept) = (Pod.key(namespace: target, name: "migrate"), ConfigMap.key(namespace: target, name: "keys"))
        try await run(1, chart + [pool("b")])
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

            try await run(2, chart)
            try await until { await size("b") == nil }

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
