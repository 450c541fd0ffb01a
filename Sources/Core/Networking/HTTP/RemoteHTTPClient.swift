import APICore
public import Effects
import Synchronization

/// The client for URLs that a tenant chooses, or that a tenant's server names. It sends requests only over TLS, and
/// connects only to an address that a ``DestinationPolicy`` has allowed.
public final class RemoteHTTPClient: HTTPClient {
    /// Returns a client that connects as an identity says.
    public typealias Connect = @Sendable (ClientIdentity) throws -> any HTTPClient

    private let identity: ClientIdentity
    private let policy: DestinationPolicy
    private let connect: Connect
    /// Its connections are reused for as long as the same name has the same address.
    private let latest = Mutex<(identity: ClientIdentity, client: any HTTPClient)?>(nil)

    public init(
        _ identity: ClientIdentity, policy: DestinationPolicy,
        connect: @escaping Connect = { try TLSHTTPClient($0, usesHTTP2: false, retriesConnections: false) }
    ) {
        self.identity = identity
        self.policy = policy
        self.connect = connect
    }

    public func send(_ request: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        try await client(for: request.serverURL).send(request, limit: limit)
    }

    public func open(_ request: HTTPRequest) async throws -> HTTPStream {
        try await client(for: request.serverURL).open(request)
    }

    private func client(for url: ServerURL) async throws -> any HTTPClient {
        guard url.isHTTPS else { throw StatusError(.forbidden, "the hub sends requests only to https:// URLs") }
        var pinned = identity
        if let proxy = identity.proxy {
            // The proxy resolves the server's name, and decides what its clients may reach.
            pinned.proxy?.host = try await policy.address(of: proxy.host).description
        } else {
            pinned.hosts = [url.host: try await policy.address(of: url.host).description]
        }
        return try latest.withLock { [pinned] latest in
            if let latest, latest.identity == pinned { return latest.client }
            let client = try connect(pinned)
            latest = (pinned, client)
            return client
        }
    }
}
