import CorbelAPI
public import Effects

/// Sends the requests for the hub through a neighbour's `HubRelay`.
public struct RelayedHTTPClient: HTTPClient {
    public static let relayPort = 7447

    private let base: any HTTPClient
    private let hubURL: String
    private var relayURL: String

    init(
        _ identity: ClientIdentity, hubURL: String, hubCA: [UInt8], through neighbour: String,
        makeClient: (ClientIdentity) throws -> any HTTPClient
    ) throws {
        var identity = identity
        (self.hubURL, relayURL) = (hubURL, hubURL)
        if identity.proxy != nil {
            identity.proxy = SocketEndpoint(host: neighbour, port: Self.relayPort)
        } else if let server = ServerURL(root: hubURL)?.host {
            // NIOSSL would compare an IP address in the certificate with that of the relay. The certificate of every
            // hub also has the name localhost, which means nothing if one of the site's CAs has issued it.
            let name = IPAddress(server) == nil ? server : "localhost"
            if name != server { identity.caBundle = hubCA }
            identity.hosts[name] = neighbour
            relayURL = "https://\(name):\(Self.relayPort)"
        }
        base = try makeClient(identity)
    }

    public func send(_ request: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        try await base.send(relayed(request), limit: limit)
    }

    public func open(_ request: HTTPRequest) async throws -> HTTPStream { try await base.open(relayed(request)) }

    private func relayed(_ request: HTTPRequest) -> HTTPRequest {
        var request = request
        if request.url.hasPrefix(hubURL) { request.url = relayURL + request.url.dropFirst(hubURL.count) }
        return request
    }
}
