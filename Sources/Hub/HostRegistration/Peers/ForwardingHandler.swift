public import APIServer
import CorbelAPI
import Effects

/// Forwards a host's request about a connection or a dry run to the hub that has issued its ID, where the user or the
/// plan waits. It passes all other requests on.
public struct ForwardingHandler: RequestHandler {
    /// The longest response that is not a stream: the objects of a dry run.
    private static let responseLimit = 16 << 20

    private let next: any RequestHandler
    private let peers: HubPeers

    public init(_ next: any RequestHandler, peers: HubPeers) {
        self.next = next
        self.peers = peers
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        guard HostIdentity(request.user) != nil, !peers.addresses.isEmpty,
            let id = request.parameter("id") ?? (try? JSONValue(parsing: request.body))?["id"]?.stringValue,
            let address = peers.issuer(of: id)
        else { return await next.handle(request) }
        // A user who does not read holds up the host's requests, and with them others on the same HTTP/2 connection.
        let pool = request.path.hasPrefix(SiteConnectionHandler.pathPrefix) ? request.user.name : ""
        return await .catching {
            try await peers.call(address, pool: pool) { http, url in
                let response = try await http.open(Self.forwarded(request, id: id, to: url))
                if request.method == "GET", response.status == 200 { return Self.stream(response) }
                return try await Self.document(response)
            }
        }
    }

    private static func forwarded(_ request: APIRequest, id: String, to url: String) -> HTTPRequest {
        var query = [(name: "path", value: request.path), (name: "id", value: id)]
        query.append((name: "user", value: request.user.name))
        for group in request.user.groups { query.append((name: "group", value: group)) }
        return HTTPRequest(
            request.method, "\(url)\(HubPeerHandler.requestsPath)?\(FormEncoding.encode(query))", body: request.body,
            timeout: .seconds(120))
    }

    private static func document(_ response: HTTPStream) async throws -> APIResponse {
        var body: [UInt8] = []
        for try await chunk in response.body {
            body += chunk
            guard body.count <= responseLimit else { throw StatusError(.internalError, "the response is too long") }
        }
        try Task.checkCancellation()
        return .document(.init(status: response.status, body: body))
    }

    private static func stream(_ response: HTTPStream) -> APIResponse {
        .stream(contentType: "application/octet-stream") { writer in
            let pipe = BytePipe()
            writer.whenDisconnected { pipe.close() }
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    defer { pipe.close() }
                    for try await chunk in response.body where !chunk.isEmpty { _ = await pipe.send(chunk) }
                }
                while let chunk = await pipe.next() { try await writer.write([chunk]) }
                group.cancelAll()
            }
        }
    }
}
