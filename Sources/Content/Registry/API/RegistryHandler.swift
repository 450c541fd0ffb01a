public import APIServer
public import ContentStore
public import CorbelAPI
public import OCI

/// The OCI distribution API, version 1.1, below `/v2/`.
public struct RegistryHandler: RequestHandler {
    /// Throws `unauthorized` or `forbidden` unless the user may do this.
    public typealias Authorization = @Sendable (RegistryAccess, UserInfo) async throws -> Void

    public static let pathPrefix = APIRequest.registryPrefix
    static let versionField = (name: "docker-distribution-api-version", value: "registry/2.0")

    let source: any ContentSource
    /// `nil` if the handler only serves pulls.
    let registry: Registry?
    let projects: @Sendable () async throws -> [String]
    let authorize: Authorization
    /// Without a policy, whoever is authorized may push and delete anything.
    public var policy: (any RegistryPolicy)?
    /// Returns the manifest that a user gets for a tag, wherever the tag points now; `nil` to follow the tag.
    public var pin: @Sendable (_ tag: String, Repository, UserInfo) async throws -> Digest? = { _, _, _ in nil }

    /// Creates a handler that serves the blobs, manifests and tags of `source`, and refuses everything else.
    public init(source: any ContentSource, authorize: @escaping Authorization) {
        self.source = source
        registry = nil
        projects = { [] }
        self.authorize = authorize
    }

    /// Creates a handler of the whole API.
    ///
    /// - Parameter projects: Returns the projects for the catalog, which shows those that the user may list.
    public init(
        registry: Registry, projects: @escaping @Sendable () async throws -> [String],
        authorize: @escaping Authorization
    ) {
        source = registry
        self.registry = registry
        self.projects = projects
        self.authorize = authorize
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        do {
            let route = try RegistryRoute(path: request.path)
            guard let access = route.access(for: request.method) else { throw Self.unsupported(request) }
            try await authorize(access, request.user)
            return try await respond(to: request, route)
        } catch let error as RegistryError {
            return error.response
        } catch let error as StatusError {
            return RegistryError(error).response
        } catch {
            return RegistryError(500, .unknown, "unexpected error: \(error)").response
        }
    }

    public func refuse(_ request: APIRequest, because error: StatusError) async -> APIResponse {
        RegistryError(error).response
    }

    private func respond(to request: APIRequest, _ route: RegistryRoute) async throws -> APIResponse {
        let isRead = ["GET", "HEAD"].contains(request.method)
        switch route {
        case .base: return Self.response(200, body: Array("{}".utf8))
        case .blob(let digest, let repository) where isRead:
            // A client that finds a blob does not push it, and relies on it staying. Pulls work on a full disk too.
            if let registry, request.method == "HEAD", await allows(.push(repository), request.user) {
                _ = try? await registry.retain(digest, in: repository)
            }
            return try await blob(digest, in: repository, request)
        case .manifest(.tag(let tag), let repository) where isRead:
            let digest = try await pin(tag, repository, request.user)
            return try await manifest(digest.map(ManifestReference.digest) ?? .tag(tag), in: repository)
        case .manifest(let reference, let repository) where isRead: return try await manifest(reference, in: repository)
        case .tags(let repository): return try await tags(in: repository, request)
        default: break
        }
        guard let registry else { throw Self.unsupported(request) }
        let writer = RegistryWriter(registry: registry, request: request, policy: policy)
        switch route {
        case .catalog: return try await catalog(of: registry, request)
        case .referrers(let digest, let repository):
            return try await referrers(of: digest, in: repository, registry, request)
        case .blob(let digest, let repository): return try await writer.deleteBlob(digest, in: repository)
        case .manifest(let reference, let repository) where request.method == "PUT":
            return try await writer.putManifest(reference, in: repository)
        case .manifest(let reference, let repository): return try await writer.deleteManifest(reference, in: repository)
        case .newUpload(let repository): return try await writer.startUpload(in: repository)
        case .upload(let id, let repository): return try await writer.continueUpload(id, in: repository)
        case .base, .tags: throw Self.unsupported(request)
        }
    }

    func allows(_ access: RegistryAccess, _ user: UserInfo) async -> Bool {
        (try? await authorize(access, user)) != nil
    }

    private static func unsupported(_ request: APIRequest) -> RegistryError {
        // A client takes 404 for a registry without the referrers API, and then looks for a tag.
        RegistryError(
            request.method == "GET" ? 404 : 405, .unsupported, "\(request.method) is not supported at this path")
    }

    static func response(
        _ status: Int, _ fields: [(name: String, value: String)] = [], type: String = "application/json",
        body: [UInt8] = []
    ) -> APIResponse {
        var document = APIResponse.Document(status: status, contentType: type, body: body)
        document.fields = fields + [versionField]
        return .document(document)
    }
}
