import APIMachinery
import APIServer
import Administration
import ContentStore
import ControlLoop
import CorbelAPI
import EffectsLinux
import HostRegistration
import Logging
import OCI
import Registry
import ResourceClient
import ResourceStore
import TestImages
import TestSupport
import Testing
import Workers

@testable import Hub
@testable import HubRegistry

@Suite("Access to the registry, and its garbage")
struct RegistryAccessTests {
    private let store = MemoryStore()
    private let client: any ResourceClient

    private let registry = Registry(directory: "/r", files: MemoryFiles(), time: ManualClock(), random: CountedRandom())

    private let patches: PatchService

    init() {
        client = APIServer.inMemory(store: store).client(as: HubServer.systemUser)
        patches = PatchService(
            registry: registry, workers: .inProcess, threshold: 1, time: ManualClock(), logger: Logger(label: "test"))
    }

    /// Returns the digest of one of nine images.
    private static func digest(_ image: Int) -> String { Digest(of: [UInt8(image)]).description }

    /// Returns the status code of the response to a request below `/v2/`.
    private func status(
        _ method: String, _ path: String, _ user: UserInfo, confirm: String = "", body: [UInt8] = []
    ) async -> Int {
        let handler = HubRegistryHandler(
            registry: registry,
            bandwidth: ImageBandwidth(
                total: nil, perSite: nil, objects: ObjectCache(store: store, registry: .hub), time: SystemClock()),
            client: client, authorizer: MastersAuthorizer(), patches: patches)
        switch await handler.handle(
            APIRequest(method: method, path: "/v2/" + path, query: [("confirm", confirm)], body: body, user: user))
        {
        case .document(let document): return document.status
        case .content, .stream: return 200
        }
    }

    private func status(ofImage image: Int, _ user: UserInfo, _ method: String = "GET") async -> Int {
        await status(method, "default/content/blobs/\(Self.digest(image))", user)
    }

    @Test("A user needs a permission in a project that exists")
    func userNeedsPermission() async throws {
        _ = try await createShop()
        let ada = UserInfo(name: "ada", groups: [UserInfo.authenticatedGroup])
        #expect(await status(ofImage: 1, HubServer.systemUser) == 200)
        #expect(await [status(ofImage: 1, ada), status(ofImage: 1, ada, "HEAD")] == [403, 403])
        #expect(await [status("GET", "", ada), status("GET", "", .anonymous)] == [200, 401])
        #expect(await status("POST", "_corbel/gc", ada) == 403)
        #expect(await status("POST", "nowhere/app/blobs/uploads/", HubServer.systemUser) == 404)
    }

    /// Creates the revision `r<number>`, which has the image of the same number. `r2` also has a layer with content
    /// and a container image.
    private func createRevision(_ number: Int, of cluster: String, pins: [String: String]? = nil) async throws {
        var revision = ClusterRevision(namespace: "default", name: "r\(number)")
        revision.spec = [
            "clusterName": .string(cluster), "epoch": 1, "sequence": JSONValue(number), "distribution": "kubeadm",
            "kubernetesVersion": "1.34.0",
            "os": ["pack": "os", "version": "1.0.0", "image": .string("os@" + Self.digest(number))], "layers": [],
        ]
        var layer = RevisionLayer(profile: "apps", name: "web", type: .addon)
        (layer.content, layer.images) = (BlobReference(digest: Self.digest(10), size: 1), ["quay.io/web:1"])
        if number == 2 || pins != nil { revision.layers = [layer] }
        revision.imageDigests = pins
        _ = try await client.create(revision, by: "test")
    }

    /// Pushes `quay.io/web:TAG` as an index of one manifest, and returns the paths of all its parts.
    private func pushImage(tag: String, layer number: UInt8) async throws -> [String] {
        let repository = try #require(Repository("default/quay.io/web"))
        let layer = try await registry.writeBlob([number], as: .bytes, in: repository)
        let manifest = try ImageManifest(artifactType: .bytes, configuration: layer, layers: [layer])
        let json: JSONValue = ["schemaVersion": 2, "manifests": [manifest.descriptor.json]]
        let index = try ImageManifest(bytes: json.encoded)
        try await registry.writeManifest(manifest, tag: nil, in: repository)
        try await registry.writeManifest(index, tag: tag, in: repository)
        return [
            "manifests/\(tag)", "manifests/\(index.digest)", "manifests/\(manifest.digest)", "blobs/\(layer.digest)",
        ]
        .map { "\(repository)/\($0)" }
    }

    @Test("A host pulls its cluster's container images and changes nothing; only the control plane gets layers")
    func hostPullsContentOfItsCluster() async throws {
        let till = try await createShop()
        for (tag, layer, expected) in [("1", 21, 200), ("2", 22, 403), ("1", 23, 200)] as [(String, UInt8, Int)] {
            for path in try await pushImage(tag: tag, layer: layer) {
                #expect(await status("GET", path, till) == expected, "\(path)")
            }
        }
        for (method, path) in [("DELETE", "manifests/1"), ("POST", "blobs/uploads/"), ("GET", "tags/list")] {
            #expect(await status(method, "default/quay.io/web/\(path)", till) == 403)
        }
        #expect(await status("GET", "other/content/blobs/\(Self.digest(1))", till) == 403)
        var host = EdgeHost(namespace: "default", name: "worker")
        (host.isApproved, host.consumerCluster) = (true, "shop")
        host = try await client.create(host, by: "test")
        let worker = HostIdentity(namespace: "default", name: "worker").user(uid: host.uid)
        #expect(await [status(ofImage: 10, till), status(ofImage: 10, worker)] == [200, 403])
    }

    @Test("A host gets for a tag what its cluster has approved, and nothing that came later", arguments: [true, false])
    func hostGetsPinnedImage(wasStored: Bool) async throws {
        let till = try await createShop()
        let approved = String(try await pushImage(tag: "1", layer: 21)[1].suffix(71))
        let moved = String(try await pushImage(tag: "1", layer: 22)[1].suffix(71))
        try await createRevision(8, of: "shop", pins: wasStored ? ["quay.io/web:1": approved] : [:])
        try await createRevision(9, of: "shop", pins: ["quay.io/web:1": moved])
        try await createUpdate(to: "r9", from: "r8", till: "r8")
        let revisions: JSONValue = ["status": ["currentRevision": "r8", "latestRevision": "r9"]]
        let key = EdgeCluster.key(namespace: "default", name: "shop")
        _ = try await client.patch(key, .merge, revisions, subresource: .status, WriteOptions(fieldManager: "test"))
        #expect(await status("GET", "default/quay.io/web/manifests/1", till) == (wasStored ? 200 : 404))
        let repository = try #require(Repository("default/quay.io/web"))
        let pin = try? await HostContent(registry: registry, client: client)
            .pin(ofTag: "1", in: repository, for: HostIdentity(namespace: "default", name: "till"))
        #expect(pin?.description == (wasStored ? approved : nil))
    }

    @Test("The hub computes a patch for a host that may have its result, and serves nothing else in its repository")
    func servesPatch() async throws {
        let (till, update, content) = (
            try await createShop(), try await ImageUpdate(), Repository.content(of: "default")
        )
        let old = try await registry.writeBlob(update.old, as: .systemImage, in: content).digest
        let new = try await registry.writeBlob(update.new, as: .systemImage, in: content).digest
        let repository = Repository.patches(to: new, of: "default")
        let path = "\(repository)/manifests/\(old.hexadecimal)"
        #expect(await status("GET", path, till) == 403)
        try await replaceImage(of: "r1", with: new)

        #expect(await status("GET", path, till) == 429)
        #expect(await status("GET", "\(repository)/manifests/\(Self.digest(1).suffix(64))", till) == 404)
        async let _ = patches.run()
        try await until { await status("GET", path, till) == 200 }
        let layer = try #require(try await registry.manifest(.tag(old.hexadecimal), in: repository)?.layers.first)
        #expect(await status("GET", "\(repository)/blobs/\(layer.digest)", till) == 200)
        #expect(await status("GET", "\(repository)/blobs/\(Self.digest(7))", till) == 403)
    }

    @Test("A new update starts its patch before any host asks")
    func updateStartsPatch() async throws {
        _ = try await createShop()
        let images = try await ImageUpdate()
        var digests: [Digest] = []
        for (name, bytes) in [("r1", images.old), ("r2", images.new)] {
            let digest = try await registry.writeBlob(bytes, as: .systemImage, in: .content(of: "default")).digest
            try await replaceImage(of: name, with: digest)
            digests.append(digest)
        }
        let watcher = UpdatePatches(
            patches, ownHost: nil, client: client, time: ManualClock(), logger: Logger(label: "test"))
        async let _ = patches.run()
        async let _ = watcher.run()
        // The watch may start after the first of these updates.
        try await until {
            try await createUpdate(to: "r2", from: "r1", till: "r1")
            try await client.delete(ClusterUpdate.key(namespace: "default", name: "r2"))
            return try await registry.tags(in: .patches(to: digests[1], of: "default")) == [digests[0].hexadecimal]
        }
    }

    private func replaceImage(of name: String, with digest: Digest) async throws {
        var revision = ClusterRevision(try await client.get(ClusterRevision.key(namespace: "default", name: name)))
        try await client.delete(revision.key)
        revision.resourceVersion = ""
        revision.spec["os", "image"] = .string("os@\(digest)")
        _ = try await client.create(revision, by: "test")
    }

    @Test("A host pulls the signatures of its cluster's images, and of no others", arguments: [("1", 200), ("2", 403)])
    func hostPullsSignatures(tag: String, expected: Int) async throws {
        let (till, repository) = (try await createShop(), try #require(Repository("default/quay.io/web")))
        _ = try await pushImage(tag: tag, layer: 21)
        let image = try #require(try await registry.manifest(.tag(tag), in: repository))
        let blob = try await registry.writeBlob([31], as: .bytes, in: repository)
        let json: JSONValue = ["schemaVersion": 2, "config": blob.json, "subject": image.descriptor.json]
        let referrer = try ImageManifest(bytes: json.encoded)
        try await registry.writeManifest(referrer, tag: nil, in: repository)
        let prefix = "sha256-\(image.digest.hexadecimal)"
        let paths = ["manifests/\(prefix)", "manifests/\(referrer.digest)", "blobs/\(blob.digest)"]
        for path in try await pushImage(tag: "\(prefix).sig", layer: 32) + paths.map({ "\(repository)/\($0)" }) {
            #expect(await status("GET", path, till) == expected, "\(path)")
        }
    }

    @Test("Collection keeps what revisions and manifests refer to, and nothing of a deleted project")
    func collectsUnusedBlobs() async throws {
        _ = try await createShop()
        _ = try await pushImage(tag: "1", layer: 9)
        try await registry.writeBlob([1], as: .bytes, in: .content(of: "gone"))
        let garbage = try await BlobCollector(registry: registry, client: client)
            .collect(in: nil, gracePeriod: .zero, isDryRun: false)
        #expect(
            garbage.map { "\($0.project) \($0.digest)" } == ["default \(Self.digest(8))", "gone \(Self.digest(1))"])
    }

    @Test("What a revision needs is deleted only if the request names it again, and is then reported as lost")
    func deletionHonoursRoots() async throws {
        _ = try await createShop()
        let admin = HubServer.systemUser
        let blobs = [1, 10].map { "default/content/blobs/\(Self.digest($0))" }
        for path in try await pushImage(tag: "1", layer: 21) + blobs {
            #expect(await status("DELETE", path, admin) == 409, "\(path)")
            #expect(await status("DELETE", path, admin, confirm: "true") == 409)
            #expect(await status("GET", path, admin) == 200)
        }
        for path in try await pushImage(tag: "2", layer: 22).suffix(3).reversed() {
            #expect(await status("DELETE", path, admin) == 202, "\(path)")
        }
        #expect(try await LostContentSearch(in: "default", client: client, registry: registry).found.isEmpty)
        for path in blobs { #expect(await status("DELETE", path, admin, confirm: "\(path.suffix(71))") == 202) }
        let lost = try await LostContentSearch(in: "default", client: client, registry: registry).found
        #expect(lost.map(\.content) == ["the image os@\(Self.digest(1))", "the layer web (\(Self.digest(10)))"])
    }

    @Test("Images that nothing uses are collected, unless a profile may need them")
    func collectsUnusedImages() async throws {
        _ = try await createShop()
        let (replaced, used) = (try await pushImage(tag: "1", layer: 20), try await pushImage(tag: "1", layer: 21))
        let signature = try await pushImage(tag: "sha256-\(used[1].suffix(64)).sig", layer: 22)
        let unused = try await pushImage(tag: "2", layer: 23)
        func remaining(isDryRun: Bool = false) async throws -> [Bool] {
            _ = try await BlobCollector(registry: registry, client: client, imageRetention: .zero)
                .collect(in: "default", gracePeriod: .zero, isDryRun: isDryRun)
            var exists: [Bool] = []
            for image in [used, signature, unused, replaced] {
                exists.append(await status("GET", image[3], HubServer.systemUser) == 200)
            }
            return exists
        }
        #expect(try await remaining(isDryRun: true) == [true, true, true, true])
        var profile = ClusterProfile(namespace: "default", name: "new")
        profile.spec = ["type": "add-on", "version": "1.0.0", "layers": [["name": "web", "type": "addon"]]]
        _ = try await client.create(profile, by: "test")
        #expect(try await remaining() == [true, true, true, false])
        _ = try await client.delete(profile.key)
        #expect(try await remaining() == [true, true, false, false])
    }

    @Test("Only a user who may change a project's keys adds unsigned blobs, and no images")
    func administratorRestoresUnsignedBlobs() async throws {
        var project = Namespace(name: "shop")
        project.annotations[ContentPolicy.keysAnnotation] = "none"
        _ = try await client.create(project, by: "test")
        let policy = ContentPolicy(registry: registry, client: client, authorizer: MastersAuthorizer())
        let (admin, ada) = (HubServer.systemUser, UserInfo(name: "ada", groups: []))
        try await policy.admit(Digest(of: [1]), tag: nil, to: .content(of: "shop"), by: admin)
        for (user, name) in [(ada, "shop/content"), (admin, "shop/quay.io/web")] {
            let repository = try #require(Repository(name))
            await #expect(throws: StatusError.self) {
                try await policy.admit(Digest(of: [1]), tag: nil, to: repository, by: user)
            }
        }
    }

    @Test("A new project does not inherit content; a dry run, or creating an existing one, removes nothing")
    func newProjectIsEmpty() async throws {
        _ = try await createShop()
        try await registry.writeBlob([1], as: .bytes, in: .content(of: "gone"))
        let server = APIServer.inMemory(plugins: [NewProjectAdmission(registry: registry, client: client)])
        let admin = server.client(as: UserInfo(name: "ada", groups: [UserInfo.mastersGroup]))
        var dryRun = WriteOptions(fieldManager: "test")
        dryRun.isDryRun = true
        _ = try await admin.create(Unstructured(Namespace(name: "gone")), dryRun)
        #expect(try await registry.projects() == ["default", "gone"])
        for name in ["default", "gone"] { _ = try await admin.create(Namespace(name: name), by: "test") }
        #expect(try await registry.projects() == ["default"])
    }

    /// Creates an update of the cluster `shop`, whose host `till` runs another revision than the rest.
    private func createUpdate(to target: String, from start: String, till own: String) async throws {
        var update = ClusterUpdate(namespace: "default", name: target)
        (update.clusterName, update.fromRevision, update.toRevision) = ("shop", start, target)
        update.plan.json = [
            "hosts": [["name": "till", "role": "control-plane", "impact": "Reboot", "from": .string(own)]]
        ]
        _ = try await client.create(update, by: "test")
    }

    /// Creates the cluster `shop` with an open update, and returns the user of its host `till`.
    private func createShop() async throws -> UserInfo {
        _ = try await client.create(Namespace(name: "default"), by: "test")
        for image: UInt8 in 1...10 {
            try await registry.writeBlob([image], as: .systemImage, in: .content(of: "default"))
        }
        for number in 1...6 { try await createRevision(number, of: "shop") }
        try await createRevision(7, of: "kiosk")
        try await createUpdate(to: "r4", from: "r3", till: "r5")
        var cluster = EdgeCluster.sample(hosts: ["till"])
        cluster = try await client.create(cluster, by: "test")
        (cluster.currentRevision, cluster.latestRevision, cluster.openUpdates) = ("r1", "r2", ["r4"])
        _ = try await client.updateStatus(cluster, by: "test")
        var host = EdgeHost(namespace: "default", name: "till")
        host.isApproved = true
        host.consumerCluster = "shop"
        host = try await client.create(host, by: "test")
        return HostIdentity(namespace: "default", name: "till").user(uid: host.uid)
    }

    /// Returns the images that a user may download.
    private func images(of user: UserInfo) async -> [Int] {
        var images: [Int] = []
        for image in 1...9 where await status(ofImage: image, user) == 200 { images.append(image) }
        return images
    }

    @Test("A host gets the images that its cluster runs and may be updated to, and not those of other clusters")
    func hostGetsOnlyOwnClustersImages() async throws {
        let till = try await createShop()
        #expect(await images(of: till) == [1, 2, 3, 4, 5])
        let key = EdgeCluster.key(namespace: "default", name: "shop")
        let options = WriteOptions(fieldManager: "test")
        let report: JSONValue = ["status": ["currentRevision": "r7"]]
        _ = try await client.patch(key, .merge, report, subresource: .status, options)
        #expect(await images(of: till) == [2, 3, 4, 5], "a site cannot claim the revision of another cluster")
        let mark: JSONValue = ["metadata": ["annotations": ["corbel.dev/restored": "2026-01-01T00:00:00Z"]]]
        _ = try await client.patch(key, .merge, mark, subresource: nil, options)
        #expect(await images(of: till) == [2, 3, 4, 5], "a restore of the hub opens nothing")
    }

    @Test("A host gets the images that its cluster has run, and those that aborted updates have left on other hosts")
    func hostGetsImagesOfPastRevisions() async throws {
        let till = try await createShop()
        // The cluster no longer lists the update to its latest revision, because it was aborted.
        try await createUpdate(to: "r2", from: "r1", till: "r6")
        #expect(await images(of: till) == [1, 2, 3, 4, 5, 6])
        try await createUpdate(to: "r6", from: "r8", till: "r7")
        try await createRevision(8, of: "shop")
        #expect(await images(of: till) == [1, 2, 3, 4, 5, 6, 8])
    }

    @Test("A host that is joining gets the image of its task, even if the spec has changed")
    func joiningHostGetsImageOfTask() async throws {
        let till = try await createShop()
        var machine = HostMachine(namespace: "default", name: "shop-till")
        (machine.clusterName, machine.hostName, machine.role) = ("shop", "till", .controlPlane)
        let target = HostState(
            revision: "r6", osVersion: "1.0.0", osImage: "os@" + Self.digest(6), osDigest: Self.digest(6),
            kubernetesVersion: "1.34.0")
        machine.task = HostTask(id: "bootstrap", type: .bootstrap, target: target, epoch: 1, leaseTransitions: 0)
        _ = try await client.create(machine, by: "test")
        #expect(await images(of: till) == [1, 2, 3, 4, 5, 6])
    }

    @Test("A host without a cluster gets exactly the image of its task, which is not collected")
    func spareGetsImageOfTask() async throws {
        _ = try await createShop()
        var spare = EdgeHost(namespace: "default", name: "spare")
        spare.isApproved = true
        spare.system = HostSystem { ($0.pack, $0.version, $0.image) = ("os", "8", "os@" + Self.digest(8)) }
        spare = try await client.create(spare, by: "test")
        let snapshot = Snapshot([Unstructured(spare)])
        let outcome = HostSystemReconciler().reconcile(spare.key, in: snapshot, now: Timestamp(seconds: 0))
        for case .updateStatus(let host) in outcome.mutations {
            _ = try await client.updateStatus(EdgeHost(host), by: "test")
        }
        #expect(await images(of: HostIdentity(namespace: "default", name: "spare").user(uid: spare.uid)) == [8])
        let garbage = try await BlobCollector(registry: registry, client: client)
            .collect(in: nil, gracePeriod: .zero, isDryRun: true)
        #expect(garbage.map(\.digest.description) == [Self.digest(9)])
    }

    @Test("A host gets the Kubernetes image of its task")
    func hostGetsKubernetesImage() async throws {
        let till = try await createShop()
        var machine = HostMachine(namespace: "default", name: "shop-till")
        (machine.clusterName, machine.hostName, machine.role) = ("shop", "till", .controlPlane)
        let target = HostState(
            revision: "r1", osVersion: "1.0.0", osImage: "os@" + Self.digest(1), osDigest: Self.digest(1),
            kubernetesVersion: "1.34.0", kubernetesImage: "kubernetes@" + Self.digest(6))
        machine.task = HostTask(id: "bootstrap", type: .bootstrap, target: target, epoch: 1, leaseTransitions: 0)
        _ = try await client.create(machine, by: "test")
        #expect(await images(of: till) == [1, 2, 3, 4, 5, 6])
    }

    @Test("A host without a cluster, or with the certificate of a predecessor, gets no image")
    func unclaimedOrStaleHostGetsNoImage() async throws {
        _ = try await createShop()
        #expect(await images(of: HostIdentity(namespace: "default", name: "till").user(uid: "another")).isEmpty)
        var spare = EdgeHost(namespace: "default", name: "spare")
        spare.isApproved = true
        spare = try await client.create(spare, by: "test")
        #expect(await images(of: HostIdentity(namespace: "default", name: "spare").user(uid: spare.uid)).isEmpty)
    }

    @Test("An image stays while the tag that a push has taken from it is in use")
    func keepsReplacedImage() async throws {
        _ = try await createShop()
        let (old, new) = (try await pushImage(tag: "1", layer: 20), try await pushImage(tag: "2", layer: 21))
        let repository = try #require(Repository(String(new[0].dropLast("/manifests/2".count))))
        let manifest = try #require(try await registry.manifest(.tag("2"), in: repository))
        #expect(await status("PUT", old[0], HubServer.systemUser, body: manifest.bytes) == 201)
        _ = try await BlobCollector(registry: registry, client: client, imageRetention: .zero)
            .collect(in: "default", gracePeriod: .zero, isDryRun: false)
        #expect(await status("GET", old[3], HubServer.systemUser) == 200)
    }
}
