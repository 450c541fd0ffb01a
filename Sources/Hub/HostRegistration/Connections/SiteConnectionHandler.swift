public import APIServer
import CorbelAPI
public import Effects
public import ResourceClient

/// Relays connections between users and the API servers of their sites. Both sides dial out to the hub.
///
///     POST /connections/v1alpha1/clusters/NAMESPACE/NAME?id=ID   connects a user to the cluster's API server
///     GET  /connections/v1alpha1/clusters/NAMESPACE/NAME?id=ID   waits for a user, with the certificate of a host
///     POST /connections/v1alpha1/bytes?id=ID                     sends the body to the other end
///
/// The first two respond with what the other end sends, for as long as the connection lasts. Clients choose the ID, a
/// random string. The hub cannot read the bytes: TLS runs between the user and the API server.
public struct SiteConnectionHandler: RequestHandler {
    public static let pathPrefix = "/connections/v1alpha1/"
    public static let bytesPath = pathPrefix + "bytes"

    /// The maximum size of a request body in bytes: the window of an HTTP/2 stream.
    private static let chunkLimit = 64 << 10
    /// How long a user waits for a host. Hosts learn of the demand from their next heartbeat.
    private static let connectTimeout = Duration.seconds(60)

    private let connections: SiteConnections
    private let client: any ResourceClient
    private let authorizer: any Authorizer
    private let time: any TimeSource

    /// - Parameter client: A client that acts as the server itself.
    public init(
        _ connections: SiteConnections, client: any ResourceClient, authorizer: any Authorizer, time: any TimeSource
    ) {
        self.connections = connections
        self.client = client
        self.authorizer = authorizer
        self.time = time
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        do {
            return try await respond(to: request)
        } catch let error as StatusError {
            return .failure(error)
        } catch {
            return .failure(StatusError(.internalError, "unexpected error: \(error)"))
        }
    }

    private func respond(to request: APIRequest) async throws -> APIResponse {
        let id = request.query.first { $0.name == "id" }?.value ?? ""
        guard (16...64).contains(id.utf8.count) else {
            throw StatusError(.badRequest, "query parameter id: must be a random string of 16 to 64 bytes")
        }
        let caller = SiteConnections.Caller(user: request.user, id: id)
        let path = request.path.dropFirst(Self.pathPrefix.count).split(separator: "/").map(String.init)
        if request.method == "POST", path == ["bytes"] { return try await send(request, from: caller) }
        let isHost = HostIdentity(request.user) != nil
        guard path.count == 3, path[0] == "clusters", request.method == (isHost ? "GET" : "POST") else {
            throw StatusError(.notFound, "the server could not find the requested resource")
        }
        let cluster = EdgeCluster.key(namespace: path[1], name: path[2])
        if let error = await authorizationError(of: request.user, to: cluster) { throw error }
        return stream(try await isHost ? offer(to: cluster, by: caller) : connect(to: cluster, by: caller))
    }

    /// Returns why a user has no access to a site; `nil` if the user has.
    ///
    /// A user who may request a certificate from the site may connect to it. A host that may write the cluster's status
    /// may relay connections.
    private func authorizationError(of user: UserInfo, to cluster: ObjectKey) async -> StatusError? {
        let actions =
            HostIdentity(user) == nil
            ? CertificateSigningRequest.SiteRole.allCases.map { ($0.verb, "kubeconfig") } : [("update", "status")]
        var error: StatusError?
        for (verb, subresource) in actions {
            let attributes = RequestAttributes(
                user: user, verb: verb, resource: EdgeCluster.definition.groupResource, subresource: subresource,
                namespace: cluster.namespace, name: cluster.name)
            if await authorizer.allows(attributes) { return nil }
            error = attributes.forbiddenError
        }
        return error
    }

    // MARK: The two ends

    private func offer(to cluster: ObjectKey, by host: SiteConnections.Caller) throws -> SiteConnections.End {
        guard let end = connections.offer(to: cluster, by: host) else {
            throw StatusError(.conflict, "no user has requested a connection to \(cluster.name)")
        }
        return end
    }

    private func connect(to key: ObjectKey, by user: SiteConnections.Caller) async throws -> SiteConnections.End {
        let cluster = EdgeCluster(try await client.get(key))
        try connections.recordDemand(for: key, by: user.user.name)
        if let end = await acquire(to: key, by: user) { return end }
        let hosts = try await reachableHosts(of: cluster)
        let deadline = time.uptime + Self.connectTimeout
        while time.uptime < deadline {
            try await time.sleep(for: .milliseconds(100))
            if let end = await acquire(to: key, by: user) { return end }
        }
        throw StatusError(
            .timeout,
            "no connection to the site of \(key.name) was free within \(Self.connectTimeout.goNotation), although "
                + "these hosts are reachable: \(hosts.joined(separator: ", ")); too many are in use (one user gets at "
                + "most half), or the agent is older than the hub, has hub.connections set to false or "
                + "heartbeatSeconds to a minute or more, or is connected to another one of several hubs")
    }

    /// Acquires an idle connection. Its host may have been revoked since it offered the connection.
    private func acquire(to cluster: ObjectKey, by user: SiteConnections.Caller) async -> SiteConnections.End? {
        while let end = connections.acquire(to: cluster, by: user) {
            if await authorizationError(of: end.host, to: cluster) == nil { return end }
        }
        return nil
    }

    /// Returns the control-plane hosts of a cluster that are not unreachable.
    ///
    /// - Throws: `serviceUnavailable` if there are none.
    private func reachableHosts(of cluster: EdgeCluster) async throws -> [String] {
        var reachable: [String] = []
        var unreachable: [String] = []
        let members = cluster.controlPlaneMembers
        for host in try await client.find(EdgeHost.self, namespace: cluster.namespace, names: members) {
            let condition = host.condition(.reachable)
            if condition?.status == .isFalse {
                let since = condition?.lastTransitionTime.map { " since \($0)" } ?? ""
                unreachable.append("\(host.name) has been unreachable\(since)")
            } else {
                reachable.append(host.name)
            }
        }
        if !reachable.isEmpty { return reachable }
        let reason =
            unreachable.isEmpty ? "has no API server yet" : "is offline: \(unreachable.joined(separator: ", "))"
        throw StatusError(.serviceUnavailable, "the site of \(cluster.name) \(reason)")
    }

    /// Responds with what one end of a connection receives, for as long as its user has access.
    private func stream(_ end: SiteConnections.End) -> APIResponse {
        .stream(contentType: "application/octet-stream") { writer in
            defer { withExtendedLifetime(end) {} }
            let received = end.received
            writer.whenDisconnected { received.close() }
            while let chunk = await received.next(), await authorizationError(of: end.user, to: end.cluster) == nil {
                try await writer.write([chunk])
            }
        }
    }

    // MARK: Bytes

    private func send(_ request: APIRequest, from caller: SiteConnections.Caller) async throws -> APIResponse {
        guard (1...Self.chunkLimit).contains(request.body.count) else {
            throw StatusError(
                .badRequest, "the body has \(request.body.count) bytes, but must have 1 to \(Self.chunkLimit)")
        }
        guard let route = connections.route(of: caller) else { throw Self.closed }
        // A caller that loses access can no longer send or receive.
        if let error = await authorizationError(of: request.user, to: route.cluster) {
            route.connection.close()
            throw error
        }
        guard await route.destination.send(request.body) else { throw Self.closed }
        return .document(.init(body: JSONValue.object([:]).encoded))
    }

    private static let closed = StatusError(.gone, "the connection is closed")
}
