import CorbelAPI

/// Creates the Machines for the hosts of a pool.
struct MachineCreation {
    let scope: ClusterScope
    let pool: HostPool
    let revision: ClusterRevision

    func machine(for host: String, mode: HostConfig.Mode, owner: some Resource) -> Machine {
        let name = ObjectName.machine(host, of: scope.name)
        var machine = Machine(namespace: scope.namespace, name: name)
        machine.labels = scope.labels(of: pool)
        machine.annotations = [
            Annotation.host: host, Annotation.bootstrapMode: mode.rawValue, Annotation.revision: revision.name,
        ]
        machine.finalizers = [Machine.finalizer]
        machine.setController(owner)
        machine.spec = [
            "clusterName": .string(scope.name), "version": .string("v\(revision.kubernetesVersion)"),
            "bootstrap": ["configRef": reference(HostConfig.groupKind, name)],
            "infrastructureRef": reference(HostMachine.groupKind, name),
        ]
        return machine
    }
}

/// The hosts that a pool should have: its active hosts, with spares in place of those that failed.
struct PoolMembership {
    let pool: HostPool
    /// Failed host -> spare, as the owner records it.
    private let recorded: [String: String]
    /// The replacements that the user has not resolved yet, by listing the spare as a host of any pool or removing the
    /// failed host. A spare that has joined and is no longer listed serves until the failed host can join again.
    private let replacements: [String: String]

    init(_ pool: HostPool, owner: some Resource, in scope: ClusterScope) {
        self.pool = pool
        let text = owner.annotation(Annotation.replacements) ?? "{}"
        recorded = (try? JSONValue(parsing: Array(text.utf8)))?.stringMap ?? [:]
        replacements = recorded.filter { host, spare in
            let isAway = scope.machine(ofHost: host)?.isDeleting ?? !scope.isFree(host)
            return pool.hosts.contains(host) && !pool.activeHosts.contains(spare)
                && (pool.spares.contains(spare) || isAway && scope.machine(ofHost: spare) != nil)
                && !scope.acceptedPools.contains { $0.name != pool.name && $0.hosts.contains(spare) }
        }
    }

    var hosts: [String] { pool.activeHosts.map(serving) }

    /// Whether the host serves in place of one that has failed.
    func isReplacement(_ host: String) -> Bool { replacements.values.contains(host) }

    /// Returns the spare that replaces a failed host, or a host of the pool that spares have replaced and that is back.
    /// `nil` if none is free: all of them serve already, still have a Machine, await their reset, are revoked or in
    /// maintenance.
    func freeSpare(for host: String, in scope: ClusterScope) -> String? {
        let (maintained, revoked) = (scope.edgeCluster?.hostsInMaintenance, scope.edgeCluster?.revokedHosts)
        let taken = Set(hosts).union((maintained ?? [:]).keys).union(revoked ?? [])
        // A spare that has failed makes way for those after it: two that are off would otherwise take turns for ever.
        let next = pool.spares.firstIndex(of: host).map { $0 + 1 } ?? 0
        let candidates = pool.spares[next...] + pool.activeHosts + pool.spares[..<next]
        return candidates.first { !taken.contains($0) && scope.isFree($0) }
    }

    /// Returns the value of the annotation once `spare` serves in place of `host`. If it is a host of the pool that is
    /// back, the spare that has replaced it now counts as the replacement of `host`.
    func replacing(_ host: String, with spare: String) -> String? {
        var changed = replacements
        let successor = changed.removeValue(forKey: spare) ?? spare
        // It may have replaced a host before that the pool, scaled down, did without.
        changed = changed.filter { $0.value != successor }
        let original = pool.activeHosts.first { serving($0) == host } ?? host
        if original != spare { changed[original] = successor }
        return Self.text(of: changed)
    }

    private static func text(of replacements: [String: String]) -> String? {
        replacements.isEmpty ? nil : JSONValue(replacements).encodedText
    }

    /// Removes resolved replacements from the owner's record, so that a repaired host can serve again.
    func removeResolvedReplacements(from owner: some Resource, _ decision: inout Decision) {
        guard replacements != recorded else { return }
        var changed = owner
        changed.annotations[Annotation.replacements] = Self.text(of: replacements)
        decision.update(changed, from: owner)
    }

    private func serving(_ host: String) -> String { replacements[host] ?? host }
}
