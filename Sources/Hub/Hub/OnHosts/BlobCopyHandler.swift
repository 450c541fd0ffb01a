import APIServer
import ContentStore
import CorbelAPI
import Effects
import HostRegistration
import HubSync
import Registry

/// Serves this hub's copies of blobs to the other hubs.
///
///     GET  ?key=           200 if it has a copy, and otherwise 204
///     GET  ?key=&offset=   the bytes
///     POST ?key=&size=     makes it fetch a copy
struct BlobCopyHandler: RequestHandler {
    static let path = HubPeerHandler.pathPrefix + "blobs"

    let storage: ReplicatedStorage

    func handle(_ request: APIRequest) async -> APIResponse {
        if let refusal = HubPeerHandler.refusal(of: request.user) { return .failure(refusal) }
        do { return try await respond(to: request) } catch {
            return .failure(error as? StatusError ?? StatusError(.internalError, "unexpected error: \(error)"))
        }
    }

    private func respond(to request: APIRequest) async throws -> APIResponse {
        let key = request.parameter("key") ?? ""
        if request.method == "POST", let size = Int64(request.parameter("size") ?? "") {
            try await storage.fetchCopy(key, size: size)
        }
        guard let size = try await storage.size(ofCopy: key) else { return .document(.init(status: 204, body: [])) }
        guard let offset = Int64(request.parameter("offset") ?? ""), (0..<size).contains(offset) else {
            return .document(.init(body: []))
        }
        let chunks = try await storage.readCopy(key, from: offset)
        let content = APIResponse.Content(contentType: "application/octet-stream", length: size - offset) { _ in
            try await chunks.nextChunk() ?? []
        }
        return .content(content)
    }
}

/// A client of another hub's ``BlobCopyHandler``.
struct RemoteBlobPeer: BlobPeer {
    let http: any HTTPClient

    func hasCopy(_ key: String) async throws -> Bool {
        try await send(HTTPRequest("GET", url(key), timeout: .seconds(10)))
    }

    func readCopy(_ key: String, from offset: Int64) async throws -> ByteStream {
        let request = HTTPRequest("GET", url(key) + "&offset=\(offset)", idleTimeout: .seconds(60), isBulk: true)
        let response = try await http.open(request)
        guard response.status == 200 else { throw Self.failure("status \(response.status)") }
        return response.body
    }

    func fetchCopy(_ key: String, size: Int64) async throws {
        let request = HTTPRequest("POST", url(key) + "&size=\(size)", timeout: .seconds(540))
        guard try await send(request) else { throw Self.failure("no copy") }
    }

    private func url(_ key: String) -> String {
        let server = "https://\(HubPeers.serverName):\(HubPlacement.hubPort)"
        return "\(server)\(BlobCopyHandler.path)?key=\(PercentEncoding.encode(key))"
    }

    /// Returns whether the hub has a copy.
    private func send(_ request: HTTPRequest) async throws -> Bool {
        let response = try await http.send(request, limit: 64 << 10)
        if [200, 204].contains(response.status) { return response.status == 200 }
        let message = (try? JSONValue(parsing: response.body))?["message"]?.stringValue
        throw Self.failure(message ?? "status \(response.status)")
    }

    private static func failure(_ response: String) -> StatusError {
        StatusError(.serviceUnavailable, "another hub has responded: \(response)")
    }
}
