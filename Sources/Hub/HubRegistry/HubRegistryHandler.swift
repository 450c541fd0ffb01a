public import APIServer
public import Administration
import Bundles
public import CorbelAPI
import Effects
import HostRegistration
import OCI
public import Registry
public import ResourceClient

/// `/v2/` at the hub: the distribution API with the hub's permissions and bandwidth limits, and the hub's own
/// operations on content.
public struct HubRegistryHandler: RequestHandler {
    private var distribution: RegistryHandler
    private let authorizer: RegistryAuthorizer
    private let collector: BlobCollector
    private let policy: ContentPolicy
    /// Deletions and the hub's own operations read much of a project into memory, so only a few run at a time.
    private let largeRequests = FairSemaphore(width: 4, clientWidth: 2, capacity: 1000)
    /// These last for as long as their client takes to send them, and must not keep anybody from freeing the disk.
    private let bundleRequests = FairSemaphore(width: 8, clientWidth: 1, capacity: 1000)
    private let bandwidth: ImageBandwidth
    private let client: any ResourceClient

    public init(
        registry: Registry, bandwidth: ImageBandwidth, client: any ResourceClient, authorizer: any Authorizer,
        patches: PatchService? = nil, imageRetention: Duration = Garbage.imageRetention
    ) {
        policy = ContentPolicy(registry: registry, client: client, authorizer: authorizer)
        let authorizer = RegistryAuthorizer(registry: registry, client: client, authorizer: authorizer)
        distribution = RegistryHandler(
            registry: registry, projects: { try await client.list(Namespace.self).map(\.name) },
            authorize: { access, user in
                try await authorizer.authorize(access, user)
                guard case .pullManifest(.tag(let tag), let repository) = access, HostIdentity(user) != nil else {
                    return
                }
                try await patches?.prepare(tag, in: repository)
            })
        self.authorizer = authorizer
        collector = BlobCollector(registry: registry, client: client, imageRetention: imageRetention)
        distribution.policy = policy
        distribution.pin = { tag, repository, user in
            guard let host = HostIdentity(user), AttachmentTag(tag) == nil else { return nil }
            return try await authorizer.hosts.pin(ofTag: tag, in: repository, for: host)
        }
        self.bandwidth = bandwidth
        self.client = client
    }

    /// Whether the audit log leaves out a request: the challenge with which clients start, and the steps of an upload
    /// before the one that stores the blob.
    public static func isRoutine(_ request: APIRequest, code: Int) -> Bool {
        request.path.hasPrefix(RegistryHandler.pathPrefix)
            && (code == 401 || code == 202 && ["POST", "PATCH"].contains(request.method))
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        guard !request.user.isAnonymous, request.method == "DELETE" || request.path.hasPrefix("/v2/_corbel/") else {
            return await respond(to: request)
        }
        let tenant = TenantName(ofUser: request.user.name).rawValue
        let requests = request.path == AdministrationClient.bundlePath ? bundleRequests : largeRequests
        guard await requests.enter(tenant) else {
            return .failure(
                StatusError(.tooManyRequests, "too many requests wait for the registry", retryAfter: .seconds(5)))
        }
        defer { requests.leave(tenant) }
        return await respond(to: request)
    }

    private func respond(to request: APIRequest) async -> APIResponse {
        do {
            switch (request.method, request.path) {
            case ("POST", Garbage.path): return try await collect(request)
            case ("POST", AdministrationClient.bundlePath): return try await acceptBundle(request)
            case ("GET", LostContent.path): return try await lostContent(request)
            default: break
            }
            let response = await distribution.handle(request)
            guard case .content(let content) = response, let host = HostIdentity(request.user) else { return response }
            return .content(bandwidth.limiting(content, for: host))
        } catch {
            return .failure(error as? StatusError ?? StatusError(.internalError, "unexpected error: \(error)"))
        }
    }

    public func refuse(_ request: APIRequest, because error: StatusError) async -> APIResponse {
        await distribution.refuse(request, because: error)
    }

    private func collect(_ request: APIRequest) async throws -> APIResponse {
        let project = request.parameter("project")
        try await authorizer.require("delete", in: project ?? "", request.user)
        func duration(_ name: String) throws -> Duration? {
            guard let text = request.parameter(name) else { return nil }
            if let seconds = UInt32(text) { return .seconds(seconds) }
            throw StatusError(.badRequest, "query parameter \(name): \"\(text)\" is not a number of 0 or more")
        }
        var collector = collector
        if let retention = try duration("imageRetentionSeconds") { collector.imageRetention = retention }
        var images: [String] = []
        let garbage = try await collector.collect(
            in: project, gracePeriod: try duration("gracePeriodSeconds") ?? Garbage.gracePeriod,
            isDryRun: request.parameter("dryRun") != nil
        ) { images.append($0) }
        let json: JSONValue = ["blobs": .array(garbage.map(\.json)), "images": JSONValue(images.sorted())]
        return .document(.init(body: json.encoded))
    }

    private func acceptBundle(_ request: APIRequest) async throws -> APIResponse {
        let project = try Self.project(of: request) ?? "default"
        try await authorizer.authorize(.push(.content(of: project)), request.user)
        var body = request.body
        let limit = BundleReceipt.documentLimit * 3 / 2
        while body.count <= limit, let chunk = try await request.streamedBody?() { body += chunk }
        guard let part = try? JSONValue(parsing: body, limits: JSONLimits(depth: 4, bytes: limit)) else {
            throw StatusError(.badRequest, "the body must be a JSON document of at most \(limit >> 20) MiB")
        }
        let receipt = try await policy.accept(part, in: project)
        let json: JSONValue = ["digest": .string(receipt.digest.description), "keyID": .string(receipt.keyID)]
        return .document(.init(body: json.encoded))
    }

    private func lostContent(_ request: APIRequest) async throws -> APIResponse {
        let project = try Self.project(of: request)
        try await authorizer.authorize(project.map { .list(.content(of: $0)) } ?? .signIn, request.user)
        var found: [LostContent] = []
        for name in try await client.list(Namespace.self).map(\.name) where project == nil || name == project {
            guard (try? await authorizer.require("get", in: name, request.user)) != nil else { continue }
            found += try await LostContentSearch(in: name, client: client, registry: policy.registry).found
        }
        let json: JSONValue = ["items": .array(found.map(\.json))]
        return .document(.init(body: json.encoded))
    }

    private static func project(of request: APIRequest) throws -> String? {
        guard let name = request.parameter("project") else { return nil }
        if Repository(name)?.project == name { return name }
        throw StatusError(.badRequest, "query parameter project: \"\(name)\" is not the name of a project")
    }
}
