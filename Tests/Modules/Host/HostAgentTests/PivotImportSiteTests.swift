import APIMachinery
import CorbelAPI
import Effects
import HubConnection
import HubSync
import KubeClient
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
        let site = try await TestControlPlane.site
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

    @Test("The server stores every object unchanged, so the host reports the digest that the hub has sealed")
    func reportsSealedDigest() async throws {
        let (cluster, bundle) = Self.sealed()
        #expect(bundle.moved.contains { $0.groupKind == HostMachine.groupKind })
        let host = try await host(of: cluster, sealing: bundle)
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
    }
}
