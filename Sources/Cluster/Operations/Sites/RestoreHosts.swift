import ClusterControllers
import CorbelAPI
import Planning
import Reports

/// What becomes of each host of a cluster in a restore.
struct RestoreHosts {
    let reset: [String]
    let lost: [String]
    let replacements: [String: String]
    /// The cluster's pools after the replacements.
    let pools: [HostPool]
    private let hosts: [EdgeHost]
    /// The active hosts of the control plane, without its witness.
    private let active: [String]
    /// Whether a provider creates the hosts of the control plane.
    private let isProvisioned: Bool
    private let known: [String]

    /// - Parameter known: The hosts that an unfinished restore has declared lost.
    /// - Throws: `UserFacingError` if a host is unknown, is not free, or is unreachable and not declared lost.
    init(_ options: RestoreOptions, of cluster: EdgeCluster, among hosts: [EdgeHost], known: [String]) throws {
        let claimed = hosts.filter { $0.consumerCluster == cluster.name }
        let named = Set(cluster.pools.flatMap { $0.hosts + $0.spares })
        // A repeated command finds its replacements in the pools.
        let replacements = options.replacements.filter { named.contains($0.key) || !named.contains($0.value) }
        for name in options.lostHosts where !known.contains(name) && !claimed.contains(where: { $0.name == name }) {
            let names = claimed.map(\.name).joined(separator: ", ")
            throw UserFacingError("\(name) is not a host of \(cluster.name)", hint: "its hosts are \(names)")
        }
        var pools = cluster.pools
        for (old, new) in replacements.sorted(by: { $0.key < $1.key }) {
            try Self.check(hosts.first { $0.name == new }, named: new, canJoin: cluster)
            pools = try PoolChange.replaceHost(old, with: new).applied(to: pools)
        }
        let unreachable = Set(claimed.filter { $0.condition(.reachable)?.status == .isFalse }.map(\.name))
        let revoked = Set(claimed.filter { $0.isRevoked }.map(\.name))
        // A returning host of an earlier restore is reset, and a revoked one is refused.
        let lost = Set(options.lostHosts + options.replacements.keys + known)
            .union(unreachable.intersection(cluster.restoredFrom?.lostHosts ?? [])).union(revoked)
            .intersection(claimed.map(\.name) + known)
        let missing = unreachable.subtracting(lost).sorted()
        guard missing.isEmpty else {
            throw UserFacingError(
                "these hosts of \(cluster.name) are unreachable: \(missing.joined(separator: ", "))",
                hint: "bring them back, pass --lost \(missing.joined(separator: ",")) to restore without them, or "
                    + "--replace OLD=NEW to put other hosts in their place")
        }
        self.lost = lost.sorted()
        self.pools = pools
        self.replacements = replacements
        self.hosts = hosts
        var changed = cluster
        changed.pools = pools
        active = (changed.controlPlanePool?.activeHosts ?? []).filter { $0 != changed.controlPlanePool?.witness }
        isProvisioned = cluster.controlPlanePool?.isProvisioned == true
        self.known = known
        reset = claimed.map(\.name).filter { !lost.contains($0) }.sorted()
    }

    private static func check(_ host: EdgeHost?, named name: String, canJoin cluster: EdgeCluster) throws {
        let isFree = host?.state == .ready || host?.state == .inUse && cluster.holdsInReserve(name)
        guard !isFree || host?.condition(.reachable)?.status == .isFalse else { return }
        let state = host.map { isFree ? "unreachable" : $0.state.rawValue } ?? "not registered"
        throw UserFacingError(
            "\(name) cannot replace a host: it is \(state)",
            hint: "choose a host that `corbel get edgehosts -n \(cluster.namespace)` shows as Ready and reachable")
    }

    /// Returns the hosts on which the cluster can start, in order of preference.
    ///
    /// - Throws: `UserFacingError` if there is none.
    func candidates(preferring preferred: String?) throws -> [String] {
        let usable = active.filter { name in
            !lost.contains(name) && hosts.contains { $0.name == name && [.ready, .inUse].contains($0.state) }
        }
        // A restore names a lost machine, and starts on its successor.
        if isProvisioned, let preferred, known.contains(preferred) || !active.contains(preferred) { return [preferred] }
        if isProvisioned, usable.isEmpty { return Array(active.prefix(1)) }
        guard !usable.isEmpty else {
            throw UserFacingError(
                "no host of the control plane is left to start the cluster on",
                hint: "register a new host, and pass --replace \(active.first ?? "OLD")=NEW")
        }
        return usable.filter { $0 == preferred } + usable.filter { $0 != preferred }
    }
}
