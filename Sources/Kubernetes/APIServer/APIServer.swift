import APIMachinery
public import CorbelAPI
public import Effects
public import ResourceClient
public import ResourceStore

/// The Kubernetes API on top of a store, independent of any transport: it turns requests into responses.
///
/// A transport authenticates the client, fills in an ``APIRequest`` and writes the ``APIResponse``. Code in the same
/// process uses ``client(as:)``, which applies the same rules without sockets.
///
/// This is a class because thousands of watches refer to it, and copies would account for most of their memory.
public final class APIServer: Sendable {
    /// The components and settings of a server.
    public struct Configuration: Sendable {
        public var registry: ResourceRegistry
        public var authorizer: any Authorizer
        public var plugins: [any AdmissionPlugin]
        /// Corbel's version, for `/version`.
        public var version: String
        /// Returns the user that a bearer token belongs to, for TokenReviews; returns `nil` or throws if the token
        /// is not valid.
        public var tokenReviewer: @Sendable (String) async throws -> UserInfo?
        /// Parses a YAML document; `nil` if bodies may only be JSON. The server does not link a YAML parser itself,
        /// because agents link the server.
        public var readYAML: (@Sendable (String) throws -> JSONValue)?

        public init(
            registry: ResourceRegistry, authorizer: any Authorizer, plugins: [any AdmissionPlugin] = [],
            version: String,
            tokenReviewer: @escaping @Sendable (String) async throws -> UserInfo? = { _ in nil },
            readYAML: (@Sendable (String) throws -> JSONValue)? = nil
        ) {
            self.registry = registry
            self.authorizer = authorizer
            self.plugins = plugins
            self.version = version
            self.tokenReviewer = tokenReviewer
            self.readYAML = readYAML
        }
    }

    let configuration: Configuration
    let service: ResourceService
    let discovery: Discovery
    let openAPI: OpenAPIDocuments
    let watchTimers: WatchTimers
    /// Serves the read-only kinds, whose objects are not in the store; `nil` if this is the server for those kinds.
    private let builtInObjectServer: APIServer?

    /// - Parameter index: An index of the same store, which several servers may share.
    public init(
        _ configuration: Configuration, store: any ResourceStore, index: ObjectIndex? = nil, clock: any TimeSource,
        random: any RandomSource
    ) {
        self.configuration = configuration
        service = ResourceService(
            store: store, registry: configuration.registry,
            plugins: [
                ConfigurationAdmission(), NamespaceAdmission(),
                SigningRequestAdmission(authorizer: configuration.authorizer),
            ]
                + configuration.plugins, clock: clock, random: random, index: index)
        discovery = Discovery(registry: configuration.registry)
        openAPI = OpenAPIDocuments(
            registry: configuration.registry, acceptsYAML: configuration.readYAML != nil)
        watchTimers = WatchTimers(time: clock)
        let builtInObjects = BuiltInObjectStore(registry: configuration.registry, beside: store, since: clock.now)
        builtInObjectServer = APIServer(
            configuration, service: service.over(builtInObjects), discovery: discovery, openAPI: openAPI,
            watchTimers: watchTimers)
    }

    private init(
        _ configuration: Configuration, service: ResourceService, discovery: Discovery, openAPI: OpenAPIDocuments,
        watchTimers: WatchTimers
    ) {
        self.configuration = configuration
        self.service = service
        self.discovery = discovery
        self.openAPI = openAPI
        self.watchTimers = watchTimers
        builtInObjectServer = nil
    }

    /// Ends watches that reach their time limit and sends bookmarks, until it is cancelled. The server also works
    /// without this task, but watches then have no timeout.
    public func run() async throws { try await watchTimers.run() }

    private func server(of definition: ResourceDefinition) -> APIServer {
        definition.isReadOnly ? builtInObjectServer ?? self : self
    }

    /// Returns a client of this server in the same process, which acts and is authorized as `user`.
    public func client(as user: UserInfo) -> any ResourceClient { InProcessClient(server: self, user: user) }

    /// Returns the response to a request. Errors become responses too.
    public func handle(_ request: APIRequest) async -> APIResponse {
        do {
            var request = request
            request.readYAML = configuration.readYAML
            try request.checkTimeout()
            let response = try await route(request)
            return request.wantsIndentation ? try response.indented() : response
        } catch let error as MethodNotAllowed {
            return error.response
        } catch let error as StatusError {
            return .failure(error)
        } catch is CancellationError {
            return .failure(StatusError(.timeout, "the request was cancelled"))
        } catch {
            return .failure(StatusError(.internalError, "unexpected error: \(error)"))
        }
    }

    private func route(_ request: APIRequest) async throws -> APIResponse {
        let segments = request.segments
        switch segments.first {
        case "api": return try await api(request, Array(segments.dropFirst()))
        case "apis": return try await apis(request, Array(segments.dropFirst()))
        case "openapi":
            try await authorizePath(request)
            guard ["GET", "HEAD"].contains(request.method) else { throw MethodNotAllowed.readOnly }
            guard let response = try openAPI.response(to: request) else { throw Self.noSuchPath }
            return response
        case "version" where segments.count == 1:
            try await authorizePath(request)
            return try document(request, ServerVersion(corbel: configuration.version).json)
        case "version" where segments.count == 2 && segments.last == "corbel":
            try await authorizePath(request)
            return try document(request, ServerVersion(corbel: configuration.version).capabilities)
        default:
            try await authorizePath(request)
            throw Self.noSuchPath
        }
    }

    private func authorizePath(_ request: APIRequest) async throws {
        try await authorize(PathAttributes(request))
    }

    static let noSuchPath = StatusError(.notFound, "the server could not find the requested resource")

    /// `/api`: the core group.
    private func api(_ request: APIRequest, _ segments: [String]) async throws -> APIResponse {
        if segments.isEmpty { return try await discoveryRoot(request, core: true) }
        return try await groupVersion(request, GroupVersion("", segments[0]), segments.dropFirst())
    }

    /// `/apis`: all other groups.
    private func apis(_ request: APIRequest, _ segments: [String]) async throws -> APIResponse {
        switch segments.count {
        case 0: return try await discoveryRoot(request, core: false)
        case 1:
            try await authorizePath(request)
            return try document(request, discovery.group(segments[0]))
        default: return try await groupVersion(request, GroupVersion(segments[0], segments[1]), segments.dropFirst(2))
        }
    }

    private func groupVersion(
        _ request: APIRequest, _ groupVersion: GroupVersion, _ segments: ArraySlice<String>
    ) async throws -> APIResponse {
        if segments.isEmpty {
            try await authorizePath(request)
            return try document(request, discovery.resourceList(groupVersion))
        }
        guard let path = ResourcePath(groupVersion: groupVersion, segments: segments) else { throw Self.noSuchPath }
        let resource = GroupResource(groupVersion.group, path.resource)
        if let review = configuration.registry.review(resource), review.version == groupVersion.version {
            return try await ReviewHandler(server: self, request: request, path: path, definition: review).respond()
        }
        guard let definition = configuration.registry[resource], definition.version == groupVersion.version else {
            // Authorize first, so that unauthorized users do not learn which resources exist.
            _ = try await authorize(
                RequestAttributes(
                    user: request.user, verb: request.method == "GET" ? "get" : request.method.lowercased(),
                    resource: resource, subresource: path.subresource, namespace: path.namespace, name: path.name))
            throw Self.noSuchPath
        }
        guard ProtobufBody.supports(definition), let view = ProtobufView(request) else {
            return try await respond(to: request, path, definition)
        }
        return try view.encode(try await respond(to: view.request, path, definition))
    }

    private func respond(
        to request: APIRequest, _ path: ResourcePath, _ definition: ResourceDefinition
    ) async throws -> APIResponse {
        if definition.group == APIGroup.events {
            return try await EventView(server: self, request: request, path: path).respond()
        }
        return try await ResourceHandler(
            server: server(of: definition), request: request, path: path, definition: definition
        ).respond()
    }

    /// Responds to a GET or HEAD with a document. Without a document, the path does not exist.
    private func document(_ request: APIRequest, _ json: JSONValue?) throws -> APIResponse {
        guard let json else { throw Self.noSuchPath }
        guard ["GET", "HEAD"].contains(request.method) else { throw MethodNotAllowed.readOnly }
        return .json(json)
    }

    /// Responds with aggregated discovery if the client accepts it, and with legacy discovery otherwise.
    private func discoveryRoot(_ request: APIRequest, core: Bool) async throws -> APIResponse {
        try await authorizePath(request)
        let wantsAggregated = MediaType.list(request.accept).contains {
            $0.name == "application/json" && $0.parameters["as"] == "APIGroupDiscoveryList"
                && $0.parameters["v"] == "v2"
        }
        if wantsAggregated, request.method == "GET" {
            let type = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
            return .json(discovery.aggregated(core: core), contentType: type)
        }
        return try document(request, core ? discovery.coreVersions : discovery.groupList)
    }
}
