import CorbelAPI
import Effects

/// Sends each request to the API server that is preferred at that moment, which is normally the host's own.
///
/// The balancer chooses once for each connection. After the host's own API server has restarted, a long-lived
/// connection therefore stays with another host's, and its requests hang when that host restarts its etcd member.
struct PreferredServerClient: HTTPClient {
    /// The start of the URLs that this client accepts.
    static let origin = "https://site"

    let client: any HTTPClient
    let time: any TimeSource
    /// Returns the usable API servers, in order of preference.
    let backends: @Sendable () async -> [SocketEndpoint]

    /// Fails as soon as the server is no longer usable, which is when the balancer would close its connections.
    func send(_ request: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        let (request, server) = try await route(request)
        return try await firstResult(of: [
            { try await client.send(request, limit: limit) },
            {
                repeat { try await time.sleep(for: .milliseconds(500)) } while await backends().contains(server)
                throw StatusError(.serviceUnavailable, "the API server \(server) is not ready")
            },
        ])
    }

    func open(_ request: HTTPRequest) async throws -> HTTPStream { try await client.open(route(request).request) }

    private func route(_ request: HTTPRequest) async throws -> (request: HTTPRequest, server: SocketEndpoint) {
        guard let server = await backends().first else {
            throw StatusError(.serviceUnavailable, "no API server is known")
        }
        var routed = request
        routed.url = "https://\(server)\(request.url.trimmingPrefix(Self.origin))"
        return (routed, server)
    }
}
