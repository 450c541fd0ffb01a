import APIServer
import ClusterControllers
import ControlLoop
import ControllerRuntime
import CorbelAPI
import Logging
import ResourceClient
import ResourceStore
import TestSupport
import Testing

/// An update that may take the host `till-1` down once the volume `data` is healthy.
@Suite("Updates with probes of custom resources", .timeLimit(.minutes(1)))
struct ProbedUpdateTests {
    private static let volumes = ResourceDefinition(
        group: "longhorn.io", version: "v1beta2", kind: "Volume", plural: "volumes",
        schema: .object("A volume.", ["status": .anyObject("Its state.")]))
    private static let update = ClusterUpdate.key(namespace: "default", name: "shop-2")
    private static let machine = HostMachine.key(namespace: "default", name: "shop-till-1")

    private let time = ManualClock()

    private func volume(_ robustness: String) -> Unstructured {
        var volume = Unstructured(json: [
            "apiVersion": "longhorn.io/v1beta2", "kind": "Volume", "status": ["robustness": .string(robustness)],
        ])
        (volume.namespace, volume.name) = ("default", "data")
        return volume
    }

    private func node(_ name: String) -> Node {
        var node = Node(name: name)
        node.set(Condition(.ready, .isTrue, reason: "KubeletReady"), now: time.now)
        return node
    }

    private func revision(_ sequence: Int, isList: Bool) -> ClusterRevision {
        var probed: JSONValue = ["apiVersion": "longhorn.io/v1beta2", "kind": "Volume", "namespace": "default"]
        if !isList { probed["name"] = "data" }
        var revision = ClusterRevision(namespace: "default", name: "shop-\(sequence)")
        revision.spec = [
            "clusterName": "shop", "epoch": 1, "sequence": JSONValue(sequence), "distribution": "kubeadm",
            "kubernetesVersion": "1.33.6", "os": ["pack": "os", "version": "1.0.0", "image": "os:1"],
            "layers": [
                [
                    "profile": "base", "layer": "csi", "type": "csi",
                    "readyToProceed": [
                        [
                            "name": "resynced", "path": "status.robustness", "equals": "healthy",
                            "object": probed,
                        ]
                    ],
                ]
            ],
        ]
        return revision
    }

    /// The objects of the site, except the volume and the nodes.
    private func objects(isList: Bool) -> [Unstructured] {
        var cluster = Cluster(namespace: "default", name: "shop")
        cluster.annotations[Annotation.revision] = "shop-1"
        var update = ClusterUpdate(namespace: "default", name: Self.update.name)
        update.spec = [
            "clusterName": "shop", "fromRevision": "shop-1", "toRevision": "shop-2",
            "approval": ["approved": true, "revision": "shop-2"],
            "plan": [
                "impact": "Reboot",
                "hosts": [["name": "till-1", "pool": "tills", "role": "worker", "impact": "Reboot"]],
            ],
        ]
        var machine = HostMachine(namespace: "default", name: Self.machine.name)
        machine.labels = [WellKnown.clusterName: "shop", WellKnown.poolName: "tills"]
        (machine.clusterName, machine.hostName, machine.role) = ("shop", "till-1", .worker)
        machine.task = HostTask(
            id: "update-shop-2-1", type: .reboot, gate: .prepare, epoch: 1, leaseTransitions: 1)
        machine.taskStatus = HostTaskStatus(id: "update-shop-2-1", phase: .prepared)
        machine.running = HostState(
            revision: "shop-1", osVersion: "1.0.0", osImage: "os:1", osDigest: "", kubernetesVersion: "1.33.6")
        return [Unstructured(cluster), Unstructured(update), Unstructured(machine)]
            + [1, 2].map { Unstructured(revision($0, isList: isList)) }
    }

    /// Returns a client of an API server that has the objects of the site.
    private func site(volume: Unstructured, isList: Bool) async throws -> any ResourceClient {
        let server = APIServer(
            .init(
                registry: ResourceRegistry(ResourceRegistry.site.definitions + [Self.volumes]),
                authorizer: MastersAuthorizer(), version: "test"),
            store: MemoryStore(), clock: time, random: CountedRandom())
        let client = server.client(as: UserInfo(name: "admin", groups: [UserInfo.mastersGroup]))
        _ = try await client.create(Namespace(name: "default"), by: "test")
        for object in objects(isList: isList) + [Unstructured(node("till-1")), volume] {
            var stored = try await client.create(object, WriteOptions(fieldManager: "test"))
            guard let status = object.json["status"] else { continue }
            stored.json["status"] = status
            _ = try await client.update(stored, subresource: .status, WriteOptions(fieldManager: "test"))
        }
        return client
    }

    @Test("A host waits until a custom resource passes its probe, by name or in a list", arguments: [false, true])
    func waitsForProbe(isList: Bool) async throws {
        let site = try await site(volume: volume("degraded"), isList: isList)
        let runner = ControllerRunner(
            client: site, reconcilers: [ClusterUpdateReconciler(term: LeadershipTerm(transitions: 1))], time: time,
            random: CountedRandom(), name: "test", logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() },
            reading: Reconcilers.siteQueries)
        func requests() async throws -> Int { HostMachine(try await site.get(Self.machine)).disruptions.count }
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await runner.run() }
            try await until {
                time.pass(.seconds(10))
                let waits = try await site.get(Self.update).json["status", "waits"]?.arrayValue ?? []
                return waits.contains {
                    $0["reason"] == "ProbeFailed" && $0["message"]?.stringValue?.contains("degraded") == true
                }
            }
            #expect(try await requests() == 0)
            var healthy = try await site.get(volume("").key)
            healthy.json["status", "robustness"] = "healthy"
            _ = try await site.update(healthy, subresource: .status, WriteOptions(fieldManager: "test"))
            try await until {
                time.pass(.seconds(10))
                return try await requests() == 1
            }
            group.cancelAll()
        }
    }
}
