import AgentRuntime
import CorbelAPI
import Effects
import HostStateMachine

/// Lets the control-plane hosts of a site reach the hub through any of its hosts, so that a leader without a route of
/// its own does not cut the site off.
///
/// The relay forwards TCP to the hub, or to the site's proxy, and nowhere else. TLS runs between the control-plane host
/// and the hub, so a worker that carries the link can neither read nor change it.
struct HubRelay: Sendable {
    static let port = 7447

    /// The host's own address.
    let address: String
    let namespace: String
    let access: SiteAccess

    /// Serves the control-plane hosts while this host reaches the hub by itself, until it is cancelled.
    func run() async throws {
        try await access.effects.balancer.forward(
            from: SocketEndpoint(host: address, port: Self.port), isVirtual: false,
            admitting: { client in
                guard let source = IPAddress(client) else { return false }
                return await access.directory.otherServers().contains { IPAddress($0.host) == source }
            },
            to: {
                guard access.hub.session.value.reachability == .healthy else { return [] }
                return await access.hub.nextHop.map { [$0] } ?? []
            }, onListening: { _ in })
    }

    /// Returns the addresses of the hosts whose relays admit this host.
    func neighbours() async -> [String] {
        guard await access.directory.hasAPIServer() else { return [] }
        // While the site's API servers are down, only their hosts are known.
        let members = await access.memberAddresses(in: namespace)
        return await Set(members + access.directory.otherServers().map(\.host)).subtracting([address]).sorted()
    }
}

/// Sends the requests for the hub through a neighbour's ``HubRelay``.
struct RelayedHTTPClient: HTTPClient {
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
            identity.proxy = SocketEndpoint(host: neighbour, port: HubRelay.port)
        } else if let server = ServerURL(root: hubURL)?.host {
            // NIOSSL would compare an IP address in the certificate with that of the relay. The certificate of every
            // hub also has the name localhost, which means nothing if one of the site's CAs has issued it.
            let name = IPAddress(server) == nil ? server : "localhost"
            if name != server { identity.caBundle = hubCA }
            identity.hosts[name] = neighbour
            relayURL = "https://\(name):\(HubRelay.port)"
        }
        base = try makeClient(identity)
    }

    func send(_ request: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        try await base.send(relayed(request), limit: limit)
    }

    func open(_ request: HTTPRequest) async throws -> HTTPStream { try await base.open(relayed(request)) }

    private func relayed(_ request: HTTPRequest) -> HTTPRequest {
        var request = request
        if request.url.hasPrefix(hubURL) { request.url = relayURL + request.url.dropFirst(hubURL.count) }
        return request
    }
}
