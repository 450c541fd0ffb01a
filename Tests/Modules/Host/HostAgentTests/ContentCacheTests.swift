import APIServer
import ContentStore
import CorbelAPI
import Effects
import OCI
import Registry
import Synchronization
import TestSupport
import Testing

@testable import ContentDistribution
@testable import HostInstaller

@Suite("The content of a site", .timeLimit(.minutes(2)))
struct ContentCacheTests {
    private static let name = "quay.io/shop/till:1"

    @Test("A host learns whether its site has an image, and makes nobody fetch it")
    func findsImageAtSite() async throws {
        try await ContentSite.with { site in
            let image = try await site.hub.add("image").digest
            #expect(try await !site["w"].siteHasImage(image))
            #expect(site.hub.sent.isEmpty)
            #expect(try await site["a"].fetch(.blob(image, .systems)))
            #expect(try await site["w"].siteHasImage(image))
        }
    }

    @Test("Hosts that need an image at the same time get each blob of their platform from the hub once")
    func fetchesOnce() async throws {
        try await ContentSite.with { site in
            let blobs = try await site.hub.addImage(Self.name, version: "1")
            let item = try #require(ContentItem(image: Self.name))
            try await withThrowingTaskGroup(of: Bool.self) { group in
                for host in ["w", "b", "a", "w"] { group.addTask { try await site[host].fetch(item) } }
                for try await exists in group { #expect(exists) }
            }
            #expect(site.hub.sent == blobs.sorted())
        }
    }

    @Test(
        "The next control-plane host fetches for one that is down, and the hub serves a host without peers",
        arguments: [["b"], []])
    func skipsUnreachablePeers(serving: [String]) async throws {
        try await ContentSite.with(serving: serving) { site in
            try await site.hub.addImage(Self.name, version: "1")
            let item = try #require(ContentItem(image: Self.name))
            #expect(try await site["w"].fetch(item))
            #expect(try await site["b"].contains(item) == !serving.isEmpty)
        }
    }

    @Test("The host that fetches for the site takes what another one has, even while the hub is up")
    func prefersCaches() async throws {
        try await ContentSite.with { site in
            let blob = try await site.hub.add("a system")
            try await site["b"].registry.writeBlob(
                Array("a system".utf8), as: .bytes, in: ContentItem.Area.systems.repository)
            #expect(try await site["a"].fetch(.blob(blob.digest, .systems)))
            #expect(site.hub.sent == [])
        }
    }

    @Test("containerd follows a tag that moves, and pulls by tag and by digest while the hub is down")
    func servesContainerRuntime() async throws {
        try await ContentSite.with { site in
            let item = try #require(ContentItem(image: Self.name))
            try await site.hub.addImage(Self.name, version: "1")
            #expect(await site.pull("shop/till/manifests/1", from: "quay.io", on: "a") == 200)
            #expect(await site.pull("shop/till/manifests/1", from: "ghcr.io", on: "w") == 404)
            let moved = try await site.hub.addImage(Self.name, version: "2")
            #expect(await site.pull("shop/till/manifests/1", from: "quay.io", on: "a") == 200)
            let index = try #require(try await site["a"].registry.manifest(.tag("1"), in: item.repository))
            site.hub.isDown.withLock { $0 = true }
            for (host, reference) in [("a", "1"), ("w", "1"), ("b", "\(index.digest)")] {
                #expect(await site.pull("shop/till/manifests/\(reference)", from: "quay.io", on: host) == 200)
                for blob in moved {
                    #expect(await site.pull("shop/till/blobs/\(blob)", from: "quay.io", on: host) == 200)
                }
            }
            #expect(await site.pull("shop/till/manifests/2", from: "quay.io", on: "w") == 503)
            #expect(await site.pull("shop/till/manifests/1", from: "quay.io", on: "w", method: "PUT") == 403)
        }
    }

    @Test("A site keeps the signatures of its images, and serves them while the hub is down", arguments: [".sig", ""])
    func keepsSignatures(suffix: String) async throws {
        try await ContentSite.with { site in
            try await site.hub.addImage(Self.name, version: "1")
            let item = try #require(ContentItem(image: Self.name))
            let mirror = try #require(Repository("default/quay.io/shop/till"))
            let image = try #require(try await site.hub.manifest(.tag("1"), in: mirror))
            let tag = "sha256-\(image.digest.hexadecimal)\(suffix)"
            try await site.hub.addImage("quay.io/shop/till:\(tag)", version: "signature")
            try await keep(ContentPlan(needed: [.init(name: "r1", items: [item])]), at: site) { _ in
                try await site["a"].registry.contains(.image(item.repository, .tag(tag)))
            }
            try await site["a"].registry.removeAll(except: [item])
            site.hub.isDown.withLock { $0 = true }
            #expect(await site.pull("quay.io/shop/till/manifests/\(tag)", from: nil, on: "w") == 200)
            for absent in ["referrers/\(image.digest)", "manifests/sha256-\(image.digest.hexadecimal).att"] {
                #expect(await site.pull("quay.io/shop/till/\(absent)", from: nil, on: "w") == 404)
            }
        }
    }

    @Test("Layer content reaches only the control plane, and nothing reaches a host of another cluster")
    func authorizesPeers() async throws {
        try await ContentSite.with { site in
            let (layer, system) = (try await site.hub.add("a layer"), try await site.hub.add("a system"))
            site.content.withLock { $0.needed = [.init(name: "r1", systems: [.blob(system.digest, .systems)])] }
            let reference = BlobReference(digest: "\(layer.digest)", size: Int(layer.size))
            #expect(try await site["b"].layerContent(reference) == Array("a layer".utf8))
            let cases: [(String?, Descriptor, ContentItem.Area, StatusError.Reason?)] = [
                ("system:node:b", layer, .layers, nil), ("system:node:w", system, .systems, nil),
                ("system:node:w", layer, .layers, .forbidden), ("system:node:w", layer, .systems, .forbidden),
                ("system:node:w", layer, .images, .forbidden), ("system:node:x", system, .systems, .forbidden),
                (EdgeHost.userName(namespace: "other", name: "b"), system, .systems, .unauthorized),
                ("ada", system, .systems, .unauthorized), (nil, system, .systems, .unauthorized),
            ]
            for (name, blob, area, refusal) in cases {
                var reason: StatusError.Reason?
                do {
                    let size = try await site.peer(0, as: name).mirror?.size(ofBlob: blob.digest, in: area.repository)
                    #expect(size == blob.size)
                } catch let error as StatusError {
                    reason = error.reason
                }
                #expect(reason == refusal, "\(name ?? "anonymous") in \(area)")
            }
            #expect(await site.pull("shop/till/blobs/\(layer.digest)", from: "quay.io", on: "a") == 404)
        }
    }

    @Test("Only OS images are served at a limited rate", arguments: [ContentItem.Area.systems, .images])
    func limitsRate(area: ContentItem.Area) async throws {
        try await ContentSite.with(serving: []) { site in
            let bytes = [UInt8](repeating: 0, count: 8 << 20)
            let blob = try await site["a"].registry.writeBlob(bytes, as: .bytes, in: area.repository)
            let handler = ContentHandler(cache: site["a"], audience: .peers { _, _, _ in true }, time: site.time)
            let request = APIRequest(
                method: "GET", path: "/v2/\(area.repository)/blobs/\(blob.digest)", query: [],
                user: UserInfo(name: "w", groups: [UserInfo.authenticatedGroup]))
            guard case .content(let content) = await handler.handle(request) else {
                Issue.record("the blob is not served")
                return
            }
            let read: @Sendable () async throws -> Bool = {
                while try await !content.read(0).isEmpty {}
                return false
            }
            let sleeps: @Sendable () async throws -> Bool = { await site.time.waitForSleepers(1) }
            let isDelayed = try await firstResult(of: [read, sleeps])
            #expect(isDelayed == (area == .systems))
        }
    }

    @Test("A control-plane host fetches its plan, skips images that the hub lacks, and removes the rest once idle")
    func keepsPlan() async throws {
        try await ContentSite.with(serving: []) { site in
            let (items, blobs) = try await addImages(to: site)
            #expect(try await site["a"].fetch(items[0]))
            let lacking = try #require(ContentItem(image: "nginx"))
            try await keep(ContentPlan(needed: [.init(name: "r2", items: [lacking, items[1]])]), at: site) { status in
                let size = try await site["a"].registry.size(ofBlob: blobs[0], in: images)
                return status.revisions == ["r2"] && size == nil
            }
            #expect(try await site["a"].contains(items[0]) == false)
            #expect(try await site["a"].registry.size(ofBlob: blobs[1], in: images) != nil)
        }
    }

    @Test("What an installer has preloaded is kept until the host has joined")
    func keepsPreloadedContent() async throws {
        try await ContentSite.with(serving: []) { site in
            let (items, _) = try await addImages(to: site)
            #expect(try await site["a"].fetch(items[0]))
            let preloaded = PreloadedContent(
                dataDirectory: "/data", files: MemoryFiles(["/data/content-is-preloaded": ""]))
            let end = site.time.uptime + ContentController.idleTime * 3
            try await keep(ContentPlan(), at: site, keepsAll: { try await preloaded.isKept(hasJoined: false) }) { _ in
                site.time.uptime > end
            }
            #expect(try await site["a"].contains(items[0]))
            for hasJoined in [true, false] { #expect(try await !preloaded.isKept(hasJoined: hasJoined)) }
        }
    }

    @Test("A full disk is reported, and the previous revision gives way")
    func handlesFullDisk() async throws {
        try await ContentSite.with(serving: []) { site in
            let (items, _) = try await addImages(to: site)
            #expect(try await site["a"].fetch(items[0]))
            site.room.withLock { $0 = 1 }
            let plan = ContentPlan(
                needed: [.init(name: "r2", items: [items[1]])], previous: [.init(name: "r1", items: [items[0]])])
            try await keep(plan, at: site) { $0.revisions == [] && $0.message?.contains("room for only 1") == true }
            #expect(try await site["a"].contains(items[0]) == false)
        }
    }

    @Test("Without the hub, a complete revision stays so and vouches for its images, and another says why not")
    func remembersCompleteRevisions() async throws {
        try await ContentSite.with(serving: []) { site in
            site.hub.isDown.withLock { $0 = true }
            let lacking = try #require(ContentItem(image: "nginx"))
            let other = try #require(ContentItem(image: "redis"))
            let plan = ContentPlan(
                needed: [("r3", other), ("r2", lacking), ("r1", lacking)].map { .init(name: $0, items: [$1]) })
            try await keep(plan, at: site, reported: ["r0", "r1"]) {
                $0 == ContentStatus(revisions: ["r1", "r2"], message: "the hub is down")
            }
        }
    }

    @Test("A site keeps the targets of approved updates, the current revision and the one before")
    func choosesRevisions() {
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.latestRevision = "r5"
        #expect(SiteContent.revisions(of: cluster, updates: []).needed == ["r5"])
        cluster.currentRevision = "r3"
        let history: [(String, String, ClusterUpdate.Phase)] = [
            ("r1", "r2", .completed), ("r2", "r3", .completed), ("r3", "r4", .progressing),
            ("r3", "r5", .pendingApproval),
        ]
        let updates = history.map { from, to, phase in
            var update = ClusterUpdate(namespace: "default", name: to)
            (update.clusterName, update.fromRevision, update.toRevision, update.phase) = ("shop", from, to, phase)
            if phase != .pendingApproval { update.startedAt = ManualClock.start }
            return update
        }
        let names = SiteContent.revisions(of: cluster, updates: updates)
        #expect(names.needed == ["r4", "r3"] && names.previous == ["r2"])
    }

    private var images: Repository { ContentItem.Area.images.repository }

    /// Adds two versions of an image, and returns them with the layers that they do not share.
    private func addImages(to site: ContentSite) async throws -> ([ContentItem], [Digest]) {
        var (items, blobs): ([ContentItem], [Digest]) = ([], [])
        for version in ["1", "2"] {
            blobs += try await site.hub.addImage("till:\(version)", version: version).suffix(1)
            items.append(try #require(ContentItem(image: "till:\(version)")))
        }
        return (items, blobs)
    }

    /// Runs the keeper of the host `a` until its status meets a condition.
    private func keep(
        _ plan: ContentPlan, at site: ContentSite, reported: [String] = [],
        keepsAll: @escaping @Sendable () async throws -> Bool = { false },
        until isMet: @escaping @Sendable (ContentStatus) async throws -> Bool
    ) async throws {
        let status = Mutex<ContentStatus?>(nil)
        let keeper = ContentController(
            cache: site["a"], plan: { plan }, reported: { reported }, report: { new in status.withLock { $0 = new } },
            keepsAll: keepsAll, time: site.time, logger: site.logger)
        let observe: @Sendable () async throws -> Void = {
            try await until {
                site.time.pass(.seconds(1))
                guard let current = status.withLock({ $0 }) else { return false }
                return try await isMet(current)
            }
        }
        try await runTogether([keeper.run, observe])
    }
}
