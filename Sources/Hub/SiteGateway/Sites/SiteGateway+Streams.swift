import APIServer
import CorbelAPI
import Effects
import History
import Networking

/// The requests of `kubectl` and `helm` that last: watches, logs, `exec`, `attach` and `port-forward`.
extension SiteGateway {
    /// How long such a request can outlast its user's access.
    private static let accessCheckInterval = Duration.seconds(5)

    /// Forwards a request whose response is sent as it arrives.
    func stream(_ request: APIRequest, to path: [String], at site: Site) async throws -> APIResponse {
        let headers = (request.forSite + [("accept-encoding", "identity")]).map { HTTPRequest.Header($0, $1) }
        let (tunnel, response) = try await withTunnel(to: site) { tunnel in
            let url = tunnel.url + Self.target(path, request.query)
            return (tunnel, try await tunnel.http.open(HTTPRequest("GET", url, headers: headers)))
        }
        var head = HTTPResponse(status: response.status, headers: response.headers)
        guard response.status == 200 else {
            guard (200...599).contains(response.status) else { throw Self.invalidStatus }
            head.body = try await response.body.first { _ in true } ?? []
            return .document(Self.document(of: head))
        }
        return .stream(contentType: Self.harmlessType(head.header("content-type"))) { writer in
            defer { withExtendedLifetime(tunnel) {} }
            let chunks = BytePipe()
            writer.whenDisconnected { chunks.close() }
            try await withThrowingTaskGroup(of: Void.self) { group in
                defer { group.cancelAll() }
                group.addTask {
                    defer { chunks.close() }
                    try await whileAuthorized(at: site) {
                        for try await chunk in response.body { guard await chunks.send(chunk) else { return } }
                    }
                }
                while let chunk = await chunks.next() { try await writer.write([chunk]) }
            }
        }
    }

    /// Forwards a request for WebSocket or SPDY, and then the bytes of that protocol.
    func upgrade(_ request: APIRequest, to path: [String], at site: Site) async throws -> APIResponse {
        // Any page can open a WebSocket, and the browser presents its client certificate.
        guard !request.isCrossOrigin else { throw StatusError(.forbidden, "cross-origin requests are not allowed") }
        // Before 1.35, Kubernetes takes the right to read a subresource for the right to open a WebSocket to it.
        try site.requireAdministrator()
        let fields = [("connection", "Upgrade")] + request.fields.filter { $0.name != "range" }
        let forwarded = HTTPRequest(
            request.method, Self.target(path, request.query), headers: fields.map { HTTPRequest.Header($0.0, $0.1) })
        let tunnel = try await tunnels.tunnel(to: site)
        let (response, server) = try await firstResult(of: [
            { @Sendable in try await ProtocolUpgrade.request(forwarded, at: tunnel.server, identity: tunnel.identity) },
            { @Sendable in
                try await time.sleep(for: .seconds(30))
                throw StatusError(.timeout, "the API server of \(site.cluster.name) does not respond")
            },
        ])
        guard response.status == 101 else {
            guard (200...599).contains(response.status) else { throw Self.invalidStatus }
            return .document(Self.document(of: response))
        }
        let info = request.info(atSite: path)
        timeline.record(
            actionOf: site.user, "opened \(info.subresource) of \(info.resource) \(info.namespace)/\(info.name)",
            in: site.cluster.key)
        var document = APIResponse.Document(status: 101, body: [])
        document.fields = response.headers.map { ($0.name.lowercased(), $0.value) }
            .filter { APIRequest.upgradeFields.contains($0.0) }
        document.upgrade = { user in
            defer { withExtendedLifetime(tunnel) {} }
            try await user.sendAll(response.body)
            try await whileAuthorized(at: site) {
                try await runTogether([
                    { try await server.send(contentsOf: user.received) },
                    { try await user.send(contentsOf: server.received) },
                ])
            }
        }
        return .document(document)
    }

    /// Runs `body` until it returns, the user's credential has ended, or the user has lost the role at the site.
    private func whileAuthorized(at site: Site, _ body: @escaping @Sendable () async throws -> Void) async throws {
        let user = site.origin.user
        let check = check(of: site)
        let supervise: @Sendable () async throws -> Void = {
            repeat {
                try await time.sleep(for: Self.accessCheckInterval)
                guard await check(user) == nil else { return }
            } while try await isCurrent(user)
        }
        try await firstResult(of: [body, supervise])
    }
}

extension APIRequest {
    /// Whether the request is for a watch, or follows a log.
    var isOpenEnded: Bool {
        method == "GET"
            && query.contains { ["watch", "follow"].contains($0.name) && !["0", "false"].contains($0.value) }
    }
}
