import CorbelAPI
import Effects
public import HostStorage
import HubConnection
import RegistryClient
public import SiteServices

/// Creates the clients through which a host reaches the content of its site's control-plane hosts and of the hub.
public struct PeerClients: Sendable {
    let configuration: AgentConfiguration
    let namespace: String
    let access: SiteAccess

    public init(configuration: AgentConfiguration, namespace: String, access: SiteAccess) {
        self.configuration = configuration
        self.namespace = namespace
        self.access = access
    }

    /// Returns the sources of this moment. The control plane changes, and so do the host's certificates.
    public func sources() async -> ContentSources {
        let http = await access.hub.httpClient()
        let hub = RegistryClient(url: configuration.hubURL, http: http, reachesOtherHosts: false)
        // A host that cannot read its site's files can still reach the hub.
        let peers = (try? await peers()) ?? []
        return ContentSources(peers: peers, hub: hub, project: namespace, time: access.effects.time)
    }

    private func peers() async throws -> [ContentSources.Peer] {
        guard var identity = try await access.peerIdentity() else { return [] }
        identity.retriesConnections = false
        let http = try access.effects.httpClient(identity)
        let isControlPlane = await access.directory.hasAPIServer()
        return await access.directory.otherServers().map(\.host).sorted().map { address in
            ContentSources.Peer(
                url: "https://\(SocketEndpoint(host: address, port: SiteDirectory.peerPort))", http: http,
                isAhead: !isControlPlane || address < configuration.address)
        }
    }
}

extension ContentSources.Peer {
    init(url: String, http: any HTTPClient, isAhead: Bool) {
        self.init(
            cache: RegistryClient(url: url, http: CachedOnlyClient(base: http), reachesOtherHosts: false),
            mirror: isAhead ? RegistryClient(url: url, http: http, reachesOtherHosts: false) : nil)
    }
}

/// Tells a peer not to fetch what it lacks (RFC 9111, section 5.2.1.7).
private struct CachedOnlyClient: HTTPClient {
    let base: any HTTPClient

    func send(_ request: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        try await base.send(marked(request), limit: limit)
    }

    func open(_ request: HTTPRequest) async throws -> HTTPStream { try await base.open(marked(request)) }

    private func marked(_ request: HTTPRequest) -> HTTPRequest {
        var request = request
        request.headers.append(HTTPRequest.Header("Cache-Control", ContentHandler.onlyIfCached))
        return request
    }
}
