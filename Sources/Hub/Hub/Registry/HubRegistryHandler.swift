import APIServer
import Administration
import CorbelAPI
import HostRegistration
import Registry
import ResourceClient
import Synchronization

/// `/v2/` at the hub: the distribution API with the hub's permissions and bandwidth limits, and garbage collection.
struct HubRegistryHandler: RequestHandler {
    private let distribution: RegistryHandler
    private let authorizer: RegistryAuthorizer
    private let collector: BlobCollector
    private let bandwidth: ImageBandwidth
    private let client: any ResourceClient

    init(registry: Registry, bandwidth: ImageBandwidth, client: any ResourceClient, authorizer: any Authorizer) {
        let authorizer = RegistryAuthorizer(registry: registry, client: client, authorizer: authorizer)
        distribution = RegistryHandler(
            registry: registry, projects: { try await client.list(Namespace.self).map(\.name) },
            authorize: { try await authorizer.authorize($0, $1) })
        self.authorizer = authorizer
        collector = BlobCollector(registry: registry, client: client)
        self.bandwidth = bandwidth
        self.client = client
    }

    /// Whether the audit log leaves out a request: the challenge with which clients start, and the steps of an upload
    /// before the one that stores the blob.
    static func isRoutine(_ request: APIRequest, code: Int) -> Bool {
        request.path.hasPrefix(RegistryHandler.pathPrefix)
            && (code == 401 || code == 202 && ["POST", "PATCH"].contains(request.method))
    }

    func handle(_ request: APIRequest) async -> APIResponse {
        do {
            if request.path == Garbage.path, request.method == "POST" { return try await collect(request) }
            let response = await distribution.handle(request)
            guard bandwidth.isLimited, case .content(let content) = response,
                let site = try await site(of: request.user)
            else { return response }
            return .content(limited(content, to: site))
        } catch {
            return .failure(error as? StatusError ?? StatusError(.internalError, "unexpected error: \(error)"))
        }
    }

    func refuse(_ request: APIRequest, because error: StatusError) async -> APIResponse {
        await distribution.refuse(request, because: error)
    }

    private func collect(_ request: APIRequest) async throws -> APIResponse {
        guard !request.isCrossOrigin else {
            throw StatusError(.forbidden, "pages of other sites may not collect blobs")
        }
        let project = request.parameter("project")
        try await authorizer.require("delete", in: project ?? "", request.user)
        let text = request.parameter("gracePeriodSeconds") ?? "\(Garbage.gracePeriod.components.seconds)"
        guard let seconds = UInt32(text) else {
            throw StatusError(
                .badRequest, "query parameter gracePeriodSeconds: \"\(text)\" is not a number of 0 or more")
        }
        let garbage = try await collector.collect(
            in: project, gracePeriod: .seconds(seconds), isDryRun: request.parameter("dryRun") != nil)
        let json: JSONValue = ["blobs": .array(garbage.map(\.json))]
        return .document(.init(body: json.encoded))
    }

    /// Returns the key of the per-site rate limit, a host's cluster; `nil` for any other user.
    private func site(of user: UserInfo) async throws -> String? {
        guard let identity = HostIdentity(user) else { return nil }
        let host = try await client.find(EdgeHost.self, namespace: identity.namespace, name: identity.name)
        return "\(identity.namespace)/\(host?.consumerCluster ?? "")"
    }

    private func limited(_ content: APIResponse.Content, to site: String) -> APIResponse.Content {
        let unsent = Mutex<ArraySlice<UInt8>>([])
        var limited = content
        limited.read = { [bandwidth] offset in
            var bytes = unsent.withLock { $0 }
            if bytes.isEmpty { bytes = try await content.read(offset)[...] }
            let chunk = Array(bytes.prefix(ImageBandwidth.chunkSize))
            unsent.withLock { [bytes] in $0 = bytes.dropFirst(chunk.count) }
            try await bandwidth.wait(toSend: chunk.count, to: site)
            return chunk
        }
        return limited
    }
}
