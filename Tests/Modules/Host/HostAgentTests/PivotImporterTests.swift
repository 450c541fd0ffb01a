import Components
import CorbelAPI
import Effects
import HubSync
import KubeClient
import PKI
import Revisions
import Synchronization
import TestSupport
import Testing

@testable import HubConnection
@testable import SiteServices

@Suite("Pivot importer", .timeLimit(.minutes(1)))
struct PivotImporterTests {
    private static let site = "https://site.example:6443"
    private static let kubeconfig = Kubeconfig(
        name: "edge", server: site, caBundle: Array("CA".utf8), userName: "admin",
        certificate: Array("certificate".utf8), privateKey: Array("key".utf8))
    private static let files = TestHost.registeredFiles.merging([
        "/etc/kubernetes/admin.conf": kubeconfig.json.encodedText
    ]) { $1 }

    /// The cluster as the hub has sealed it, or as held by a site that drops some of its fields.
    private static func cluster(_ spec: JSONValue) -> EdgeCluster {
        var cluster = EdgeCluster(namespace: "default", name: "edge")
        cluster.resourceVersion = "1"
        cluster.spec = spec
        return cluster
    }

    /// - Parameter version: The version of the EdgeCluster. Each has sealed another bundle.
    private static func hubResponse(
        to request: HTTPRequest, sealing others: [JSONValue] = [], version: Int = 1
    ) -> JSONValue {
        var sealed = cluster(["novelty": "on"])
        let copy = sealed.json
        sealed.resourceVersion = String(version)
        sealed.json["status", "pivot"] = ["step": "Sealed", "epoch": 2, "digest": .string("sha256:\(version)")]
        if request.url.contains("/pivot/") {
            return ["cluster": sealed.json, "bundle": ["epoch": 2, "moved": [], "copied": .array([copy] + others)]]
        }
        if request.url.contains("/edgeclusters/") { return sealed.json }
        var host = EdgeHost(namespace: "default", name: "host-1")
        host.resourceVersion = "1"
        host.consumerCluster = "edge"
        return host.json
    }

    private static func siteResponse(to request: HTTPRequest) -> JSONValue {
        let held = cluster([:]).json
        if request.method == "PUT" { return held }
        if request.url.contains("/customresourcedefinitions/") {
            // A newer version has registered all kinds with the server.
            return ["metadata": ["annotations": ["corbel.dev/version": "99.0.0"]]]
        }
        if request.url.hasSuffix("/namespaces") { return ["items": [Namespace(name: "default").json]] }
        return ["items": request.url.hasSuffix("/edgeclusters") ? [held] : []]
    }

    @Test("Writes to a site that drops fields are repeated, with a pause in between")
    func pausesBetweenIneffectiveWrites() async throws {
        let host = try TestHost(files: Self.files) { request in
            try Task.checkCancellation()
            return HTTPResponse(
                request.url.hasPrefix(Self.site) ? Self.siteResponse(to: request) : Self.hubResponse(to: request))
        }
        func writes() -> Int { host.httpClient.calls.count { $0.method == "PUT" } }
        try await running(on: host) {
            #expect(writes() == 2)
            await host.time.advance(by: .seconds(2))
            #expect(writes() == 3)
        }
    }

    @Test("A host that is reset during its pivot reports that")
    func resumesReportsAfterReset() async throws {
        let host = try TestHost(files: Self.files) { request in
            try Task.checkCancellation()
            return HTTPResponse(
                request.url.hasPrefix(Self.site) ? Self.siteResponse(to: request) : Self.hubResponse(to: request))
        }
        let machine = Self.machine(of: host)
        try await running(on: host, machine) {
            #expect(await machine.isHeld)
            try await host.files.remove(TestHost.adminKubeconfigPath)
            await host.time.advance(by: .seconds(2))
            #expect(await !machine.isHeld)
        }
    }

    private static func machine(of host: TestHost) -> MachineLink {
        MachineLink(
            hostName: TestHost.name, address: TestHost.address, namespace: "default", owners: { [] }, time: host.time,
            logger: host.logger)
    }

    /// Runs an importer, and `body` after its first attempt.
    private func running(
        on host: TestHost, _ machine: MachineLink? = nil, hub: HubLink? = nil, _ body: () async throws -> Void
    ) async throws {
        let hub = hub ?? host.hub
        let importer = PivotImporter(
            registration: try await hub.register(), configuration: host.configuration, hub: hub,
            machine: machine ?? Self.machine(of: host), access: host.site, logger: host.logger)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try? await host.run([importer]) }
            #expect(await host.time.waitForSleepers(1))
            try await body()
            group.cancelAll()
        }
    }

    /// Returns whether a pivot creates an object that is sealed beside the EdgeCluster.
    private func isImported(_ other: some Resource, trusting signer: Signer = Signer()) async throws -> Bool {
        var files = Self.files
        files["/var/lib/corbel/identity/revisions.pem"] = try signer.verifier.pem.text
        let sealed = other.json
        let host = try TestHost(files: files) { request in
            try Task.checkCancellation()
            return HTTPResponse(
                request.url.hasPrefix(Self.site)
                    ? Self.siteResponse(to: request) : Self.hubResponse(to: request, sealing: [sealed]))
        }
        try await running(on: host) {}
        return host.httpClient.calls.contains { $0.method == "POST" && $0.url.hasPrefix(Self.site) }
    }

    @Test("A pivot brings nothing to the site that is not part of the cluster")
    func rejectsForeignObjects() async throws {
        #expect(try await isImported(Secret(namespace: "default", name: "password")))
        #expect(try await !isImported(Secret(namespace: "kube-system", name: "password")))
        #expect(try await !isImported(ClusterRoleBinding(name: "everybody")))
    }

    @Test("A pivot brings a revision to the site only if it is signed with the key that the host knows")
    func rejectsForgedRevisions() async throws {
        let signer = Signer()
        var revision = ClusterRevision(namespace: "default", name: "edge-1")
        revision.clusterName = "edge"
        let content = revision.signedBytes(as: revision.key)
        let renamed = revision.signedBytes(as: ClusterRevision.key(namespace: "default", name: "edge-2"))
        #expect(try await !isImported(revision, trusting: signer))
        for forged in [try Signer().sign(content), try signer.sign(renamed), []] {
            revision.objectSignature = Base64.encode(forged)
            #expect(try await !isImported(revision, trusting: signer))
        }
        revision.objectSignature = Base64.encode(try signer.sign(content))
        #expect(try await isImported(revision, trusting: signer))
    }

    @Test("A pivot brings no revision of another cluster to the site, even if it is signed")
    func rejectsRevisionOfOtherCluster() async throws {
        let signer = Signer()
        var revision = ClusterRevision(namespace: "default", name: "till-1")
        revision.clusterName = "till"
        revision.objectSignature = Base64.encode(try signer.sign(revision.signedBytes(as: revision.key)))
        #expect(try await !isImported(revision, trusting: signer))
    }

    @Test("A rejected bundle is fetched again less and less often, and at once if the hub seals another")
    func backsOffOnRejectedBundle() async throws {
        let version = Mutex(1)
        let foreign = ClusterRoleBinding(name: "everybody").json
        let host = try TestHost(files: Self.files) { request in
            try Task.checkCancellation()
            return HTTPResponse(
                request.url.hasPrefix(Self.site)
                    ? Self.siteResponse(to: request)
                    : Self.hubResponse(to: request, sealing: [foreign], version: version.withLock { $0 }))
        }
        func fetches() -> Int { host.httpClient.calls.count { $0.url.contains("/pivot/") } }
        try await running(on: host) {
            for _ in 0..<10 { await host.time.advance(by: .seconds(2)) }
            #expect(fetches() == 4, "at the 1st, 2nd, 4th and 8th of 11 polls")
            version.withLock { $0 = 2 }
            await host.time.advance(by: .seconds(2))
            #expect(fetches() == 5)
        }
    }

    @Test("After a pivot, the cluster is read only after a resync, or when the host joins another cluster")
    func restsAfterPivot() async throws {
        let host = try TestHost(files: Self.files) { request in
            try Task.checkCancellation()
            var response = Self.hubResponse(to: request)
            if request.url.contains("/edgeclusters/") { response["status", "pivot", "step"] = "Deleted" }
            return HTTPResponse(response)
        }
        func polls() -> Int { host.httpClient.calls.count { $0.url.contains("/edgeclusters/") } }
        let hub = host.hub
        try await running(on: host, hub: hub) {
            for _ in 0..<30 { await host.time.advance(by: .seconds(5)) }
            #expect(polls() == 1)
            hub.session.push([.resync])
            await host.time.advance(by: .seconds(5))
            #expect(polls() == 2)
            let kubeconfig = try await host.files.read(TestHost.adminKubeconfigPath, limit: 1 << 20)
            try await host.files.remove(TestHost.adminKubeconfigPath)
            await host.time.advance(by: .seconds(5))
            hub.session.push([.changed(Self.cluster([:]).key, resourceVersion: "2")])
            try await host.files.writeDurably(TestHost.adminKubeconfigPath, kubeconfig, mode: 0o600)
            await host.time.advance(by: .seconds(5))
            #expect(polls() == 3)
        }
    }
}
