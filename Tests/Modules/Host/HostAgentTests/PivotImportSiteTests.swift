import APIMachinery
import APIServer
import ClusterControllers
import ControlLoop
import CorbelAPI
import Effects
import HubConnection
import HubSync
import KubeClient
import PKI
import ResourceClient
import Synchronization
import TestKubernetes
import TestSupport
import Testing

@testable import Simulator
@testable import SiteServices

@Suite("Import of a pivot into kube-apiserver", .timeLimit(.minutes(3)))
struct PivotImportSiteTests {
    private static let namespace = SimulatedWorld.namespace

    /// Returns a cluster and its bundle as the reconcilers seal them, with the defaults that the hub's server adds.
    private static func sealed() -> (cluster: EdgeCluster, bundle: PivotBundle) {
        func withDefaults(_ object: Unstructured) -> Unstructured {
            ResourceRegistry.hub[object.groupKind]?.applyDefaults(to: object) ?? object
        }
        var world = SimulatedWorld(seed: 1, configuration: .one)
        while PivotStatus(of: world.clusterAtHub(0)) == nil, world.step() {}
        var cluster = world.clusterAtHub(0)
        let plain = PivotBundle(of: cluster, in: world.hub.snapshot)
        let bundle = PivotBundle(moved: plain.moved.map(withDefaults), copied: plain.copied.map(withDefaults))
        cluster.json["status", "pivot", "digest"] = .string(bundle.digest)
        return (cluster, bundle)
    }

    /// Returns a host whose requests reach a real site, and a hub that has sealed `bundle`.
    private func host(of cluster: EdgeCluster, sealing bundle: PivotBundle) async throws -> TestHost {
        let site = try await TestControlPlane.migratingSite
        var files = TestHost.registeredFiles
        files[TestHost.adminKubeconfigPath] = site.kubeconfig.json.encodedText
        files["/var/lib/corbel/identity/registration.json"] =
            #"{"namespace": "\#(Self.namespace)", "name": "host-1", "caBundle": "hosts"}"#
        var edgeHost = EdgeHost(namespace: Self.namespace, name: TestHost.name)
        edgeHost.resourceVersion = "1"
        edgeHost.consumerCluster = cluster.name
        let status = try #require(PivotStatus(of: cluster))
        let sealed: JSONValue = ["cluster": cluster.json, "bundle": bundle.json(status)]
        return try TestHost(files: files) { [edgeHost] request in
            if request.url.hasPrefix(site.kubeconfig.server) {
                return try await site.httpClient.send(request, limit: 1 << 24)
            }
            if request.url.contains("/pivot/") { return HTTPResponse(sealed) }
            return HTTPResponse(request.url.contains("/edgeclusters/") ? cluster.json : edgeHost.json)
        }
    }

    @Test("The server stores every object unchanged, and an interrupted migration loses none")
    func reportsSealedDigest() async throws {
        let (cluster, bundle) = Self.sealed()
        #expect(bundle.moved.contains { $0.groupKind == HostMachine.groupKind })
        let host = try await host(of: cluster, sealing: bundle)
        let site = try await TestControlPlane.migratingSite.client()
        // With such a Secret, as after the restore of a snapshot of 0.1.0, the pivot uses the project's namespace.
        _ = try await site.apply(Unstructured(Namespace(name: Self.namespace)), by: "test")
        var join = Secret(namespace: Self.namespace, name: ObjectName.joinSecret(cluster.name))
        join.labels[WellKnown.clusterName] = cluster.name
        join.encodedData = ["control-plane": "a2V5"]
        _ = try await site.create(join, by: "corbel-agent")
        _ = try await site.create(Secret(namespace: Self.namespace, name: "of-an-application"), by: "test")
        let (hub, log) = (host.hub, RecordedLog())
        let machine = MachineLink(
            hostName: TestHost.name, address: TestHost.address, namespace: Self.namespace, owners: { [] },
            time: host.time, logger: host.logger)
        let importer = PivotImporter(
            registration: try await hub.register(), configuration: host.configuration, hub: hub, machine: machine,
            access: host.site, logger: log.logger)
        try await runTogether([
            { try await host.run([importer], logger: log.logger) },
            { [time = host.time] in await time.waitForSleeper() },
        ])
        let report = try #require(
            host.httpClient.calls.first { $0.method == "POST" && $0.url.contains("/pivot/") }, "\(log.messages)")
        #expect(try JSONValue(parsing: report.body)["importedDigest"]?.stringValue == bundle.digest)
        try await migrate(cluster.name, at: site)
    }

    /// A site has one reserved namespace, so this cannot be a test of its own.
    private func migrate(_ cluster: String, at site: KubeClient) async throws {
        let controlPlane = try await TestControlPlane.migratingSite
        let encryption = SecretEncryption { [ValueCipher(secret: [1])] }
        let decrypting = MappedClient(base: site, mapping: encryption)
        let view = MappedClient(
            base: decrypting, mapping: ProjectMapping(project: Self.namespace, isReserved: site.usesReservedNamespace))
        func digest() async throws -> String {
            let all = try await view.objects(of: PivotBundle.movedKinds, ListOptions(namespace: Self.namespace))
            return PivotBundle(moved: all.filter { $0.name != "of-an-application" }, copied: []).digest
        }
        let before = try await digest()
        var interruptions = 0
        while true {
            let left = Mutex(interruptions * 9)
            let http = ScriptedHTTPClient { request in
                let isDead = left.withLock { count in
                    if request.method != "GET" { count -= 1 }
                    return count < 0
                }
                if isDead { throw StatusError(.serviceUnavailable, "the leader has lost its power") }
                return try await controlPlane.httpClient.send(request, limit: 1 << 24)
            }
            let client = KubeClient(
                server: controlPlane.kubeconfig.server, httpClient: http, registry: .site, discoversKinds: true)
            let migrator = NamespaceMigrator(
                project: Self.namespace, site: MappedClient(base: client, mapping: encryption))
            do {
                try await migrator.migrate(attempt: "\(interruptions)")
                try await migrator.removeOriginals(of: cluster)
                break
            } catch let error as StatusError where error.reason == .serviceUnavailable {
                interruptions += 1
                #expect(try await digest() == before)
            }
        }
        #expect(interruptions > 3)
        #expect(try await digest() == before)
        let left = try await site.objects(of: NamespaceMigration.kinds, ListOptions(namespace: Self.namespace))
        #expect(left.map(\.name) == ["of-an-application"])
        let join = try await site.find(
            Secret.self, namespace: ReservedNamespace.name, name: ObjectName.joinSecret(cluster))
        #expect(join?.encodedData["control-plane"].flatMap(Base64.decode).map(ValueCipher.isEncrypted) == true)
        #expect(try await view.list(EdgeCluster.self, namespace: Self.namespace).map { $0.exposedCAGeneration } == [0])
        try await until { try await controlPlane.client(as: "any-host").usesReservedNamespace() }
    }
}
