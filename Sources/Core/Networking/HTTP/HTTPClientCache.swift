public import Effects
import Synchronization

/// A cache with one client for each identity, so that connections are reused.
///
/// An identity changes when its certificate is renewed. Only the newest few are kept.
public final class HTTPClientCache: Sendable {
    private static let limit = 8

    private let httpClients = Mutex<[(identity: ClientIdentity, httpClient: TLSHTTPClient)]>([])

    public init() {}

    /// Returns the client for an identity, and creates it if necessary.
    ///
    /// - Throws: `invalid` if a certificate or a key cannot be read.
    public func httpClient(for identity: ClientIdentity) throws -> TLSHTTPClient {
        try httpClients.withLock { httpClients in
            if let known = httpClients.first(where: { $0.identity == identity }) { return known.httpClient }
            let httpClient = try TLSHTTPClient(identity, isPatient: identity.retriesConnections)
            httpClients = Array(([(identity, httpClient)] + httpClients).prefix(Self.limit))
            return httpClient
        }
    }
}
