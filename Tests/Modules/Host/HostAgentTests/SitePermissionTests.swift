import APIMachinery
import CorbelAPI
import KubeClient
import ResourceClient
import Revisions
import TestKubernetes
import TestSupport
import Testing

@testable import ClusterControllers
@testable import SiteServices

@Suite("Permissions at a site, as kube-apiserver enforces them", .timeLimit(.minutes(3)))
struct SitePermissionTests {
    private let controlPlane: TestControlPlane
    private let namespace: String

    init() async throws {
        controlPlane = try await TestControlPlane.site
        namespace = try await controlPlane.createNamespace()
    }

    /// The server authorizes a request before it looks for the object.
    private func isAllowed(_ request: () async throws -> some Sendable) async throws -> Bool {
        do {
            _ = try await request()
            return true
        } catch let error as StatusError where [.forbidden, .notFound].contains(error.reason) {
            return error.reason == .notFound
        }
    }

    @Test("Viewers write nothing and read no Secrets, and read workloads until a layer exposes sensitive values")
    func viewersAreReadOnly() async throws {
        try await SiteRolesController(site: try controlPlane.client()).reconcile()
        let viewer = try controlPlane.client(as: "vera", groups: ["corbel:viewers"])
        for kind in [Node.groupKind, Pod.groupKind, EdgeCluster.groupKind, Machine.groupKind, HostMachine.groupKind] {
            // Roles are aggregated, and take effect, shortly after they are written.
            try await until { try await isAllowed { try await viewer.list(kind, ListOptions()) } }
        }
        #expect(try await !isAllowed { try await viewer.list(Secret.self, namespace: namespace) })
        #expect(try await !isAllowed { try await viewer.delete(EdgeCluster.key(namespace: namespace, name: "edge")) })
        let other = try controlPlane.client(as: "eve", groups: ["corbel:hosts"])
        #expect(try await !isAllowed { try await other.list(Node.self) })

        let admin = try controlPlane.client()
        var revision = ClusterRevision(namespace: namespace, name: "r1")
        revision.spec = [
            "clusterName": "edge", "epoch": 1, "sequence": 1, "distribution": "kubeadm", "kubernetesVersion": "1.34.0",
            "os": ["pack": "os", "version": "1.0.0", "image": "os:1"],
        ]
        revision.layers = [("a", "value-1"), ("b", RevisionLayer.exposureKey)].map { name, key in
            var layer = RevisionLayer(profile: "apps", name: name, type: .addon)
            layer.content = BlobReference(digest: "sha256:" + String(repeating: name, count: 64), size: 1)
            layer.secretKeys = [key]
            return layer
        }
        _ = try await admin.create(revision, by: "test")
        for (layer, subjects) in zip(revision.layers, [1, 0]) {
            try await SiteRoles.restrictViewers(before: try #require(layer.content), in: namespace, at: admin)
            // As the next leader does.
            try await SiteRoles.write(to: admin)
            let binding = try await admin.find(ClusterRoleBinding.self, name: "corbel:viewers:view")
            #expect(binding?.subjects.count == subjects)
        }
        try await until { try await !isAllowed { try await viewer.list(Pod.groupKind, ListOptions()) } }
        #expect(try await isAllowed { try await viewer.list(EdgeCluster.groupKind, ListOptions()) })
    }

    @Test("A host writes only the status of its own machine, and reads only its own Secret")
    func hostsAccessOnlyOwnObjects() async throws {
        var machine = Machine(namespace: namespace, name: "own")
        machine.uid = "machine-uid"
        machine.clusterName = "edge"
        machine.annotations[Annotation.host] = "edge-1"
        let (access, admin) = (HostAccess(machine, project: machine.namespace), try controlPlane.client())
        _ = try await admin.create(access.role, by: "test")
        _ = try await admin.create(access.binding, by: "test")
        let host = try controlPlane.client(as: EdgeHost.userName(namespace: namespace, name: "edge-1"))
        try await until { try await isAllowed { try await host.list(HostMachine.self, namespace: namespace) } }
        for name in ["own", "other"] {
            let secret = Secret.key(namespace: namespace, name: ObjectName.bootstrapSecret(name))
            let readsSecret = try await isAllowed { try await host.get(secret) }
            let key = HostMachine.key(namespace: namespace, name: name)
            let options = WriteOptions(fieldManager: "test")
            let writesStatus = try await isAllowed {
                try await host.patch(key, .merge, [:], subresource: .status, options)
            }
            let writesSpec = try await isAllowed { try await host.patch(key, .merge, [:], subresource: nil, options) }
            #expect([readsSecret, writesStatus, writesSpec] == [name == "own", name == "own", false])
        }
    }

    @Test("Only the kubelets of members write, and a revoked host's Node is deleted")
    func refusesKubeletsOfOthers() async throws {
        var cluster = EdgeCluster(namespace: namespace, name: "edge")
        (cluster.owner, cluster.members, cluster.revokedHosts) = (.site, ["kept", "stolen"], ["stolen"])
        let admin = KubeClient(
            server: controlPlane.kubeconfig.server, httpClient: try controlPlane.httpClient, registry: .site,
            discoversKinds: true)
        func registers(_ host: String) async throws -> Bool {
            let kubelet = try controlPlane.client(as: "system:node:\(host)", groups: ["system:nodes"])
            var options = WriteOptions(fieldManager: "test")
            options.isDryRun = true
            return try await isAllowed { try await kubelet.create(Unstructured(Node(name: host)), options) }
        }
        #expect(try await registers("stolen"))
        let node = try await admin.create(Node(name: "stolen"), by: "test")
        let access = NodeAccess(namespace: namespace, site: admin, time: ManualClock(), logger: RecordedLog().logger)
        try await access.enforce(try #require(NodeAccess.Rules(of: cluster)))
        #expect(try await admin.find(node.key) == nil)
        try await until { try await !registers("stolen") }
        #expect(try await !registers("deleted"))
        #expect(try await registers("kept"))

        let nodes = try await [
            admin.create(Node(name: "kept"), by: "test"), admin.create(Node(name: "deleted"), by: "test"),
        ]
        cluster.json[path: EdgeCluster.fields.restoredFrom.path] = ["snapshot": "edge.old"]
        try await access.enforce(try #require(NodeAccess.Rules(of: cluster)))
        #expect(try await [admin.exists(nodes[0].key), admin.exists(nodes[1].key)] == [true, false])
    }
}
