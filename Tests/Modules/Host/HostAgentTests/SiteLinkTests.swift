import APIMachinery
import Components
import CorbelAPI
import EffectsLinux
import PKI
import ResourceClient
import Revisions
import Synchronization
import Testing

@testable import HubConnection
@testable import SiteServices

/// A hub of the next release, a site of this one, and a control-plane host that links them.
@Suite("Link between a site and its hub", .timeLimit(.minutes(3)))
struct SiteLinkTests {
    private static let copiedKinds = [EdgeCluster.groupKind, ClusterRevision.groupKind, ClusterUpdate.groupKind]

    /// The kinds of the next release. Those copied to sites have a new field, one more distribution, and one more
    /// policy for certificates.
    private static let nextRelease = ResourceRegistry(
        ResourceRegistry.hub.definitions.map { definition in
            guard copiedKinds.contains(definition.groupKind) else { return definition }
            var next = definition
            next.schema.properties["spec"]?.properties["novelty"] = Schema.string("New.")
            next.schema.properties["spec"]?.properties["distribution"]?.allowedValues.append("next")
            next.schema.properties["spec"]?.properties["certificates"]?.properties["renewal"]?.allowedValues
                .append("Next")
            return next
        }, reviews: ResourceRegistry.hub.reviews)

    private let namespace: String
    private let hubClient: any ResourceClient
    private let site: any ResourceClient
    private let hub: WatchedHub
    /// It has no session, so every read is a conditional request.
    private let cached: CachingHubClient
    private var link: SiteLink

    init() async throws {
        let linked = try await LinkedSite(hubKinds: Self.nextRelease)
        namespace = linked.namespace
        (hubClient, site) = (linked.hub, linked.site)
        hub = WatchedHub(base: linked.hubOfHost)
        cached = CachingHubClient(hub: hub, session: Observed(SessionState()), time: SystemClock())
        link = SiteLink(namespace: namespace, site: site, time: SystemClock())
        for client in [hubClient, site] {
            var cluster = EdgeCluster(try await client.get(EdgeCluster.key(namespace: namespace, name: "edge")))
            cluster.json["status"] = ["owner": "Site", "epoch": 2]
            _ = try await client.updateStatus(cluster, by: "test")
        }
    }

    /// Proposes an update to the named revision, as the hub's reconciler does.
    ///
    /// - Parameters:
    ///   - secret: The Secret with the value of the revision's only variable, if it has one.
    ///   - sign: Returns the revision's signature.
    private func propose(
        _ name: String, distribution: String = "kubeadm", needing secret: String? = nil, novelty: JSONValue? = nil,
        sign: (ClusterRevision) throws -> [UInt8]? = { _ in nil }
    ) async throws {
        var revision = ClusterRevision(namespace: namespace, name: name)
        revision.spec = [
            "clusterName": "edge", "epoch": 2, "sequence": 1, "distribution": .string(distribution),
            "kubernetesVersion": "1.34.0", "os": ["pack": "os", "version": "1.0.0", "image": "os:1"], "layers": [],
        ]
        if let secret {
            let token = RevisionVariable(profile: "p", name: "token", secret: .init(name: secret, key: "token"))
            revision.spec["variables"] = .array([token.json])
        }
        revision.spec["novelty"] = novelty
        revision.objectSignature = try sign(revision).map { Base64.encode($0) }
        _ = try await hubClient.create(revision, by: "test")
        var update = ClusterUpdate(namespace: namespace, name: name)
        update.spec = ["clusterName": "edge", "fromRevision": "edge-1", "toRevision": .string(name)]
        _ = try await hubClient.create(update, by: "test")
        var cluster = EdgeCluster(try await hubClient.get(EdgeCluster.key(namespace: namespace, name: "edge")))
        cluster.latestRevision = name
        cluster.openUpdates.append(name)
        _ = try await hubClient.updateStatus(cluster, by: "test")
    }

    @Test("The link carries changes, and the hub sends nothing while there are none")
    mutating func transfersOnlyChanges() async throws {
        try await link.exchange(with: cached)
        hub.forget()
        try await link.exchange(with: cached)
        #expect(hub.sent.isEmpty)
        try await propose("edge-2")
        try await link.exchange(with: cached)
        #expect(try await site.find(ClusterRevision.self, namespace: namespace, name: "edge-2") != nil)
        #expect(try await site.find(ClusterUpdate.self, namespace: namespace, name: "edge-2") != nil)
        #expect(hub.sent == ["EdgeCluster edge", "ClusterUpdate edge-2", "ClusterRevision edge-2"])
        hub.forget()
        try await link.exchange(with: cached)
        #expect(hub.sent.isEmpty)
    }

    @Test("The link reports the outcome of an update to the hub")
    mutating func reportsUpdateOutcome() async throws {
        try await propose("edge-2")
        try await link.exchange(with: cached)
        var update = ClusterUpdate(try await site.get(ClusterUpdate.key(namespace: namespace, name: "edge-2")))
        update.phase = .completed
        _ = try await site.updateStatus(update, by: "test")
        try await link.exchange(with: cached)
        #expect(ClusterUpdate(try await hubClient.get(update.key)).phase == .completed)
    }

    @Test("A new field reaches a site that does not know it, and the hub shows that it has no effect")
    mutating func reportsUnknownField() async throws {
        let key = EdgeCluster.key(namespace: namespace, name: "edge")
        var cluster = try await hubClient.get(key)
        cluster.spec["novelty"] = "on"
        _ = try await hubClient.update(EdgeCluster(cluster), by: "test")
        try await propose("edge-2")
        for _ in 1...2 { try await link.exchange(with: cached) }
        #expect(try await site.exists(ClusterUpdate.key(namespace: namespace, name: "edge-2")))
        let copy = try await site.get(key)
        #expect(copy.spec == cluster.spec)
        try await link.exchange(with: cached)
        #expect(try await site.get(key).resourceVersion == copy.resourceVersion, "it is written once")
        let wait = try #require(EdgeCluster(try await hubClient.get(key)).waits.first)
        #expect(wait.reason == .agentOutdated && wait.message.contains("does not know spec.novelty"))
    }

    @Test("A revision with a new field is refused with its update, since hosts would apply only a part of it")
    mutating func refusesUnknownFieldOfRevision() async throws {
        try await propose("edge-2", novelty: "on")
        #expect(try await exchangeError()?.message.contains("does not know spec.novelty") == true)
        #expect(try await !site.exists(ClusterUpdate.key(namespace: namespace, name: "edge-2")))
    }

    /// Returns the error with which the site refuses an exchange; `nil` if it accepts.
    private mutating func exchangeError() async throws -> StatusError? {
        do {
            try await link.exchange(with: cached)
            return nil
        } catch let error as StatusError {
            return error
        }
    }

    @Test("A site that refuses a revision still learns of an abort and of changed pools")
    mutating func continuesAfterRejectedRevision() async throws {
        try await propose("edge-2")
        try await link.exchange(with: cached)
        try await propose("edge-3", distribution: "next")
        var update = ClusterUpdate(try await hubClient.get(ClusterUpdate.key(namespace: namespace, name: "edge-2")))
        update.json["spec", "aborted"] = true
        _ = try await hubClient.update(update, by: "test")
        let key = EdgeCluster.key(namespace: namespace, name: "edge")
        var cluster = EdgeCluster(try await hubClient.get(key))
        cluster.json["status", "pools"] = [["name": "workers", "role": "worker", "hosts": ["edge-2"]]]
        _ = try await hubClient.updateStatus(cluster, by: "test")
        for _ in 0..<3 { #expect(try await exchangeError()?.reason == .invalid) }
        #expect(try await site.get(key).json["status", "pools"]?.arrayValue?.first?["name"] == "workers")
        #expect(ClusterUpdate(try await site.get(update.key)).isAborted)
        #expect(try await site.find(ClusterUpdate.self, namespace: namespace, name: "edge-3") == nil)
    }

    @Test("A site that refuses the cluster's spec still gets updates, and the hub shows what it waits for")
    mutating func continuesAfterRejectedSpec() async throws {
        let key = EdgeCluster.key(namespace: namespace, name: "edge")
        func renew(_ policy: JSONValue) async throws {
            var cluster = EdgeCluster(try await hubClient.get(key))
            cluster.json["spec", "certificates"] = ["renewal": policy]
            _ = try await hubClient.update(cluster, by: "test")
        }
        func waits() async throws -> [JSONValue] {
            try await hubClient.get(key).json["status", "waits"]?.arrayValue ?? []
        }
        try await renew("Next")
        try await propose("edge-2")
        for _ in 0..<3 { #expect(try await exchangeError()?.reason == .invalid) }
        #expect(try await site.find(ClusterUpdate.self, namespace: namespace, name: "edge-2") != nil)
        let held = EdgeCluster(try await site.get(key))
        #expect(held.latestRevision == "edge-2" && held.spec["certificates"] == nil)
        let wait = try #require(try await waits().first)
        #expect(wait["message"]?.stringValue?.contains("spec.certificates.renewal") == true)
        #expect(wait["unblockedBy"]?.stringValue?.contains("a release of Corbel that accepts it") == true)
        try await renew("OnRequest")
        #expect(try await exchangeError() == nil)
        #expect(try await site.get(key).spec["certificates", "renewal"] == "OnRequest")
        #expect(try await waits().isEmpty)
    }

    @Test("A site that refuses a Secret still gets pauses and updates that do not need it, until it accepts the Secret")
    mutating func continuesAfterRefusedSecret() async throws {
        let key = EdgeCluster.key(namespace: namespace, name: "edge")
        func hasUpdate(_ name: String) async throws -> Bool {
            try await site.exists(ClusterUpdate.key(namespace: namespace, name: name))
        }
        func waits() async throws -> [JSONValue] {
            try await hubClient.get(key).json["status", "waits"]?.arrayValue ?? []
        }
        var secret = Secret(namespace: namespace, name: "registry")
        secret.json["data"] = ["token": "bmV3"]
        _ = try await hubClient.create(secret, by: "test")
        secret.json["data"] = ["token": "b2xk"]
        secret.json["immutable"] = true
        _ = try await site.create(secret, by: "test")
        var cluster = EdgeCluster(try await hubClient.get(key))
        cluster.json["spec", "variablesFrom"] = [["name": "registry"]]
        cluster.json["spec", "paused"] = true
        _ = try await hubClient.update(cluster, by: "test")
        try await propose("edge-2", needing: "registry")
        try await propose("edge-3")
        for _ in 0..<4 { #expect(try await exchangeError()?.reason == .invalid) }
        #expect(EdgeCluster(try await site.get(key)).isPaused)
        #expect(try await hasUpdate("edge-3"))
        #expect(try await !hasUpdate("edge-2"))
        let wait = try #require(try await waits().first)
        #expect(wait["reason"] == "WriteRefused" && wait["message"]?.stringValue?.contains("is immutable") == true)
        try await site.delete(secret.key)
        #expect(try await exchangeError() == nil)
        #expect(try await hasUpdate("edge-2"))
        #expect(try await waits().isEmpty)
    }

    enum Forgery: CaseIterable {
        case unsigned, otherContent, otherKey, otherProject, otherName
    }

    @Test("The site accepts only revisions signed with the key that its host knows", arguments: Forgery.allCases)
    mutating func forgedRevision(_ forgery: Forgery) async throws {
        let signer = Signer()
        link.revisionKey = try signer.verifier
        try await propose("edge-2") { try signer.sign($0.signedBytes(as: $0.key)) }
        try await link.exchange(with: cached)
        #expect(try await site.find(ClusterRevision.self, namespace: namespace, name: "edge-2") != nil)
        try await propose("edge-3") { revision in
            var key = revision.key
            switch forgery {
            case .unsigned: return nil
            case .otherContent: return try signer.sign(revision.signedBytes(as: key) + [0])
            case .otherKey: return try Signer().sign(revision.signedBytes(as: key))
            case .otherProject: key.namespace = "other"
            case .otherName: key.name = "edge-2"
            }
            return try signer.sign(revision.signedBytes(as: key))
        }
        for _ in 0..<2 { #expect(try await exchangeError()?.message.contains("edge-3 is not signed") == true) }
        #expect(try await site.find(ClusterRevision.self, namespace: namespace, name: "edge-3") == nil)
        #expect(try await site.find(ClusterUpdate.self, namespace: namespace, name: "edge-3") == nil)
    }

    @Test("An object of another kind in the place of a revision does not reach the site")
    mutating func rejectsObjectOfWrongKind() async throws {
        try await propose("edge-2")
        let key = ClusterRevision.key(namespace: namespace, name: "edge-2")
        var impostor = try await hubClient.get(key)
        impostor.json["apiVersion"] = "v1"
        impostor.json["kind"] = "ConfigMap"
        hub.impostors.withLock { $0[key] = impostor }
        #expect(try await exchangeError()?.message.contains("instead of") == true)
        #expect(try await !site.exists(impostor.key))
        hub.impostors.withLock { $0 = [:] }
        #expect(try await exchangeError() == nil, "the wrong response is not cached")
        #expect(try await site.exists(key))
    }

    @Test("The cluster's waits at the hub show what the site refuses, until it accepts it")
    mutating func reportsRejectedWritesAsWaits() async throws {
        func waits() async throws -> [JSONValue] {
            try await hubClient.get(EdgeCluster.key(namespace: namespace, name: "edge")).json["status", "waits"]?
                .arrayValue ?? []
        }
        link.revisionKey = try Signer().verifier
        try await propose("edge-2")
        for _ in 0..<3 { #expect(try await exchangeError()?.reason == .invalid) }
        let wait = try #require(try await waits().first)
        #expect(wait["since"] != nil)
        #expect(wait["reason"] == "WriteRefused" && wait["message"]?.stringValue?.contains("edge-2") == true)
        #expect(try await waits().count == 1)
        link.revisionKey = nil
        try await link.exchange(with: cached)
        #expect(try await waits().isEmpty)
    }

    @Test("A hub that another one has replaced changes nothing at the site, and shows why")
    mutating func outdatedHub() async throws {
        let key = EdgeCluster.key(namespace: namespace, name: "edge")
        var held = EdgeCluster(try await site.get(key))
        held.json["status", "epoch"] = 3
        _ = try await site.updateStatus(held, by: "test")
        try await propose("edge-2")
        for _ in 0..<2 { try await link.exchange(with: cached) }
        #expect(try await site.find(ClusterUpdate.self, namespace: namespace, name: "edge-2") == nil)
        let waits = try await hubClient.get(key).json["status", "waits"]?.arrayValue ?? []
        #expect(waits.map { $0["reason"] } == ["HubOutdated"])
    }

    @Test("The hub learns the cluster's health even while the site refuses an update")
    mutating func reportsHealthDespiteRejectedWrites() async throws {
        try await propose("edge-2", distribution: "next")
        let key = EdgeCluster.key(namespace: namespace, name: "edge")
        var held = EdgeCluster(try await site.get(key))
        held.json["status", "health"] = ["level": "Red"]
        _ = try await site.updateStatus(held, by: "test")
        #expect(try await exchangeError()?.reason == .invalid)
        #expect(try await hubClient.get(key).json["status", "health", "level"] == "Red")
        #expect(try await site.find(ClusterUpdate.self, namespace: namespace, name: "edge-2") == nil)
    }

    @Test("The EdgeCluster at a site resists deletion, and is created again after a forced one")
    mutating func recreatesDeletedEdgeCluster() async throws {
        var head = Cluster(namespace: namespace, name: "edge")
        head.spec = ["paused": false]
        head.annotations["corbel.dev/revision"] = "edge-1"
        _ = try await site.create(head, by: "test")
        try await link.exchange(with: cached)
        let key = EdgeCluster.key(namespace: namespace, name: "edge")
        try await site.delete(key)
        var held = EdgeCluster(try await site.get(key))
        #expect(held.isDeleting)
        held.finalizers = []
        _ = try await site.update(held, by: "test")
        #expect(try await site.find(EdgeCluster.self, namespace: namespace, name: "edge") == nil)
        try await link.exchange(with: cached)
        let made = EdgeCluster(try await site.get(key))
        #expect(made.isAtSite && made.epoch == 2 && !made.isDeleting)
    }
}

/// The hub as the host sees it. Records every object that it had to send.
private final class WatchedHub: ResourceClient {
    private let base: any ResourceClient
    private let objects = Mutex<[String]>([])
    /// Objects that it returns instead of those with these keys.
    let impostors = Mutex<[ObjectKey: Unstructured]>([:])

    init(base: any ResourceClient) { self.base = base }

    var sent: [String] { objects.withLock { $0 } }

    func forget() { objects.withLock { $0 = [] } }

    private func record(_ what: String) { objects.withLock { $0.append(what) } }

    func get(_ key: ObjectKey) async throws -> Unstructured {
        let object = try await base.get(key)
        record("\(key.kind.kind) \(key.name)")
        return impostors.withLock { $0[key] } ?? object
    }

    func get(_ key: ObjectKey, unlessAt resourceVersion: String) async throws -> Unstructured? {
        let changed = try await base.get(key, unlessAt: resourceVersion)
        if changed != nil { record("\(key.kind.kind) \(key.name)") }
        return changed
    }

    func list(_ kind: GroupKind, _ options: ListOptions) async throws -> ResourceList {
        record("all \(kind.kind)")
        return try await base.list(kind, options)
    }

    func watch(_ kind: GroupKind, _ options: ListOptions) async throws -> AsyncThrowingStream<WatchEvent, any Error> {
        try await base.watch(kind, options)
    }

    func create(_ object: Unstructured, _ options: WriteOptions) async throws -> Unstructured {
        try await base.create(object, options)
    }

    func update(
        _ object: Unstructured, subresource: Subresource?, _ options: WriteOptions
    ) async throws -> Unstructured {
        try await base.update(object, subresource: subresource, options)
    }

    func patch(
        _ key: ObjectKey, _ type: PatchType, _ body: JSONValue, subresource: Subresource?, _ options: WriteOptions
    ) async throws -> Unstructured {
        try await base.patch(key, type, body, subresource: subresource, options)
    }

    func delete(_ key: ObjectKey, _ options: DeleteOptions) async throws { try await base.delete(key, options) }

    func evict(_ pod: ObjectKey, _ options: DeleteOptions) async throws { try await base.evict(pod, options) }
}
