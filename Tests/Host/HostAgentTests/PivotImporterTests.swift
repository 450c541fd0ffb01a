import CorbelAPI
import Effects
import KubeClient
import PKI
import Revisions
import TestSupport
import Synchronization
import Testing

@testable import HostAgent

@Suite("Pivot importer", .timeLimit(.minutes(1)))
struct PivotImporterTests {
    private static let site = "https://site.example:6443"
    private static let kubeconfig = Kubeconfig(
        name: "edge", server: site, authority: Array("authority".utf8), userName: "admin",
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
    private static func hubAnswer(
        to call: HTTPRequest, sealing others: [JSONValue] = [], version: Int = 1
    ) -> JSONValue {
        var sealed = cluster(["novelty": "on"])
        let copy = sealed.json
        sealed.resourceVersion = String(version)
        sealed.json["status", "pivot"] = ["step": "Sealed", "epoch": 2, "digest": .string("sha256:\(version)")]
        if call.url.contains("/pivot/") {
            return ["cluster": sealed.json, "bundle": ["epoch": 2, "moved": [], "copied": .array([copy] + others)]]
        }
        if call.url.contains("/edgeclusters/") { return sealed.json }
        var host = EdgeHost(namespace: "default", name: "host-1")
        host.resourceVersion = "1"
        host.consumerCluster = "edge"
        return host.json
    }

    private static func siteAnswer(to call: HTTPRequest) -> JSONValue {
        let held = cluster([:]).json
        if call.method == "PUT" { return held }
        if call.url.contains("/customresourcedefinitions/") {
            // A newer version has registered all kinds with the server.
            return ["metadata": ["annotations": ["corbel.dev/version": "99.0.0"]]]
        }
        if call.url.hasSuffix("/namespaces") { return ["items": [Namespace(name: "default").json]] }
        return ["items": call.url.hasSuffix("/edgeclusters") ? [held] : []]
    }

    @Test("Writes to a site that drops fields are repeated, with a pause in between")
    func pauses() async throws {
        let host = try TestHost(files: Self.files) { call in
            try Task.checkCancellation()
            return HTTPResponse(call.url.hasPrefix(Self.site) ? Self.siteAnswer(to: call) : Self.hubAnswer(to: call))
        }
        func writes() -> Int { host.httpClient.calls.count { $0.method == "PUT" } }
        try await running(on: host) {
            #expect(writes() == 2)
            await host.time.advance(by: .seconds(2))
            #expect(writes() == 3)
        }
    }

    @Test("A host that is reset during its pivot reports that")
    func reset() async throws {
        let host = try TestHost(files: Self.files) { call in
            try Task.checkCancellation()
            return HTTPResponse(call.url.hasPrefix(Self.site) ? Self.siteAnswer(to: call) : Self.hubAnswer(to: call))
        }
        let machine = Self.machine(of: host)
        try await running(on: host, machine) {
            #expect(await machine.isHeld)
            try await host.files.remove(SiteAccess.administratorPath)
            await host.time.advance(by: .seconds(2))
            #expect(await !machine.isHeld)
        }
    }

    private static func machine(of host: TestHost) -> MachineLink {
        MachineLink(
            hostName: TestHost.name, address: TestHost.address, namespace: "default", planes: { [] }, time: host.time,
            logger: host.logger)
    }

    /// Runs an importer, and `body` after its first attempt.
    private func running(
        on host: TestHost, _ machine: MachineLink? = nil, _ body: () async throws -> Void
    ) async throws {
        let hub = host.hub
        let importer = PivotImporter(
            registration: try await hub.register(), configuration: host.configuration, effects: host.effects,
            hub: hub, machine: machine ?? Self.machine(of: host), access: host.site, logger: host.logger)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try? await importer.run() }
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
        let host = try TestHost(files: files) { call in
            try Task.checkCancellation()
            return HTTPResponse(
                call.url.hasPrefix(Self.site)
                    ? Self.siteAnswer(to: call) : Self.hubAnswer(to: call, sealing: [sealed]))
        }
        try await running(on: host) {}
        return host.httpClient.calls.contains { $0.method == "POST" && $0.url.hasPrefix(Self.site) }
    }

    @Test("A pivot brings nothing to the site that is no part of the cluster")
    func foreignObjects() async throws {
        #expect(try await isImported(Secret(namespace: "default", name: "password")))
        #expect(try await !isImported(Secret(namespace: "kube-system", name: "password")))
        #expect(try await !isImported(ClusterRoleBinding(name: "everybody")))
    }

    @Test("A pivot brings a revision to the site only if it is signed with the key that the host knows")
    func forgedRevisions() async throws {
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
    func otherClustersRevision() async throws {
        let signer = Signer()
        var revision = ClusterRevision(namespace: "default", name: "till-1")
        revision.clusterName = "till"
        revision.objectSignature = Base64.encode(try signer.sign(revision.signedBytes(as: revision.key)))
        #expect(try await !isImported(revision, trusting: signer))
    }

    @Test("A refused bundle is fetched again less and less often, and at once if the hub seals another")
    func refusedBundle() async throws {
        let version = Mutex(1)
        let foreign = ClusterRoleBinding(name: "everybody").json
        let host = try TestHost(files: Self.files) { call in
            try Task.checkCancellation()
            return HTTPResponse(
                call.url.hasPrefix(Self.site)
                    ? Self.siteAnswer(to: call)
                    : Self.hubAnswer(to: call, sealing: [foreign], version: version.withLock { $0 }))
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

    @Test("After a pivot, the hub is asked once a minute, and at once when the host joins another cluster")
    func finishedPivot() async throws {
        let host = try TestHost(files: Self.files) { call in
            try Task.checkCancellation()
            var answer = Self.hubAnswer(to: call)
            if call.url.contains("/edgeclusters/") { answer["status", "pivot", "step"] = "Deleted" }
            return HTTPResponse(answer)
        }
        func polls() -> Int { host.httpClient.calls.count { $0.url.contains("/edgeclusters/") } }
        try await running(on: host) {
            for _ in 0..<11 { await host.time.advance(by: .seconds(5)) }
            #expect(polls() == 1)
            await host.time.advance(by: .seconds(5))
            #expect(polls() == 2)
            let kubeconfig = try await host.files.read(SiteAccess.administratorPath, limit: 1 << 20)
            try await host.files.remove(SiteAccess.administratorPath)
            await host.time.advance(by: .seconds(5))
            try await host.files.writeDurably(SiteAccess.administratorPath, kubeconfig, mode: 0o600)
            await host.time.advance(by: .seconds(5))
            #expect(polls() == 3)
        }
    }
}
