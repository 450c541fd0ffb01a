public import APIServer
public import CorbelAPI
public import Effects
public import HubSync

/// Relays connections between users and the API servers of their sites. Both sides dial out to the hub.
///
///     POST /connections/v1alpha1/clusters/NAMESPACE/NAME?id=ID   connects a user to the cluster's API server
///     GET  /connections/v1alpha1/clusters/NAMESPACE/NAME?id=ID   opens a host's end; 409 for all but the first
///     GET  /connections/v1alpha1/hosts/NAMESPACE/NAME?id=ID      opens a host's end for one of its own services
///     POST /connections/v1alpha1/bytes?id=ID                     sends the body to the other end
///
/// The first three respond with what the other end sends, for as long as the connection lasts. A user chooses its ID, a
/// random string; hosts get theirs in a `connect` message. The hub cannot read the bytes: TLS runs between the user and
/// the API server.
public struct SiteConnectionHandler: RequestHandler {
    public static let pathPrefix = "/connections/v1alpha1/"
    public static let bytesPath = pathPrefix + "bytes"

    /// Returns why a user has no access; `nil` if the user has.
    public typealias AccessCheck = @Sendable (UserInfo) async -> StatusError?

    /// How long a user waits for a host.
    static let connectTimeout = Duration.seconds(10)

    private let connections = SiteConnections()
    private let messenger: SiteMessenger
    private let authorizer: any Authorizer

    public init(_ messenger: SiteMessenger, authorizer: any Authorizer) {
        self.messenger = messenger
        self.authorizer = authorizer
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        await .catching { try await respond(to: request) }
    }

    private func respond(to request: APIRequest) async throws -> APIResponse {
        let caller = try Self.caller(of: request)
        let path = request.path.dropFirst(Self.pathPrefix.count).split(separator: "/").map(String.init)
        if request.method == "POST", path == ["bytes"] { return try await send(request, from: caller) }
        let isHost = HostIdentity(request.user) != nil
        guard path.count == 3, path[0] == "clusters" || path[0] == "hosts" && isHost,
            request.method == (isHost ? "GET" : "POST")
        else { throw StatusError(.notFound, "the server could not find the requested resource") }
        let kind = path[0] == "hosts" ? EdgeHost.groupKind : EdgeCluster.groupKind
        let target = ObjectKey(kind, namespace: path[1], name: path[2])
        let check: AccessCheck = { await authorizationError(of: $0, to: target) }
        if let error = await check(request.user) { throw error }
        let end = try await isHost ? connections.claim(of: target, by: caller) : connect(to: target, by: caller, check)
        return .stream(contentType: "application/octet-stream") {
            try await Self.pass(end, to: $0, request.user, check)
        }
    }

    /// - Throws: `badRequest` unless a request has a valid ID of a connection.
    public static func checkID(of request: APIRequest) throws { _ = try caller(of: request) }

    private static func caller(of request: APIRequest) throws -> SiteConnections.Caller {
        let id = request.parameter("id") ?? ""
        guard (16...64).contains(id.utf8.count) else {
            throw StatusError(.badRequest, "query parameter id: must be a random string of 16 to 64 bytes")
        }
        return SiteConnections.Caller(name: request.user.name, id: id)
    }

    /// Returns why a user has no access to a site; `nil` if the user has.
    ///
    /// A user who may request a certificate from the site may connect to it. A host that may write the status of the
    /// cluster, or of the EdgeHost, may open its end.
    private func authorizationError(of user: UserInfo, to target: ObjectKey) async -> StatusError? {
        let definition = target.kind == EdgeHost.groupKind ? EdgeHost.definition : EdgeCluster.definition
        let actions =
            HostIdentity(user) == nil
            ? CertificateSigningRequest.SiteRole.allCases.map { ($0.verb, "kubeconfig") } : [("update", "status")]
        var error: StatusError?
        for (verb, subresource) in actions {
            let attributes = RequestAttributes(
                user: user, verb: verb, resource: definition.groupResource, subresource: subresource,
                namespace: target.namespace, name: target.name)
            if await authorizer.allows(attributes) { return nil }
            error = attributes.forbiddenError
        }
        return error
    }

    // MARK: Ends at the hub

    /// Connects the hub itself to a site's API server, on behalf of a user. The caller checks the user's access.
    ///
    /// - Throws: `serviceUnavailable` or `timeout` if no host takes the connection.
    public func open(toSiteOf cluster: ObjectKey, for user: String) async throws -> ByteConnection {
        try await connect(to: cluster, by: .init(name: user, id: messenger.peers.makeID()), { _ in nil }).bytes
    }

    /// Connects the hub itself to a service of a host, like ``open(toSiteOf:for:)``.
    public func open(_ service: HostService, of host: ObjectKey, for user: String) async throws -> ByteConnection {
        let id = messenger.peers.makeID()
        let connection = SiteConnections.Connection(id: id, target: host, user: .init(name: user, id: id))
        let end = try connections.open(connection)
        switch try await messenger.offer(
            .serve(service, id: id), to: host, until: connection.claim, timeout: Self.connectTimeout)
        {
        case .claimed: return end.bytes
        case .offline:
            throw StatusError(
                .serviceUnavailable, "\(host.name) is not connected to the hub; check its power and its network")
        case .unclaimed:
            throw StatusError(
                .timeout,
                "\(host.name) has not responded within \(Self.connectTimeout.goNotation); check that it is "
                    + "online, that its agent is as new as the hub, and that hub.connections is not false there")
        }
    }

    /// Responds to a user's request with a connection whose other end is `serve`.
    ///
    /// - Parameters:
    ///   - target: The EdgeCluster or EdgeHost towards whose limit the connection counts.
    ///   - check: Ends the connection once the user has lost access.
    public func accept(
        _ request: APIRequest, about target: ObjectKey, check: @escaping AccessCheck,
        serve: @escaping @Sendable (ByteConnection) async throws -> Void
    ) throws -> APIResponse {
        let connection = SiteConnections.Connection(
            id: messenger.peers.makeID(), target: target, user: try Self.caller(of: request), refusal: check)
        let end = try connections.open(connection)
        let other = try connections.claim(of: target, by: .init(name: HubPeerHandler.user.name, id: connection.id))
        return .stream(contentType: "application/octet-stream") { writer in
            try await withThrowingTaskGroup(of: Void.self) { group in
                defer { group.cancelAll() }
                group.addTask {
                    defer { connection.close() }
                    try await serve(other.bytes)
                }
                try await Self.pass(end, to: writer, request.user, check)
            }
        }
    }

    // MARK: Ends of clients

    private func connect(
        to cluster: ObjectKey, by user: SiteConnections.Caller, _ check: @escaping AccessCheck
    ) async throws -> SiteConnections.End {
        let connection = SiteConnections.Connection(
            id: messenger.peers.makeID(), target: cluster, user: user, refusal: check)
        let end = try connections.open(connection)
        let message = HubMessage.connect(cluster: cluster.name, id: connection.id)
        switch try await messenger.offer(message, to: cluster, until: connection.claim, timeout: Self.connectTimeout) {
        case .claimed: return end
        case .offline:
            throw StatusError(
                .serviceUnavailable,
                "no control-plane host of \(cluster.name) is connected to the hub; run `corbel get edgehosts -n "
                    + "\(cluster.namespace)` to see which hosts are reachable")
        case .unclaimed:
            throw StatusError(
                .timeout,
                "no host of \(cluster.name) has taken the connection within \(Self.connectTimeout.goNotation); check "
                    + "that the site is online and has an API server, and that hub.connections is not false there")
        }
    }

    /// Writes what one end of a connection receives, for as long as its user has access.
    private static func pass(
        _ end: SiteConnections.End, to writer: any LineWriter, _ user: UserInfo, _ check: AccessCheck
    ) async throws {
        defer { withExtendedLifetime(end) {} }
        let received = end.received
        writer.whenDisconnected { received.close() }
        while let chunk = await received.next(), await check(user) == nil { try await writer.write([chunk]) }
    }

    // MARK: Bytes

    private func send(_ request: APIRequest, from caller: SiteConnections.Caller) async throws -> APIResponse {
        guard (1...ByteConnection.chunkLimit).contains(request.body.count) else {
            throw StatusError(
                .badRequest, "the body has \(request.body.count) bytes, but must have 1 to \(ByteConnection.chunkLimit)"
            )
        }
        guard let connection = connections.connection(of: caller) else { throw Self.closed }
        // A caller that loses access can no longer send or receive.
        let isUser = caller == connection.user
        if let error = await isUser
            ? connection.refusal(request.user) : authorizationError(of: request.user, to: connection.target)
        {
            connection.close()
            throw error
        }
        let destination = isUser ? connection.toHost : connection.toUser
        guard await destination.send(request.body) else { throw Self.closed }
        return .document(.init(body: JSONValue.object([:]).encoded))
    }

    private static let closed = StatusError(.gone, "the connection is closed")
}
