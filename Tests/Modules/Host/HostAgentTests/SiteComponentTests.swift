import CorbelAPI
import Distributions
import Effects
import HostBackups
import HubSync
import KubeClient
import PKI
import TestSupport
import Testing

@testable import HostStorage
@testable import HubConnection
@testable import SiteServices

@Suite("One pass of each component of a site")
struct SiteComponentTests {
    private static let hubURL = "https://hub.example:7443"
    private static let siteURL = "https://127.0.0.1:6444"

    @Test("The site gets an EtcdSnapshot for the hub's request")
    func createsRequestedSnapshot() async throws {
        var machine = HostMachine(namespace: "default", name: "m")
        machine.spec = ["clusterName": "edge", "hostName": .string(TestHost.name), "role": "control-plane"]
        machine.json["status"] = ["running": ["kubernetesVersion": "1.34.0"]]
        let cluster = Self.cluster { $0.snapshotRequests.requested = ["manual"] }
        let host = try Self.host(site: [cluster, Unstructured(machine)])
        let site = Self.site(of: host)
        let link = MachineLink(
            hostName: TestHost.name, address: TestHost.address, namespace: "default", owners: { [("site", site)] },
            time: CancellingClock(), logger: host.logger)
        await #expect(throws: CancellationError.self) { try await link.watch { _ in } }
        let record = StateStore(directory: host.configuration.dataDirectory, files: host.files)
        var controller = SnapshotController(
            configuration: host.configuration, effects: host.effects, record: record, access: host.site, link: link,
            layerContent: { _ in [] }, logger: host.logger)
        try await controller.reconcile()
        let created = try Self.written(EtcdSnapshot.self, to: Self.siteURL, by: host)
        #expect(created.contains { $0.name == "manual" && $0.clusterName == "edge" })
    }

    @Test("The hub learns that the site denies a malformed request for a user certificate")
    func deniesCertificateRequest() async throws {
        var request = CertificateSigningRequest(generateName: "kubeconfig-", atSiteOf: EdgeCluster(Self.cluster()))
        request.name = "kubeconfig-1"
        request.request = Array("malformed".utf8)
        let host = try Self.host(site: [Self.cluster()], hub: [Unstructured(request)])
        let hub = host.hub
        _ = try await hub.register()
        let controller = AccessIssuerController(
            namespace: "default", site: Self.site(of: host), hub: hub, time: SkippingClock(), logger: host.logger)
        try await controller.reconcile()
        let denied = try Self.written(CertificateSigningRequest.self, to: Self.hubURL, by: host)
        #expect(denied.first?.condition(.failed)?.message.hasPrefix("spec.request") == true)
    }

    @Test("The edit policy exempts the administrator, and is applied once")
    func publishesEditPolicy() async throws {
        let kubeconfig = Kubeconfig(
            name: "default", server: Self.siteURL, caBundle: [1], userName: "admin",
            certificate: try Self.ca("site-admin").certificate.bytes, privateKey: [3])
        let files = [TestHost.adminKubeconfigPath: kubeconfig.json.encodedText]
        let host = try Self.host(site: [Self.cluster()], files: files)
        var publisher = EditPolicyPublisher(namespace: "default", site: Self.site(of: host), access: host.site)
        for _ in 1...2 { try await publisher.reconcile() }
        let applied = try Self.bodies(sentTo: Self.siteURL, by: host)
        #expect(applied.map(\.name) == ["corbel.default.edge", "corbel.default.edge"])
        #expect(applied.first?.json.encodedText.contains("site-admin") == true)
    }

    @Test("The hub learns of the site's instances")
    func reportsInstances() async throws {
        let instances = [InstanceRecord(json: ["host": "w0", "name": "vm-w0"])]
        let host = try Self.host(site: [Self.cluster { $0.instances = instances }], hub: [Self.cluster()])
        let access = host.site
        _ = try await access.hub.register()
        try await InstanceReporter(namespace: "default", access: access).reconcile()
        let reported = try Self.written(EdgeCluster.self, to: Self.hubURL, by: host)
        #expect(reported.first?.instances == instances)
    }

    @Test("The link brings the hub's spec to the site")
    func copiesSpecToSite() async throws {
        let host = try Self.host(site: [Self.cluster()], hub: [Self.cluster { $0.isPaused = true }])
        let hub = host.hub
        _ = try await hub.register()
        let link = SiteLink(namespace: "default", site: Self.site(of: host), time: host.time)
        var controller = LinkController(link: link, hub: hub, time: SkippingClock())
        try await controller.reconcile()
        let copies = try Self.written(EdgeCluster.self, to: Self.siteURL, by: host)
        #expect(copies.contains { $0.isPaused })
    }

    @Test("The migration is due unless the cluster is paused", arguments: [false, true])
    func triggersMigration(isPaused: Bool) async throws {
        var cluster = Cluster(namespace: "default", name: "edge")
        cluster.isPaused = isPaused
        let host = try Self.host(site: [Self.cluster { $0.outdatedAgents = [] }, Unstructured(cluster)])
        let migrator = NamespaceMigrator(project: "default", site: Self.site(of: host))
        let trigger = MigrationTrigger(migrator: migrator, time: host.time, failure: nil, due: Signal())
        try await trigger.reconcile()
        #expect(trigger.due.isSent != isPaused)
    }

    @Test("After a migration, the reserved namespace is protected, and only Corbel's originals are deleted")
    func completesMigration() async throws {
        let original = Self.cluster { $0.outdatedAgents = [] }
        let foreign = Unstructured(ConfigMap(namespace: "default", name: "application"))
        let host = try Self.host(site: [original, ReservedNamespace.stored(original), foreign])
        let migrator = NamespaceMigrator(project: "default", site: Self.site(of: host))
        var controller = ReservedNamespaceController(migrator: migrator, mayHaveCopies: false)
        try await controller.reconcile()
        let applied = try Self.bodies(sentTo: Self.siteURL, by: host)
        #expect(applied == ReservedNamespace.policy)
        let deleted = host.httpClient.calls.filter { $0.method == "DELETE" }.map(\.url)
        #expect(deleted == [Self.siteURL + Self.collection(of: original) + "/edge"])
    }

    @Test("The first step of a CA rotation publishes new keys, of which workers get only the certificates")
    func publishesRotationKeys() async throws {
        var revision = ClusterRevision(namespace: "default", name: "edge-2")
        revision.settings.caRotation = CARotation(generation: 1, step: .trust)
        let cluster = Self.cluster { $0.openUpdates = ["edge-2"] }
        let host = try Self.host(site: [cluster, Unstructured(revision)], files: Self.keyFiles())
        var publisher = RotationPublisher(
            namespace: "default", effects: host.effects, site: Self.site(of: host), logger: host.logger)
        try await publisher.reconcile()
        let secrets = try Self.written(Secret.self, to: Self.siteURL, by: host)
        #expect(secrets.map(\.name) == [ObjectName.rotationSecret("edge")])
        let keys = try #require(secrets.first?.document("control-plane"))
        let successor = try CertificateInfo(pem: PEM(text: keys["new", "ca.crt"]?.stringValue ?? ""))
        #expect(successor.subject.commonName == "kubernetes-rotation-1")
        #expect(secrets.first?.document("worker") == RotationKeys(json: keys)?.ofWorker.json)
    }

    /// Ends a loop at its first sleep.
    private struct CancellingClock: TimeSource {
        var now: Timestamp { ManualClock.start }
        var uptime: Duration { .zero }

        func sleep(for duration: Duration) async throws { throw CancellationError() }
    }

    /// Returns a cluster that its site owns.
    private static func cluster(_ configure: (inout EdgeCluster) -> Void = { _ in }) -> Unstructured {
        var cluster = LinkedSite.cluster("edge", in: "default")
        cluster.resourceVersion = "1"
        cluster.owner = .site
        configure(&cluster)
        return Unstructured(cluster)
    }

    private static func ca(_ name: String) throws -> CertificateAuthority {
        try CertificateAuthority.selfSigned(commonName: name, now: ManualClock.start, random: CountedRandom())
    }

    /// Returns the files with the CAs and keys of a control-plane host.
    private static func keyFiles() throws -> [String: String] {
        let issuer = try ca("kubernetes")
        let signer = PrivateKey()
        let directory = "/etc/kubernetes/pki"
        var files: [String: String] = [:]
        for name in RotationKeys.cas {
            files["\(directory)/\(name).crt"] = issuer.certificate.text
            files["\(directory)/\(name).key"] = try issuer.privateKey.text
        }
        files["\(directory)/sa.key"] = try signer.pem.text
        files["\(directory)/sa.pub"] = try signer.publicKey.text
        files["\(directory)/\(Hardening.encryptionFile)"] =
            #"{"resources": [{"providers": [{"aescbc": {"keys": [{"name": "corbel-1", "secret": "a2V5"}]}}]}]}"#
        return files
    }

    /// Returns a control-plane host whose servers have these objects. They ignore selectors, and accept each write
    /// without storing it.
    private static func host(
        site: [Unstructured], hub: [Unstructured] = [], files: [String: String] = [:]
    ) throws -> TestHost {
        var all = TestHost.registeredFiles
        all[TestHost.adminKubeconfigPath] = TestHost.kubeconfig
        all.merge(files) { $1 }
        return try TestHost(files: all) { request in
            guard request.method == "GET" else { return HTTPResponse(status: 200, body: request.body) }
            let url = String(request.url.prefix { $0 != "?" })
            return Self.response(to: url, from: url.hasPrefix(Self.hubURL) ? hub : site)
        }
    }

    private static func response(to url: String, from objects: [Unstructured]) -> HTTPResponse {
        if let object = objects.first(where: { url.hasSuffix("\(collection(of: $0))/\($0.name)") }) {
            return HTTPResponse(object.json)
        }
        if ResourceRegistry.site.definitions.contains(where: { url.hasSuffix("/\($0.plural)") }) {
            let items = objects.filter { url.hasSuffix(collection(of: $0)) }.map(\.json)
            return HTTPResponse(["metadata": ["resourceVersion": "1"], "items": .array(items)])
        }
        if url.hasSuffix("/admissionregistration.k8s.io/v1") {
            let resources: JSONValue = [
                ["name": "validatingadmissionpolicies", "kind": "ValidatingAdmissionPolicy"],
                ["name": "validatingadmissionpolicybindings", "kind": "ValidatingAdmissionPolicyBinding"],
            ]
            return HTTPResponse(["resources": resources])
        }
        return HTTPResponse(StatusError(.notFound, url).json, status: 404)
    }

    private static func collection(of object: Unstructured) -> String {
        guard let kind = ResourceRegistry.site[object.groupKind] else { return "/unknown" }
        let scope = kind.isNamespaced ? "/namespaces/\(object.namespace)" : ""
        return "/\(kind.groupVersion.path)\(scope)/\(kind.plural)"
    }

    private static func site(of host: TestHost) -> KubeClient {
        KubeClient(server: siteURL, httpClient: host.httpClient, registry: .site, discoversKinds: true)
    }

    private static func bodies(sentTo server: String, by host: TestHost) throws -> [Unstructured] {
        let writes = host.httpClient.calls.filter { $0.method != "GET" && $0.method != "DELETE" }
        return try writes.filter { $0.url.hasPrefix(server) }
            .map { try Unstructured(json: JSONValue(parsing: $0.body)) }
    }

    private static func written<Kind: TypedResource>(
        _: Kind.Type, to server: String, by host: TestHost
    ) throws -> [Kind] {
        try bodies(sentTo: server, by: host).filter { $0.hasKind(Kind.groupKind) }.map { Kind(json: $0.json) }
    }
}
