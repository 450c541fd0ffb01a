import ContentStore
public import CorbelAPI
public import Effects
public import Logging
public import OCI
public import Registry

/// The host's copy of OS images, layer content and container images, and the only way by which they reach it.
///
/// All requests for an item share one download, which outlives a request that times out.
public actor ContentCache {
    private struct Download {
        let end = Signal()
        /// Whether the item exists, once the download has ended.
        var result: Result<Bool, any Error>?
        var percent: Int?
        var waiters = 0
        /// The uptime at which the last waiter left.
        var leftAt = Duration.zero
    }

    private static let downloadLimit = 64
    /// How long a download continues without a waiter. kubelet repeats a pull within this time.
    private static let abandonAfter = Duration.seconds(360)

    public nonisolated let registry: Registry
    public nonisolated let images: HostImages
    private let fetcher: ContentFetcher
    private let runsKubernetes: @Sendable () async -> Bool
    private let time: any TimeSource
    private let logger: Logger
    private let queue = AsyncStream.makeStream(of: ContentItem.self)

    private var downloads: [ContentItem: Download] = [:]
    /// Sent when the removal in progress ends; `nil` if there is none.
    private var removal: Signal?
    /// The items that the last removal kept; `nil` if something was downloaded since.
    private var kept: Set<ContentItem>?
    private var lastUse: Duration

    /// - Parameter runsKubernetes: Returns whether the host has a datastore member or workloads to protect.
    public init(
        _ fetcher: ContentFetcher, runsKubernetes: @escaping @Sendable () async -> Bool = { true },
        time: any TimeSource, logger: Logger
    ) {
        registry = fetcher.registry
        images = fetcher.images
        self.fetcher = fetcher
        self.runsKubernetes = runsKubernetes
        self.time = time
        self.logger = logger
        lastUse = time.uptime
    }

    /// Performs the downloads until it is cancelled. Call it once.
    public func run() async {
        await withDiscardingTaskGroup { group in
            for await item in queue.stream { group.addTask { await self.download(item) } }
        }
    }

    /// Runs work that keeps the disk busy: at `BackgroundPriority`, unless the host has nothing else to do.
    public nonisolated func transfer<Value: Sendable>(_ body: @Sendable () async throws -> Value) async throws -> Value
    {
        try await runsKubernetes() ? BackgroundPriority.run(body) : body()
    }

    /// Whether the cache has an item, which is about to be read.
    public func contains(_ item: ContentItem) async throws -> Bool {
        try await untilRemovalEnds()
        lastUse = time.uptime
        return try await registry.contains(item)
    }

    /// Whether this host or a control-plane host has an image file, so that fetching it would not use the site's link.
    public nonisolated func siteHasImage(_ digest: Digest) async throws -> Bool {
        let item = ContentItem.blob(digest, .systems)
        if try await contains(item) { return true }
        for peer in await fetcher.sources().peers
        where (try? await peer.cache.size(ofBlob: digest, in: item.repository)) != nil { return true }
        return false
    }

    /// Brings an item into the cache. A tag is resolved again, unless the hub cannot do that.
    ///
    /// - Returns: `false` if neither the site nor the hub has the item.
    /// - Throws: A `StatusError` if the hub is needed and fails, and the `EffectError` `noSpace`.
    public func fetch(_ item: ContentItem) async throws -> Bool {
        if try await contains(item), !item.isTag { return true }
        try await untilRemovalEnds()
        if downloads[item] == nil {
            guard downloads.count < Self.downloadLimit else {
                throw StatusError(.tooManyRequests, "this host has \(Self.downloadLimit) downloads in progress")
            }
            downloads[item] = Download()
            queue.continuation.yield(item)
        }
        downloads[item]?.waiters += 1
        defer { leave(item) }
        await downloads[item]?.end.wait()
        guard let result = downloads[item]?.result else { throw CancellationError() }
        return try result.get()
    }

    /// Returns the container images that a cached index lists for the architectures of hosts.
    nonisolated func variants(of item: ContentItem) async throws -> [ContentItem] {
        guard case .image(let repository, let reference) = item else { return [] }
        let platforms = Architecture.allCases.map(\.platform)
        let entries = try await registry.manifest(reference, in: repository)?.manifests ?? []
        return entries.filter { $0.isFor(platforms) }.map { ContentItem.image(repository, .digest($0.digest)) }
    }

    /// How much of the blob that is being downloaded for an item has arrived; `nil` if there is none.
    public func percent(of item: ContentItem) -> Int? { downloads[item]?.percent }

    /// Returns the content of a layer. A damaged copy is removed, so that the next call fetches it again.
    public nonisolated func layerContent(_ reference: BlobReference) async throws -> [UInt8] {
        let repository = ContentItem.Area.layers.repository
        guard let digest = Digest(reference.digest), try await fetch(.blob(digest, .layers)) else {
            throw StatusError(.notFound, "neither the site nor the hub has the layer content \(reference.digest)")
        }
        do {
            return try await registry.bytes(ofBlob: digest, in: repository, limit: reference.size)
        } catch let error as StatusError {
            try Task.checkCancellation()
            try await registry.removeBlob(digest, in: repository)
            throw error
        }
    }

    /// Removes all other content, unless a download is in progress or the cache was used within `idleTime`.
    ///
    /// - Returns: Whether only `items` are left.
    func removeAll(except items: Set<ContentItem>, ifIdleFor idleTime: Duration) async throws -> Bool {
        if kept == items { return true }
        guard downloads.isEmpty, removal == nil, time.uptime - lastUse >= idleTime else { return false }
        let end = Signal()
        removal = end
        defer {
            removal = nil
            end.send()
        }
        try await BackgroundPriority.run { [registry] in try await registry.removeAll(except: items) }
        kept = items
        return true
    }

    private func untilRemovalEnds() async throws {
        while let removal {
            // A cancelled task does not suspend below, and would spin.
            try Task.checkCancellation()
            await removal.wait()
        }
    }

    private func leave(_ item: ContentItem) {
        downloads[item]?.waiters -= 1
        downloads[item]?.leftAt = time.uptime
        forgetIfUnused(item)
    }

    private func forgetIfUnused(_ item: ContentItem) {
        if let download = downloads[item], download.result != nil, download.waiters == 0 { downloads[item] = nil }
    }

    private func download(_ item: ContentItem) async {
        let fetch: @Sendable () async throws -> Bool = { [self, fetcher] in
            try await transfer { try await fetcher.fetch(item) { await self.record($0, of: item) } }
        }
        let abandon: @Sendable () async throws -> Bool = { try await self.untilAbandoned(item) }
        do {
            let exists = try await firstResult(of: [fetch, abandon])
            downloads[item]?.result = .success(exists)
        } catch {
            logger.debug("cannot fetch content", metadata: ["item": "\(item)", "error": "\(error)"])
            downloads[item]?.result = .failure(error)
        }
        (kept, lastUse) = (nil, time.uptime)
        downloads[item]?.end.send()
        forgetIfUnused(item)
    }

    private func record(_ percent: Int, of item: ContentItem) { downloads[item]?.percent = percent }

    private func untilAbandoned(_ item: ContentItem) async throws -> Bool {
        while let download = downloads[item] {
            if download.waiters == 0, time.uptime - download.leftAt >= Self.abandonAfter { break }
            try await time.sleep(for: .seconds(60))
        }
        throw StatusError(.timeout, "the download of \(item) was no longer needed")
    }
}
