import Components
import CorbelAPI
import Effects
import HostStateMachine
import HostStorage
import HubConnection

/// Lets the control-plane hosts of a site reach the hub through any of its hosts, so that a leader without a route of
/// its own does not cut the site off.
///
/// The relay forwards TCP to the hub, or to the site's proxy, and nowhere else. TLS runs between the control-plane host
/// and the hub, so a worker that carries the link can neither read nor change it.
public struct HubRelay: Sendable {
    public static let port = RelayedHTTPClient.relayPort

    /// The host's own address.
    let address: String
    let namespace: String
    let access: SiteAccess

    public init(address: String, namespace: String, access: SiteAccess) {
        self.address = address
        self.namespace = namespace
        self.access = access
    }

    /// Serves the control-plane hosts while this host reaches the hub by itself, until it is cancelled.
    public func run() async throws {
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
    public func neighbours() async -> [String] {
        guard await access.directory.hasAPIServer() else { return [] }
        // While the site's API servers are down, only their hosts are known.
        let members = await access.memberAddresses(in: namespace)
        return await Set(members + access.directory.otherServers().map(\.host)).subtracting([address]).sorted()
    }
}
