import ControlLoop
import CorbelAPI

/// The hosts that a pool should have: its active hosts, with spares in place of those that failed.
struct PoolMembership {
    let pool: HostPool
    /// The spare of each failed host, from `Annotation.replacements`.
    private let recorded: [String: String]
    /// The replacements that still apply. A user resolves one by listing the spare as a host of any pool, or by
    /// removing the failed host. A spare that has joined and is no longer listed stays until the failed host can join.
    private let replacements: [String: String]

    init(_ pool: HostPool, owner: some Resource, in scope: ClusterScope) {
        self.pool = pool
        let text = owner.annotation(Annotation.replacements) ?? "{}"
        recorded = (try? JSONValue(parsing: Array(text.utf8)))?.stringMap ?? [:]
        replacements = recorded.filter { host, spare in
            let cannotJoin = scope.machine(ofHost: host)?.isDeleting ?? !scope.isFree(host)
            return pool.hosts.contains(host) && !pool.activeHosts.contains(spare)
                && (pool.spares.contains(spare) || cannotJoin && scope.machine(ofHost: spare) != nil)
                && !scope.acceptedPools.contains { $0.name != pool.name && $0.hosts.contains(spare) }
        }
    }

    var hosts: [String] { pool.activeHosts.map(effectiveHost) }

    /// Whether `host` may be replacing a failed host. A new instance has the position of the host that it replaces.
    func isReplacement(_ host: String) -> Bool { pool.isProvisioned || replacements.values.contains(host) }

    /// Returns a free host to replace the failed `host`: a spare, or a host of the pool that was replaced earlier and
    /// has been reset. Hosts that are active, have a Machine, await a reset, are revoked or in maintenance are not
    /// free.
    func freeSpare(for host: String, in scope: ClusterScope) -> String? {
        let (inMaintenance, revoked) = (scope.edgeCluster?.hostsInMaintenance, scope.edgeCluster?.revokedHosts)
        let taken = Set(hosts).union((inMaintenance ?? [:]).keys).union(revoked ?? [])
        // Continue after a failed spare. Two powered-off spares would otherwise replace each other forever.
        let next = pool.spares.firstIndex(of: host).map { $0 + 1 } ?? 0
        let candidates = pool.spares[next...] + pool.activeHosts + pool.spares[..<next]
        return candidates.first { !taken.contains($0) && scope.isFree($0) }
    }

    func noSpareWait(for failed: Machine) -> Wait {
        Wait(
            .noSpare, "\(failed.hostName) has failed, and the pool \(pool.name) has no free spare", on: failed.key,
            unblockedBy: "the host comes back, or the pool names another spare")
    }

    /// Returns the annotation's value after `spare` has replaced `host`. If `spare` is a returning host of the pool,
    /// its own former spare is recorded as the replacement of `host` instead.
    func replacing(_ host: String, with spare: String) -> String? {
        var changed = replacements
        let successor = changed.removeValue(forKey: spare) ?? spare
        // The spare may still be recorded for a host that a scale-down has made inactive.
        changed = changed.filter { $0.value != successor }
        let original = pool.activeHosts.first { effectiveHost($0) == host } ?? host
        if original != spare { changed[original] = successor }
        return Self.text(of: changed)
    }

    private static func text(of replacements: [String: String]) -> String? {
        replacements.isEmpty ? nil : JSONValue(replacements).encodedText
    }

    /// Removes resolved replacements from the annotation, so that a repaired host can join again.
    func removeResolvedReplacements(from owner: some Resource, _ decision: inout Decision) {
        guard replacements != recorded else { return }
        var changed = owner
        changed.annotations[Annotation.replacements] = Self.text(of: replacements)
        decision.update(changed, from: owner)
    }

    private func effectiveHost(_ host: String) -> String { replacements[host] ?? host }
}
