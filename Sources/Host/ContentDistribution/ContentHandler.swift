import APIServer
import CorbelAPI
import Effects
import OCI
import Registry

/// The pull side of the OCI distribution API over the host's cache. It fetches what the cache lacks before it responds.
struct ContentHandler: RequestHandler {
    enum Audience: Sendable {
        /// This host's containerd, which names the image's registry in the parameter `ns`. Other clients on the host,
        /// such as cosign, start the repository with the registry. Both read only container images and attachments.
        case containerRuntime
        /// The site's other hosts, whose permissions the function checks.
        case peers(allows: @Sendable (_ host: String, ContentItem, _ isCached: Bool) async throws -> Bool)
    }

    /// The value of `Cache-Control` with which a peer asks only for what the cache has.
    static let onlyIfCached = "only-if-cached"
    /// How long a peer waits for a download or for its next chunk. It is less than the peer's timeout.
    private static let longestWait = Duration.seconds(20)
    /// The bytes per second at which all peers together receive OS images: 400 Mbit/s. That leaves most of a
    /// gigabit link, and of the disk at both ends, to the datastore.
    private static let systemRate = 50_000_000.0

    private let cache: ContentCache
    private let audience: Audience
    private let time: any TimeSource
    private let systemBandwidth: RateLimiter

    init(cache: ContentCache, audience: Audience, time: any TimeSource) {
        self.cache = cache
        self.audience = audience
        self.time = time
        systemBandwidth = RateLimiter(Self.systemRate / 10, perSecond: Self.systemRate, time: time)
    }

    func handle(_ original: APIRequest) async -> APIResponse {
        var request = original
        if case .containerRuntime = audience {
            let registry = request.parameter("ns").map { $0.lowercased().replacing(":", with: "_") + "/" } ?? ""
            let path = request.path.dropFirst(RegistryHandler.pathPrefix.count)
            let area = ContentItem.Area.images.rawValue
            if !path.isEmpty { request.path = "\(RegistryHandler.pathPrefix)\(area)/\(registry)\(path)" }
        }
        let mayFetch = request.header("cache-control") != Self.onlyIfCached
        let response = await RegistryHandler(source: cache.registry) { access, user in
            if access != .signIn { try await prepare(Self.item(of: access), for: user, mayFetch: mayFetch) }
        }.handle(request)
        let isSystem = request.path.hasPrefix("\(RegistryHandler.pathPrefix)\(ContentItem.Area.systems.rawValue)/")
        guard isSystem, case .content(let content) = response else { return response }
        return .content(limited(content))
    }

    private func limited(_ content: APIResponse.Content) -> APIResponse.Content {
        var limited = content
        limited.read = { offset in
            let chunk = try await content.read(offset)
            if let delay = systemBandwidth.reserve(Double(chunk.count), of: "", limit: Self.longestWait) {
                try await time.sleep(for: delay)
            }
            return chunk
        }
        return limited
    }

    private static func item(of access: RegistryAccess) throws -> ContentItem {
        switch (access, access.repository.flatMap { ContentItem.Area(rawValue: $0.project) }) {
        case (.pullManifest(let reference, let repository), .images?): .image(repository, reference)
        case (.pullBlob(let digest, _), let area?): .blob(digest, area)
        // Only after a 404 does a client look for the referrers of an image under their tag.
        case (.list, _): throw StatusError(.notFound, "a host lists neither tags nor referrers")
        default: throw StatusError(.forbidden, "a host serves only manifests and blobs, and only for reading")
        }
    }

    /// Fetches an image as a whole when its manifest is requested.
    private func prepareForHost(_ item: ContentItem) async throws {
        guard case .image(_, let reference) = item else {
            _ = try await cache.contains(item)
            return
        }
        do {
            _ = try await cache.fetch(item)
        } catch let error as StatusError where AttachmentTag(reference.description) != nil {
            // A verifier tries each form of signature in turn, and may give up at any other error.
            throw StatusError(.notFound, "the site lacks \(item), and cannot get it now: \(error.message)")
        }
    }

    /// Authorizes a request, and fetches its item.
    private func prepare(_ item: ContentItem, for user: UserInfo, mayFetch: Bool) async throws {
        guard case .peers(let allows) = audience else { return try await prepareForHost(item) }
        guard !user.isAnonymous else { throw StatusError(.unauthorized, "a host's certificate is required") }
        let isCached = try await cache.contains(item)
        guard try await allows(user.name, item, isCached || !mayFetch) else {
            throw StatusError(.forbidden, "\(user.name) may not read \(item) from this host")
        }
        guard mayFetch else { return }
        let fetch: @Sendable () async throws -> Bool = { try await cache.fetch(item) }
        let timeout: @Sendable () async throws -> Bool = {
            try await time.sleep(for: Self.longestWait)
            throw StatusError(.tooManyRequests, "\(item) is still being fetched")
        }
        _ = try await firstResult(of: [fetch, timeout])
    }
}
