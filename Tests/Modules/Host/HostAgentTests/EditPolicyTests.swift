import APIMachinery
import ClusterControllers
import CorbelAPI
import KubeClient
import ResourceClient
import TestKubernetes
import TestSupport
import Testing

@Suite("Edits of Cluster API objects, as kube-apiserver admits them", .timeLimit(.minutes(3)))
struct EditPolicyTests {
    private struct Edit {
        let object: Unstructured
        let spec: JSONValue
        var subresource: Subresource?
        /// The field that the refusal names; `nil` if the edit is allowed.
        var refused: String?
    }

    private let namespace: String
    private let rules: EditRules
    private let controllers: KubeClient
    private let user: KubeClient

    init() async throws {
        let controlPlane = try await TestControlPlane.site
        namespace = try await controlPlane.createNamespace()
        var cluster = EdgeCluster(namespace: namespace, name: "edge")
        cluster.spec = [
            "pools": [
                ["name": "cp", "role": "control-plane", "hosts": ["a"]],
                ["name": "free", "role": "worker", "hosts": ["b"]],
                ["name": "fixed", "role": "worker", "hosts": ["c"], "replicas": 1],
            ]
        ]
        rules = EditRules(of: cluster)
        controllers = KubeClient(
            server: controlPlane.kubeconfig.server, httpClient: try controlPlane.httpClient, registry: .site,
            discoversKinds: true)
        user = try controlPlane.client(as: "ada", groups: ["system:masters"])
    }

    private func create<Kind: TypedResource>(
        _: Kind.Type, _ name: String, _ spec: JSONValue, of cluster: String = "edge", by client: KubeClient? = nil
    ) async throws -> Unstructured {
        var object = Kind(namespace: namespace, name: name)
        object.labels = [WellKnown.clusterName: cluster]
        object.spec = spec
        return Unstructured(try await (client ?? controllers).create(object, by: "test"))
    }

    /// Returns why the server refuses an edit; `nil` if it would accept it.
    private func refusal(of edit: Edit, by client: KubeClient, as manager: String = "test") async throws -> String? {
        var options = WriteOptions(fieldManager: manager)
        options.isDryRun = true
        do {
            _ = try await client.patch(
                edit.object.key, .merge, ["spec": edit.spec], subresource: edit.subresource, options)
            return nil
        } catch let error as StatusError where error.reason == .invalid {
            return error.message
        }
    }

    private func edits() async throws -> [Edit] {
        let machineSpec: JSONValue = [
            "clusterName": "edge", "version": "v1.34.0", "bootstrap": ["dataSecretName": "none"],
            "infrastructureRef": ["apiGroup": "infrastructure.cluster.x-k8s.io", "kind": "HostMachine", "name": "b"],
        ]
        let poolSpec: JSONValue = [
            "clusterName": "edge", "replicas": 1, "selector": ["matchLabels": ["a": "b"]],
            "template": ["spec": machineSpec],
        ]
        let controlPlane = try await create(
            EdgeControlPlane.self, "edge-control-plane", ["replicas": 1, "version": "v1.34.0"])
        let free = try await create(MachineDeployment.self, "edge-free", poolSpec)
        let fixed = try await create(MachineDeployment.self, "edge-fixed", poolSpec)
        let set = try await create(MachineSet.self, "edge-free", poolSpec)
        let machine = try await create(Machine.self, "edge-b", machineSpec)
        let cluster = try await create(Cluster.self, "edge", [:])
        return [
            Edit(object: controlPlane, spec: ["version": "v1.35.0"], refused: "spec.version"),
            Edit(object: controlPlane, spec: ["replicas": 3], subresource: .scale),
            Edit(object: free, spec: ["template": ["spec": ["version": "v1.35.0"]]], refused: "spec.template"),
            Edit(object: free, spec: ["replicas": 0, "paused": true]),
            Edit(object: free, spec: ["replicas": 0], subresource: .scale),
            Edit(object: fixed, spec: ["replicas": 0], refused: "spec.replicas"),
            Edit(object: fixed, spec: ["replicas": 0], subresource: .scale, refused: "spec.replicas"),
            Edit(object: set, spec: ["replicas": 0], subresource: .scale, refused: "spec.replicas"),
            Edit(object: machine, spec: ["version": .null], refused: "spec.version"),
            Edit(object: machine, spec: ["minReadySeconds": 5], refused: "spec.minReadySeconds"),
            Edit(object: machine, spec: ["deletion": ["nodeDrainTimeoutSeconds": 60]]),
            Edit(object: cluster, spec: ["paused": true]),
        ]
    }

    @Test("Users' edits have an effect or are refused, at a site as at the hub, and the controllers' are accepted")
    func refusesEditsWithoutEffect() async throws {
        let edits = try await edits()
        for object in rules.admissionPolicy(exempting: "admin") { _ = try await controllers.apply(object, by: "test") }
        try await until { try await refusal(of: edits[0], by: user) != nil }
        for edit in edits {
            let edited = Unstructured(json: MergePatch.apply(["spec": edit.spec], to: edit.object.json))
            let atHub = rules.problem(of: edited, over: edit.object)
            #expect(atHub?.field == edit.refused, "\(edit.object.key): \(edit.spec)")
            let atSite = try await refusal(of: edit, by: user)
            let isSame = atHub.map { atSite?.hasSuffix("\($0.field): \($0.detail)") == true } ?? (atSite == nil)
            #expect(isSame, "\(edit.object.key): \(edit.spec): \(atSite ?? "accepted")")
            #expect(try await refusal(of: edit, by: controllers) == nil)
        }
        let byKubectl = try await refusal(of: edits[0], by: controllers, as: "kubectl-edit")
        #expect(byKubectl?.contains("the EdgeCluster \(namespace)/edge at the hub") == true)

        await #expect(throws: StatusError.self) { try await create(HostConfig.self, "own", [:], by: user) }
        let foreign = try await create(HostConfig.self, "foreign", [:], of: "other", by: user)
        #expect(try await refusal(of: Edit(object: foreign, spec: ["revision": "r2"]), by: user) == nil)
    }
}
