public import CorbelAPI

/// Decides which host has the virtual IP of `controlPlaneEndpoint`: the site's leader, from the start of its term.
///
/// A leader that loses the quorum releases the address when its term ends, which is before another term can start. One
/// that hands over, or is only too slow to renew its lease, keeps the address until its successor has it, so that
/// clients notice no gap.
public enum EndpointPolicy {
    /// The longest time for which a host that hands over keeps the address after its term.
    public static let successorTimeout = Duration.seconds(4)
    /// The same for a host whose lease has expired. It may be cut off without knowing it.
    public static let expiryTimeout = Duration.seconds(60)

    /// The situation of a host whose term is over.
    public enum Situation: Sendable {
        case handsOver
        /// No other host could take the address.
        case isOnlyServer
        /// Its datastore member has no leader, or the host has left the control plane.
        case cannotServe
        /// Nothing is known to be wrong with it.
        case missedRenewal
    }

    /// Returns the endpoints that a leader has to hold: neither DNS names nor the addresses of hosts.
    ///
    /// - Parameter hosts: The addresses of this host and of the site's API servers.
    public static func virtual(among endpoints: [APIEndpoint], hosts: [String]) -> [APIEndpoint] {
        endpoints.filter { endpoint in
            guard let address = IPAddress(endpoint.host ?? "") else { return false }
            return !hosts.contains { IPAddress($0) == address }
        }
    }

    /// Whether a leader has to make sure that no foreign device uses the address. It must not if an earlier leader has
    /// recorded the address: one that this host does not know may still reply to ARP requests for it.
    public static func needsProbe(of address: String, recorded: String?) -> Bool {
        recorded?.split(separator: ",").contains(address[...]) != true
    }

    /// Whether a host keeps the address although its term is over.
    ///
    /// - Parameters:
    ///   - announced: The last term whose leader has acquired the address; `nil` if the site does not respond.
    ///   - elapsed: The time since the end of the term.
    public static func lingers(after term: Int, _ situation: Situation, announced: Int?, elapsed: Duration) -> Bool {
        guard announced ?? term <= term else { return false }
        return switch situation {
        case .handsOver: elapsed < successorTimeout
        case .isOnlyServer: true
        case .cannotServe: false
        case .missedRenewal: elapsed < expiryTimeout
        }
    }
}
