import APIMachinery
import APIServer
import CorbelAPI
import EffectsLinux
import HostRegistration
import ResourceClient
import TestSupport
import Testing

@testable import Hub

@Suite("Access to system images")
struct ImageAccessTests {
    private let client = APIServer.inMemory().client(as: HubServer.systemUser)

    /// Returns the digest of one of nine images.
    private static func digest(_ image: Int) -> String { "sha256:" + String(repeating: "\(image)", count: 64) }

    /// Returns the status code of the response to a request for an image.
    private func status(_ method: String, _ image: Int, _ user: UserInfo) async -> Int {
        let digest = Self.digest(image)
        let registry = ImageRegistry(
            directory: "/images", files: MemoryFiles(["/images/" + digest.dropFirst("sha256:".count): "a system"]),
            bandwidth: ImageBandwidth(total: nil, perSite: nil, time: SystemClock()), client: client,
            authorizer: MastersAuthorizer())
        let request = APIRequest(method: method, path: ImageRegistry.pathPrefix + digest, user: user)
        switch await registry.handle(request) {
        case .document(let document): return document.status
        case .content, .stream: return 200
        }
    }

    @Test("A user needs access to the path of an image to download it, but not to learn its length")
    func userNeedsPermissionToDownload() async {
        let ada = UserInfo(name: "ada", groups: [UserInfo.authenticatedGroup])
        #expect(await status("GET", 1, HubServer.systemUser) == 200)
        #expect(await status("GET", 1, ada) == 403)
        #expect(await status("HEAD", 1, ada) == 200)
        #expect(await status("HEAD", 1, .anonymous) == 401)
    }

    /// Creates the revision `r<number>`, which has the image of the same number.
    private func createRevision(_ number: Int, of cluster: String) async throws {
        var revision = ClusterRevision(namespace: "default", name: "r\(number)")
        revision.spec = [
            "clusterName": .string(cluster), "epoch": 1, "sequence": JSONValue(number), "distribution": "kubeadm",
            "kubernetesVersion": "1.34.0",
            "os": ["pack": "os", "version": "1.0.0", "image": .string("os@" + Self.digest(number))], "layers": [],
        ]
        _ = try await client.create(revision, by: "test")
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
        for image in 1...9 where await status("GET", image, user) == 200 { images.append(image) }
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
        #expect(await images(of: till) == Array(1...9), "the site may be ahead of the backup")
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

    @Test("A host without a cluster, or with the certificate of a predecessor, gets no image")
    func unclaimedOrStaleHostGetsNoImage() async throws {
        _ = try await createShop()
        #expect(await images(of: HostIdentity(namespace: "default", name: "till").user(uid: "another")).isEmpty)
        var spare = EdgeHost(namespace: "default", name: "spare")
        spare.isApproved = true
        spare = try await client.create(spare, by: "test")
        #expect(await images(of: HostIdentity(namespace: "default", name: "spare").user(uid: spare.uid)).isEmpty)
    }
}
