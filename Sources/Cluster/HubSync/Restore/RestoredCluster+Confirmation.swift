import ClusterControllers
import ControlLoop
import CorbelAPI

// A user has to confirm the hosts and Secrets that only the site's report assigns to the cluster. Otherwise a stolen
// host could obtain any free host, and any Secret whose name it guesses.
extension RestoredCluster {
    /// The references that need a confirmation, as `edgehost/NAME` and `secret/NAME`.
    public var unconfirmed: [String] {
        guard let site = cluster.restoreReport?.cluster, isAhead(site) else { return [] }
        let claimed = hosts.filter { $0.consumerCluster == cluster.name }.map { "edgehost/\($0.name)" }
        let known = Set(Self.references(in: cluster) + cluster.confirmed + claimed)
        let named = Self.references(in: site)
        return (named + freeHostsAwaitingReset(at: site).filter { !named.contains($0) }).filter { !known.contains($0) }
    }

    /// Returns the site's copy with the backup's pools if it names an unconfirmed host, and with the backup's Secrets
    /// if it names an unconfirmed Secret.
    func confirmedPart(of site: EdgeCluster) -> EdgeCluster {
        var part = site
        let unconfirmed = unconfirmed
        if unconfirmed.contains(where: { $0.hasPrefix("edgehost/") }) {
            part.copyField(\.pools, from: cluster)
        }
        if unconfirmed.contains(where: { $0.hasPrefix("secret/") }) {
            part.copyField(\.variablesFrom, from: cluster)
            part.copyField(\.userDataFrom, from: cluster)
            part.network?.dynamicDNS = cluster.network?.dynamicDNS
            part.copyField(\.siteProperties, from: cluster)
            part.copyField(\.backup, from: cluster)
        }
        // A provider's settings decide where the hub sends its credentials, and which names the site may register.
        part.copyField(\.infrastructure, from: cluster)
        return part
    }

    /// The free hosts that users have confirmed, with their claim set.
    var confirmedHosts: [EdgeHost] {
        hosts.compactMap { host in
            guard host.consumerCluster == nil, cluster.confirmed.contains("edgehost/\(host.name)") else { return nil }
            var claimed = host
            claimed.consumerCluster = cluster.name
            return claimed
        }
    }

    private var hosts: [EdgeHost] { scope.snapshot.list(EdgeHost.self, namespace: cluster.namespace) }

    /// Returns the hosts that joined and left after the backup, and still have the cluster's data. They are free in the
    /// backup, and the hub resets only claimed hosts.
    private func freeHostsAwaitingReset(at site: EdgeCluster) -> [String] {
        site.awaitingReset.sorted().filter { name in
            let host: EdgeHost? = scope.find(name)
            return host.map { $0.consumerCluster == nil && !$0.isRevoked } ?? false
        }.map { "edgehost/\($0)" }
    }

    /// Returns the hosts and Secrets to which a spec gives its cluster access.
    private static func references(in cluster: EdgeCluster) -> [String] {
        cluster.pools.flatMap { $0.hosts + $0.spares }.map { "edgehost/\(sanitized($0))" }
            + cluster.referencedSecretNames.map { "secret/\(sanitized($0))" }
    }

    /// Replaces the characters that no valid name contains. A host has written the name, and users paste it into a
    /// shell as part of a suggested command.
    private static func sanitized(_ name: String) -> String {
        String(name.map { "abcdefghijklmnopqrstuvwxyz0123456789.-".contains($0) ? $0 : "_" })
    }
}
