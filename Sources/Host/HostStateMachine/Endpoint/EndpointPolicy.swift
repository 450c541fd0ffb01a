public import CorbelAPI

/// Decides which host has the virtual IP of `controlPlaneEndpoint`: the site's leader, from the start of its term.
///
/// A leader that fails releases the address when its term ends, which is before another term can start. A leader that
/// hands over keeps the address until its successor has it, so that clients notice no gap.
public enum EndpointPolicy {
    /// The longest time for which a host that hands over keeps the address after its term.
    public static let successorTimeout = Duration.seconds(4)

    /// Returns the address that a leader has to hold; `nil` for a DNS name or the address of a host.
    ///
    /// - Parameter hosts: The addresses of this host and of the site's API servers.
    public static func address(of cluster: EdgeCluster?, hosts: [String]) -> String? {
        guard let host = cluster?.network?.controlPlaneEndpoint?.host, let address = IPAddress(host) else { return nil }
        return hosts.contains { IPAddress($0) == address } ? nil : host
    }

    /// Whether a leader has to make sure that no foreign device uses the address. It must not if an earlier leader has
    /// recorded the address: one that this host does not know may still reply to ARP requests for it.
    public static func needsProbe(of address: String, recorded: String?) -> Bool { recorded != address }

    /// Whether a host keeps the address although its term is over.
    ///
    /// - Parameters:
    ///   - announced: The last term whose leader has acquired the address; `nil` if the site does not respond.
    ///   - elapsed: The time since the end of the term.
    public static func lingers(after term: Int, isHandingOver: Bool, announced: Int?, elapsed: Duration) -> Bool {
        isHandingOver && announced ?? term <= term && elapsed < successorTimeout
    }
}
