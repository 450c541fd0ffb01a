public import ClusterControllers
public import ControlLoop
public import CorbelAPI

/// The hosts that a cluster has claimed, may claim and has to release. A host belongs to one cluster at a time, which
/// `EdgeHost.spec.consumerRef` records.
public struct HostClaims {
    /// The hosts to claim, with their claim already set.
    public var toClaim: [EdgeHost] = []
    /// Claimed hosts that are neither in the spec, nor members, nor awaiting a reset.
    public var toRelease: [EdgeHost] = []
    /// Errors in the spec: hosts that belong to other clusters.
    public var problems: [FieldError] = []
    /// Waits for hosts that are not available yet, without an error in the spec.
    public var waits: [Wait] = []
    /// The names of the hosts that the cluster has claimed.
    public var claimed: Set<String> = []

    public init(of cluster: EdgeCluster, in snapshot: Snapshot) {
        for (field, host) in Self.wanted(by: cluster) { claim(host, at: field, for: cluster, in: snapshot) }
        for host in cluster.provisionedHosts { reserve(host, for: cluster, in: snapshot) }
        guard Self.knowsMembers(cluster, in: snapshot) else { return }
        let kept = cluster.awaitingReset.union(cluster.members).union(Self.wanted(by: cluster).map(\.host))
        toRelease = snapshot.list(EdgeHost.self, namespace: cluster.namespace, with: .cluster, cluster.name)
            .filter { !kept.contains($0.name) && $0.annotation(Annotation.instance) == nil }
    }

    /// Whether the cluster's owner has reported its members since the spec last changed. Until then, a host that was
    /// removed from the spec may still join a site whose link is down, or that has just received the cluster.
    private static func knowsMembers(_ cluster: EdgeCluster, in snapshot: Snapshot) -> Bool {
        if cluster.membersGeneration == cluster.generation { return true }
        let scope = ClusterScope(snapshot, namespace: cluster.namespace, name: cluster.name)
        return cluster.owner == .hub && scope.cluster == nil
    }

    /// Returns the pools with only the claimed hosts, which the cluster's owner may use.
    public func accepted(_ pools: [HostPool]) -> [HostPool] {
        pools.map { pool in
            var accepted = pool
            accepted.hosts = pool.hosts.filter(claimed.contains)
            // `spares` is absent only if the spec names none.
            let spares = pool.spares.isEmpty ? nil : pool.spares.filter(claimed.contains)
            accepted.json[path: HostPool.fields.spares.path] = spares.encodedField
            return accepted
        }
    }

    private static func wanted(by cluster: EdgeCluster) -> [(field: String, host: String)] {
        cluster.pools.enumerated().flatMap { index, pool in
            pool.hosts.enumerated().map { ("spec.pools[\(index)].hosts[\($0)]", $1) }
                + pool.spares.enumerated().map { ("spec.pools[\(index)].spares[\($0)]", $1) }
        }
    }

    /// Claims the name of a host that the provider may create. Another machine's certificate for that name would be
    /// accepted at the site.
    private mutating func reserve(_ name: String, for cluster: EdgeCluster, in snapshot: Snapshot) {
        let host = snapshot.get(EdgeHost.self, namespace: cluster.namespace, name: name)
        guard let host, host.consumerCluster != cluster.name else {
            claimed.insert(name)
            return
        }
        waits.append(
            Wait(
                .hostUnavailable, "the EdgeHost \(name) has a name that a pool needs for its machines", on: host.key,
                unblockedBy: "that EdgeHost is deleted, or the pool gets another name"))
    }

    private mutating func claim(_ name: String, at field: String, for cluster: EdgeCluster, in snapshot: Snapshot) {
        let key = EdgeHost.key(namespace: cluster.namespace, name: name)
        guard var host: EdgeHost = snapshot.get(EdgeHost.self, namespace: cluster.namespace, name: name),
            !host.isDeleting
        else {
            waits.append(
                Wait(
                    .hostNotRegistered, "no EdgeHost \(name) has registered (\(field))", on: key,
                    unblockedBy: "\(name) registers, or \(field) names another EdgeHost"))
            return
        }
        if let other = host.consumerCluster, other != cluster.name {
            problems.append(
                .invalid(field, .string(name), "the host belongs to the EdgeCluster \(other)"))
            return
        }
        if let namesake = Self.namesake(of: host, for: cluster, in: snapshot) {
            waits.append(Self.wait(for: namesake, to: host, field: field))
            return
        }
        if host.consumerCluster == cluster.name {
            claimed.insert(name)
            // It may be a member already, so it keeps its claim.
            if let wait = Self.approvalWait(for: host, field: field) { waits.append(wait) }
            return
        }
        if let wait = Self.approvalWait(for: host, field: field) ?? Self.maintenanceWait(for: host, field: field) {
            waits.append(wait)
            return
        }
        host.consumerCluster = cluster.name
        toClaim.append(host)
    }

    /// Returns the host of another cluster whose Machine has the name that this host's Machine would have. If both
    /// were claimed at the same moment, the cluster that comes first by name keeps its host.
    private static func namesake(of host: EdgeHost, for cluster: EdgeCluster, in snapshot: Snapshot) -> EdgeHost? {
        let owners = ObjectName.owners(ofMachine: ObjectName.machine(host.name, of: cluster.name))
        let isClaimed = host.consumerCluster == cluster.name
        for owner in owners where owner.cluster != cluster.name && (!isClaimed || owner.cluster < cluster.name) {
            let other = snapshot.get(EdgeHost.self, namespace: cluster.namespace, name: owner.host)
            if let other, other.consumerCluster == owner.cluster { return other }
        }
        return nil
    }

    private static func wait(for namesake: EdgeHost, to host: EdgeHost, field: String) -> Wait {
        let other = namesake.consumerCluster ?? ""
        return Wait(
            .machineNameTaken,
            "the Machine name \(ObjectName.machine(namesake.name, of: other)) for \(host.name) (\(field)) is taken by "
                + "\(namesake.name) of the EdgeCluster \(other)", on: namesake.key,
            unblockedBy: "\(field) names another EdgeHost, or the EdgeCluster \(other) releases \(namesake.name)")
    }

    /// Returns the wait for a host that is revoked or not approved, whether it is claimed or not.
    private static func approvalWait(for host: EdgeHost, field: String) -> Wait? {
        if host.isRevoked {
            return Wait(
                .hostNotApproved, "\(host.name) is revoked (\(field))", on: host.key,
                unblockedBy:
                    "\(field) names another EdgeHost, or spec.revoked is cleared on the EdgeHost \(host.name)")
        }
        guard !host.isApproved else { return nil }
        return Wait(
            .hostNotApproved, "\(host.name) is not approved (\(field))", on: host.key,
            unblockedBy: "`corbel host approve \(host.name) --code CODE` is run with the code on its screen")
    }

    private static func maintenanceWait(for host: EdgeHost, field: String) -> Wait? {
        guard host.isInMaintenance else { return nil }
        return Wait(
            .hostInMaintenance, "\(host.name) is in maintenance (\(field))", on: host.key,
            unblockedBy: "spec.maintenance is cleared on the EdgeHost \(host.name)")
    }
}

extension Decision {
    /// Writes the claim of a host from ``HostClaims/toClaim``.
    public mutating func claim(_ host: EdgeHost, in snapshot: Snapshot) {
        if let current = snapshot[host.key] { update(host, from: current) }
    }
}
