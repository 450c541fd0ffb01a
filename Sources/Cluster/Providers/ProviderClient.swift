import CorbelAPI
import Effects

/// Sends the HTTP requests of a provider.
struct ProviderClient: Sendable {
    let identity: ClientIdentity
    let make: ProviderFactory.MakeClient

    /// Returns the host of a URL, with its port unless that is the default.
    static func authority(of url: String) -> String { ServerURL(url)?.authority ?? "" }

    func send(_ request: HTTPRequest) async throws -> HTTPResponse {
        let host = try request.serverURL.host
        // EC2 describes a thousand instances in about half of this.
        return try await make(identity, host).send(request, limit: 16 << 20)
    }

    /// Sends JSON with a bearer token. A response that is not JSON reads as `null`.
    func send(
        _ method: String, _ url: String, token: String, body: JSONValue?
    ) async throws -> (status: Int, body: JSONValue) {
        // The HTTP client's error about an invalid header would quote it.
        guard token.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F }) else {
            throw ProviderError(.unauthorized, "the token may have only printable ASCII characters, and no spaces")
        }
        let headers = [
            HTTPRequest.Header("authorization", "Bearer \(token)"), .init("content-type", "application/json"),
        ]
        let response = try await send(HTTPRequest(method, url, headers: headers, body: body?.encoded ?? []))
        return (response.status, (try? JSONValue(parsing: response.body)) ?? .null)
    }
}

extension ProviderError {
    /// Creates an error with the start of what a server has said.
    init(_ reason: Reason, failed action: String, _ message: String) {
        self.init(reason, "\(action) failed: " + String(repairing: message.utf8.prefix(400)))
    }

    static func diskTooSmall(_ gibibytes: Int) -> ProviderError {
        ProviderError(.invalid, "machineTemplate.diskGiB: \(gibibytes) is less than the image has: raise or remove it")
    }
}

extension ProviderError.Reason {
    /// The reason for an HTTP status whose response names no better one.
    init(status: Int) {
        switch status {
        case 401, 403: self = .unauthorized
        case 400, 404, 422: self = .invalid
        default: self = .unavailable
        }
    }
}
