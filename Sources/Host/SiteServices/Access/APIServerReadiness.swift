import CorbelAPI
import Effects

/// The results of the `/readyz` probes, which select the balancer's backends.
///
/// One failed probe only moves new connections to another server. A server loses its open connections once it has
/// failed ``failureThreshold`` rounds in which another one was ready, without passing one in between.
struct APIServerReadiness: Sendable {
    static let failureThreshold = 3

    /// The servers that passed the last round.
    private var ready: Set<SocketEndpoint> = []
    /// For the others, the number of failed rounds that count towards the threshold.
    private var failures: [SocketEndpoint: Int] = [:]

    /// Records one round of probes: for each server, whether it is ready. Forgets the servers that it lacks.
    mutating func record(_ probes: [SocketEndpoint: Bool]) {
        ready = Set(probes.filter(\.value).keys)
        // If all probes fail, this host may be overloaded or disconnected, which says nothing about any one server.
        let step = ready.isEmpty ? 0 : 1
        let before = failures
        failures = [:]
        for (server, isReady) in probes where !isReady { failures[server] = before[server, default: 0] + step }
    }

    /// Returns the ready servers, followed by those that may keep their connections, each in the given order. If none
    /// is ready, as while the cluster is being initialized or without a quorum, returns all.
    func backends(among servers: [SocketEndpoint]) -> [SocketEndpoint] {
        let first = servers.filter(ready.contains)
        guard !first.isEmpty else { return servers }
        return first + servers.filter { !ready.contains($0) && failures[$0, default: 0] < Self.failureThreshold }
    }

    /// Returns the addresses that a DNS name of the servers should have, sorted. A server is added once it is ready,
    /// and removed once it has reached the threshold. The result is never empty if there is a server: clients would
    /// remember that the name does not exist.
    ///
    /// - Parameter published: The addresses that the name has.
    func addresses(among servers: [SocketEndpoint], published: [IPAddress]) -> [IPAddress] {
        let kept = backends(among: servers).filter { server in
            ready.contains(server) || published.contains { $0 == IPAddress(server.host) }
        }
        return (kept.isEmpty ? servers : kept).compactMap { IPAddress($0.host) }
            .sorted { $0.bytes.lexicographicallyPrecedes($1.bytes) }
    }
}
