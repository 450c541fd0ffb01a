import APIServer
import ClusterControllers
import ContentStore
import ControlLoop
import CorbelAPI
import EdgeClusterController
import Effects
import HostRegistration
import Logging
import OCI
import Registry
import ResourceClient
import ResourceStore
import Snapshots
import TestSupport
import Testing

@testable import Hub
@testable import HubRegistry

@Suite("Etcd snapshots at the hub")
struct EtcdSnapshotTests {
    private static let archive = [UInt8](repeating: 7, count: (1 << 20) + 5)

    private let client: any ResourceClient
    private let editor: any ResourceClient
    private let files = MemoryFiles()
    private let registry = Registry(directory: "/r", files: MemoryFiles(), time: ManualClock(), random: CountedRandom())

    /// Creates the cluster `shop`, with the control-plane host `till` and the worker `scale`.
    init() async throws {
        let store = MemoryStore()
        let reader = APIServer.inMemory(store: store).client(as: HubServer.systemUser)
        client = APIServer.inMemory(plugins: [SnapshotAdmission(client: reader)], store: store)
            .client(as: HubServer.systemUser)
        editor = APIServer.inMemory(plugins: [LastCopyAdmission(client: reader)], store: store)
            .client(as: UserInfo(name: "ada", groups: ["system:masters"]))
        _ = try await client.create(Namespace(name: "default"), by: "test")
        _ = try await client.create(EdgeCluster.sample(hosts: ["till"]), by: "test")
        for name in ["till", "scale"] {
            var host = EdgeHost(namespace: "default", name: name)
            (host.isApproved, host.consumerCluster) = (true, "shop")
            _ = try await client.create(host, by: "test")
        }
        try await files.writeDurably("/archive", Self.archive, mode: 0o600)
    }

    private func user(_ host: String) async throws -> UserInfo {
        let uid = try await client.get(EdgeHost.key(namespace: "default", name: host)).uid
        return HostIdentity(namespace: "default", name: host).user(uid: uid)
    }

    /// Returns the client of a host, whose link fails for requests to a URL that ends with `lost`.
    private func hub(for host: String = "till", lost: String = "none") async throws -> HubSnapshots {
        let time = ManualClock()
        let handler = SnapshotHandler(
            client: client, registry: registry, budget: HostWriteBudget(time: time), time: time)
        let user = try await user(host)
        let http = ScriptedHTTPClient { request in
            let parts = request.url.split(separator: "?offset=").map { String($0) }
            let query = parts.dropFirst().map { (name: "offset", value: $0) }
            let call = APIRequest(method: request.method, path: parts[0], query: query, body: request.body, user: user)
            guard !request.url.hasSuffix(lost), case .document(let document) = await handler.handle(call) else {
                throw StatusError(.timeout, "the link is down")
            }
            return HTTPResponse(status: document.status, body: document.body)
        }
        return HubSnapshots(url: "", http: http)
    }

    private func taken(_ name: String = "shop.one", _ change: (inout EtcdSnapshot) -> Void = { _ in }) -> EtcdSnapshot {
        var snapshot = EtcdSnapshot(namespace: "default", name: name)
        snapshot.phase = .taken
        snapshot.digest = Digest(of: Self.archive).description
        snapshot.bytes = Int64(Self.archive.count)
        change(&snapshot)
        return snapshot
    }

    private func stored(_ name: String = "shop.one") async throws -> EtcdSnapshot? {
        try await client.find(EtcdSnapshot.self, namespace: "default", name: name)
    }

    @Test("An upload resumes, its archive is kept, and only the host that restores it may pull it")
    func uploads() async throws {
        await #expect(throws: StatusError.self) {
            try await hub(lost: "=1048576").upload(taken(), from: "/archive", files: files)
        }
        #expect(try await stored()?.phase == .taken)
        try await hub(lost: "=0").upload(taken(), from: "/archive", files: files)
        let snapshot = try #require(try await stored())
        #expect(snapshot.isRestorable && snapshot.clusterName == "shop")
        let collector = BlobCollector(registry: registry, client: client)
        #expect(try await collector.collect(in: nil, gracePeriod: .zero, isDryRun: false).isEmpty)
        let source = SnapshotSource(hub: registry) { _ in throw StatusError(.notFound, "there is no bucket") }
        try await source.download(snapshot, to: "/copy", files: files)

        let content = HostContent(registry: registry, client: client)
        let pull = RegistryAccess.pullBlob(Digest(of: Self.archive), .snapshot("shop.one", of: "default"))
        #expect(try await !content.allows(pull, user("till")))
        var host = EdgeHost(try await client.get(EdgeHost.key(namespace: "default", name: "till")))
        host.restoreRequest = RestoreRequest { $0.snapshotName = "shop.one" }
        _ = try await client.updateStatus(host, by: "test")
        #expect(try await content.allows(pull, user("till")))
    }

    @Test("A host cannot report for others, replace a snapshot, name a bucket, or call a blob stored")
    func distrustsHosts() async throws {
        try await registry.writeBlob(Self.archive, as: .bytes, in: .content(of: "default"))
        try await hub().report(taken { $0.phase = .stored })
        #expect(try await stored()?.phase == .taken)
        let refused: [(String, EtcdSnapshot, StatusError.Reason)] = [
            ("scale", taken("shop.two"), .forbidden), ("till", taken("shop-2.one"), .forbidden),
            ("till", taken { $0.digest = Digest(of: []).description }, .alreadyExists),
            ("till", taken("shop.two") { $0.bytes = 10 << 30 }, .requestEntityTooLarge),
            ("till", taken("shop.two") { $0.bucket = SnapshotBucket { $0.url = "https://evil/b" } }, .conflict),
        ]
        for (host, snapshot, reason) in refused {
            let error = await #expect(throws: StatusError.self) { try await hub(for: host).report(snapshot) }
            #expect(error?.reason == reason, "\(host) \(snapshot.json)")
        }
        try await hub().confirmDeletion(of: "shop.one")
        #expect(try await stored()?.isDeleting == false)
    }

    /// Runs the reconciler until it is done, and returns what it asks of the site.
    @discardableResult
    private func reconcile() async throws -> SnapshotRequests? {
        let reconciler = SnapshotReconciler(generateKey: { ("private", "public") }, sealOrigin: { _, _, _ in nil })
        let (key, options) = (EdgeCluster.key(namespace: "default", name: "shop"), WriteOptions(fieldManager: "test"))
        for _ in 0..<3 {
            var objects: [Unstructured] = []
            for kind in [EdgeCluster.groupKind, EtcdSnapshot.groupKind, Secret.groupKind] {
                objects += try await client.list(kind, ListOptions()).items
            }
            for mutation in reconciler.reconcile(key, in: Snapshot(objects), now: ManualClock.start).mutations {
                switch mutation {
                case .create(let object): _ = try await client.create(object, options)
                case .update(let object): _ = try await client.update(object, subresource: nil, options)
                case .updateStatus(let object): _ = try await client.update(object, subresource: .status, options)
                default: Issue.record("unexpected: \(mutation)")
                }
            }
        }
        return try await client.find(key).map { EdgeCluster($0).snapshotRequests }
    }

    @Test("A request and a deletion reach the site; a snapshot outlives its cluster")
    func tellsSite() async throws {
        var request = EtcdSnapshot(namespace: "default", name: "one")
        request.clusterName = "shop"
        await #expect(throws: StatusError.self) { try await client.create(request, by: "test") }
        request.name = "shop.one"
        _ = try await client.create(request, by: "test")
        #expect(try await reconcile()?.json == ["recipient": "public", "requested": ["shop.one"]])
        for name in ["shop.one", "shop.two"] { try await hub().upload(taken(name), from: "/archive", files: files) }
        try await client.delete(request.key)
        #expect(try await reconcile()?.json == ["recipient": "public", "deleted": ["shop.one"]])
        try await hub().confirmDeletion(of: "shop.one")
        #expect(try await stored() == nil)

        try await client.delete(EdgeCluster.key(namespace: "default", name: "shop"))
        try await reconcile()
        try await client.delete(try #require(try await stored("shop.two")).key)
        try await reconcile()
        #expect(try await stored("shop.two") == nil)
    }

    private func confirm(_ key: ObjectKey, naming name: String) async throws {
        _ = try await editor.amend(key, by: "test") { _ in
            ["metadata": ["annotations": [Annotation.confirmDataLoss: .string(name)]]]
        }
    }

    @Test("A lower keep is refused until the newest snapshot that it deletes is named")
    func guardsRetention() async throws {
        for name in ["shop.1", "shop.2", "shop.3"] {
            try await hub().upload(taken(name) { $0.trigger = .schedule }, from: "/archive", files: files)
        }
        let key = EdgeCluster.key(namespace: "default", name: "shop")
        func keep(_ count: Int) async throws {
            _ = try await editor.amend(key, by: "test") { _ in EdgeCluster.mergePatch { $0.backup.keep = count } }
        }
        try await keep(3)
        try await confirm(key, naming: "shop.1")
        let error = await #expect(throws: StatusError.self) { try await keep(1) }
        #expect(error?.message.contains("shop.2, shop.1") == true)
        try await confirm(key, naming: "shop.2")
        try await keep(1)
    }

    @Test("A cluster with a bucket gets a password for its volumes, which goes to its site and is not lost by mistake")
    func createsVolumeKey() async throws {
        let key = Secret.key(namespace: "default", name: "shop.volume-key")
        try await reconcile()
        #expect(try await !client.exists(key))
        let bucket: JSONValue = ["url": "https://s3.example.com/b", "credentialsFrom": ["name": "bucket"]]
        let cluster = try await client.amend(EdgeCluster.key(namespace: "default", name: "shop"), by: "test") { _ in
            ["spec": ["backup": ["s3": bucket]]]
        }
        try await reconcile()
        #expect(Secret(try await client.get(key)).encodedData["password"] != nil)
        #expect(EdgeCluster(cluster).copiedSecretNames.contains(key.name))
        await #expect(throws: StatusError.self) { try await editor.delete(key) }
    }

    @Test("A key in use is neither changed nor deleted unconfirmed, and a snapshot reports what it has lost")
    func guardsKeyAndReportsLosses() async throws {
        let recipient = "age1" + String(repeating: "q", count: 58)
        var secret = Secret(snapshotKeyOf: .sample(hosts: ["till"]), identity: "private", recipient: recipient)
        secret.json["immutable"] = nil
        let key = try await client.create(secret, by: "test").key
        try await hub().upload(taken { $0.recipient = recipient }, from: "/archive", files: files)
        let refusal = await #expect(throws: StatusError.self) { try await editor.delete(key) }
        #expect(refusal?.message.contains("shop.one") == true)
        await #expect(throws: StatusError.self) {
            try await editor.amend(key, by: "test") { _ in ["stringData": ["identity": "other"]] }
        }
        await #expect(throws: StatusError.self) {
            let project = Unstructured(Namespace(name: "default"))
            try await LastCopyAdmission(client: client).admitDeletion(of: project, by: HubServer.systemUser)
        }
        try await reconcile()
        #expect(try await stored()?.isKeyMissing == false)
        try await confirm(key, naming: key.name)
        try await editor.delete(key)
        try await reconcile()
        #expect(try await stored()?.isKeyMissing == true)

        let checker = ArchiveChecker(
            registry: registry, client: client, time: ManualClock(), logger: Logger(label: "test"))
        try await registry.removeBlob(Digest(of: Self.archive), in: .content(of: "default"))
        try await checker.checkAll()
        #expect(try await stored()?.phase == .lost)
        try await registry.writeBlob(Self.archive, as: .bytes, in: .content(of: "default"))
        try await checker.checkAll()
        #expect(try await stored()?.phase == .stored)
    }

    @Test("Revoking a provider's machine, which deletes its disks, takes a confirmation")
    func confirmsRevocationOfMachine() async throws {
        let pool: JSONValue = [
            "name": "a", "role": "worker", "hosts": ["scale"], "machineTemplate": ["image": "a", "network": "a"],
        ]
        _ = try await client.amend(EdgeCluster.key(namespace: "default", name: "shop"), by: "test") { _ in
            ["spec": ["pools": [pool]]]
        }
        let key = EdgeHost.key(namespace: "default", name: "scale")
        func revoke() async throws { _ = try await editor.amend(key, by: "test") { _ in ["spec": ["revoked": true]] } }
        await #expect(throws: StatusError.self) { try await revoke() }
        try await confirm(key, naming: key.name)
        try await revoke()
    }
}
