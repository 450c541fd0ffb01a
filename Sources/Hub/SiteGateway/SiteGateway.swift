public import APIServer
import CorbelAPI
public import Effects
public import History
public import HostRegistration
import Operations
public import ResourceClient

/// Acts at a site for a user of the hub, through the connection that the site holds. ``GatewayPath`` has its paths.
///
/// Whatever a site sends is untrusted, so no response of the gateway has a type that a browser would run.
public struct SiteGateway: RequestHandler {
    let connections: SiteConnectionHandler
    let authorizer: any Authorizer
    /// The hub's own client. The gateway reads objects with it once the user is authorized.
    let client: any ResourceClient
    let timeline: TimelineWriter
    let recordings: ShellRecordings
    let time: any TimeSource
    let random: any RandomSource
    let tunnels: SiteTunnels
    let cache = ResponseCache()
    let grants = ServiceGrants()
    /// Each request to a site holds its response in memory, and one of the user's connections to that site.
    let requests = FairSemaphore(width: 36, clientWidth: 6, capacity: 2000)
    /// Returns whether the session, the key or the token that a user has presented earlier is still valid.
    public var isCurrent: @Sendable (UserInfo) async throws -> Bool = { _ in true }
    /// The DNS domain below which each web service gets an origin of its own; `nil` if there is none.
    public var servicesDomain: String?

    /// - Parameter api: The hub's objects behind the audit log, at which users request their certificates.
    public init(
        connections: SiteConnectionHandler, authorizer: any Authorizer, client: any ResourceClient,
        api: any RequestHandler, timeline: TimelineWriter, recordings: ShellRecordings, time: any TimeSource,
        random: any RandomSource
    ) {
        self.connections = connections
        self.authorizer = authorizer
        self.client = client
        self.timeline = timeline
        self.recordings = recordings
        self.time = time
        self.random = random
        tunnels = SiteTunnels(connections: connections, api: api, time: time)
    }

    /// Keeps the tunnels to sites open, and forgets what has expired, until it is cancelled.
    public func run() async throws { try await runTogether([tunnels.run, recordings.run]) }

    public func handle(_ request: APIRequest) async -> APIResponse {
        await .catching { try await respond(to: request) }
    }

    private func respond(to request: APIRequest) async throws -> APIResponse {
        let path = request.path.dropFirst(GatewayPath.prefix.count).split(separator: "/").map(String.init)
        guard path.count >= 3, !path.contains("."), !path.contains("..") else { throw StatusError.noSuchPath }
        let (rest, isPost) = (Array(path.dropFirst(3)), request.method == "POST")
        let host = EdgeHost.key(namespace: path[1], name: path[2])
        // A bad ID must not be found only after the host has acted.
        if ["hosts", "pods", "screens"].contains(path[0]) { try SiteConnectionHandler.checkID(of: request) }
        func site() async throws -> Site { try await self.site(path[1], path[2], for: request) }
        switch (path[0], rest.count) {
        case ("clusters", 1...) where request.header("upgrade") != nil:
            return try await upgrade(request, to: rest, at: site())
        case ("clusters", 1...) where request.isOpenEnded: return try await stream(request, to: rest, at: site())
        case ("clusters", 1...): return try await forward(request, to: rest, at: site())
        case ("hosts", 1) where isPost: return try await connect(request, to: rest[0], of: host)
        case ("recordings", 0...1) where request.method == "GET":
            try await require("get", "shell", of: host, for: request.user)
            let project = try await client.find(Namespace.self, namespace: "", name: host.namespace)
            return try await recordings.response(
                of: host, name: rest.first, since: project?.creationTimestamp ?? time.now,
                before: request.parameter("before"))
        case ("pods", 3) where isPost && ["log", "exec"].contains(rest[2]):
            let pod = Pod.key(namespace: rest[0], name: rest[1])
            return try await rest[2] == "log" ? log(of: pod, request, at: site()) : shell(in: pod, request, at: site())
        case ("screens", 2) where isPost: return try await screen(of: rest[1], in: rest[0], request, at: site())
        case ("uploads", 2) where isPost: return try await upload(to: rest[1], in: rest[0], request, at: site())
        case ("services", 2) where isPost: return try await grant(rest[1], in: rest[0], request, at: site())
        default: throw StatusError.noSuchPath
        }
    }

    /// Returns a site with the highest role that the request's user may have there.
    func site(_ namespace: String, _ name: String, for request: APIRequest) async throws -> Site {
        let key = EdgeCluster.key(namespace: namespace, name: name)
        let mayAdminister = await refusal(Site.Role.admin.verb, "kubeconfig", of: key, for: request.user) == nil
        let isAdministrator = mayAdminister && !request.user.isReadOnly
        if !isAdministrator { try await require(Site.Role.view.verb, "kubeconfig", of: key, for: request.user) }
        return Site(
            cluster: EdgeCluster(try await client.get(key)), role: isAdministrator ? .admin : .view, origin: request)
    }

    /// Returns the check that ends a connection to a site when its user has lost the role.
    func check(of site: Site) -> SiteConnectionHandler.AccessCheck {
        { await refusal(site.role.verb, "kubeconfig", of: site.cluster.key, for: $0) }
    }

    func require(_ verb: String, _ subresource: String, of key: ObjectKey, for user: UserInfo) async throws {
        if let error = await refusal(verb, subresource, of: key, for: user) { throw error }
    }

    /// - Parameter key: An EdgeCluster or an EdgeHost.
    func refusal(_ verb: String, _ subresource: String, of key: ObjectKey, for user: UserInfo) async -> StatusError? {
        let definition = key.kind == EdgeHost.groupKind ? EdgeHost.definition : EdgeCluster.definition
        let attributes = RequestAttributes(
            user: user, verb: verb, resource: definition.groupResource, subresource: subresource,
            namespace: key.namespace, name: key.name)
        return await authorizer.allows(attributes) && HostIdentity(user) == nil ? nil : attributes.forbiddenError
    }
}

/// A cluster's site, as one user reaches it.
struct Site: Sendable {
    typealias Role = CertificateSigningRequest.SiteRole

    /// Two requests with the same identity may share a certificate, and what was read with it.
    struct Identity: Hashable {
        let user: String
        let role: Role
        let clusterUID: String
    }

    let cluster: EdgeCluster
    let role: Role
    /// The user's request to the hub.
    let origin: APIRequest

    var user: String { origin.user.name }
    var identity: Identity { Identity(user: user, role: role, clusterUID: cluster.uid) }

    func requireAdministrator() throws {
        guard role != .admin else { return }
        if origin.user.isReadOnly { throw StatusError(.forbidden, "this kubeconfig is read-only") }
        throw StatusError(.forbidden, "you need the role edit in the project of \(cluster.name) for this")
    }
}

extension StatusError {
    static let noSuchPath = StatusError(.notFound, "the server could not find the requested resource")
}
