public import Effects
import Synchronization

/// A cache with one client for each identity, so that connections are reused.
///
/// An identity changes when its certificate is renewed. Only the newest few are kept.
public final class HTTPClientCache: Sendable {
    private static let limit = 12

    private let clients = Mutex<[(identity: ClientIdentity, client: TLSHTTPClient)]>([])

    public init() {}

    /// Returns the client for an identity, and creates it if necessary.
    ///
    /// - Throws: `invalid` if a certificate or a key cannot be read.
    public func httpClient(for identity: ClientIdentity) throws -> TLSHTTPClient {
        try clients.withLock { clients in
            if let known = clients.first(where: { $0.identity == identity }) { return known.client }
            let client = try TLSHTTPClient(identity, retriesConnections: identity.retriesConnections)
            if identity.sharesConnections { clients = Array(([(identity, client)] + clients).prefix(Self.limit)) }
            return client
        }
    }
}
