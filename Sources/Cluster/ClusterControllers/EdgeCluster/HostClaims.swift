import ControlLoop
import CorbelAPI

/// The hosts that a cluster has claimed, may claim and has to release. A host serves one cluster at a time, which
/// `EdgeHost.spec.consumerRef` records.
struct HostClaims {
    /// EdgeHosts with the claim written into them.
    var toClaim: [EdgeHost] = []
    var toRelease: [EdgeHost] = []
    var problems: [FieldError] = []
    /// Waits for hosts that are not available yet, without an error in the spec.
    var waits: [Wait] = []
    /// The names of the hosts that the cluster has claimed.
    var held: Set<String> = []

    init(of cluster: EdgeCluster, in snapshot: Snapshot) {
        for (field, host) in Self.wanted(by: cluster) { claim(host, at: field, for: cluster, in: snapshot) }
        guard Self.knowsMembers(cluster, in: snapshot) else { return }
        let kept = cluster.awaitingReset.union(cluster.members).union(Self.wanted(by: cluster).map(\.host))
        toRelease = snapshot.list(EdgeHost.self, namespace: cluster.namespace).filter {
            $0.consumerCluster == cluster.name && !kept.contains($0.name)
        }
    }

    /// Whether the plane that runs the cluster has reported its members since the intent last changed. Until then, a
    /// host that is no longer wanted may still become a member: at a site whose link is down, or that has just
    /// received the cluster.
    private static func knowsMembers(_ cluster: EdgeCluster, in snapshot: Snapshot) -> Bool {
        if cluster.membersGeneration == cluster.generation { return true }
        let scope = ClusterScope(snapshot, namespace: cluster.namespace, name: cluster.name)
        return cluster.plane == .hub && scope.cluster == nil
    }

    /// Returns the pools with only the claimed hosts, which the plane that runs the cluster may use.
    func accepted(_ pools: [HostPool], spec: JSONValue) -> JSONValue {
        let entries = spec["pools"]?.arrayValue ?? []
        return .array(
            zip(entries, pools).map { entry, pool in
                var accepted = entry
                accepted["hosts"] = JSONValue(pool.hosts.filter(held.contains))
                accepted["spares"] = pool.spares.isEmpty ? nil : JSONValue(pool.spares.filter(held.contains))
                return accepted
            })
    }

    private static func wanted(by cluster: EdgeCluster) -> [(field: String, host: String)] {
        cluster.pools.enumerated().flatMap { index, pool in
            pool.hosts.enumerated().map { ("spec.pools[\(index)].hosts[\($0)]", $1) }
                + pool.spares.enumerated().map { ("spec.pools[\(index)].spares[\($0)]", $1) }
        }
    }

    private mutating func claim(_ name: String, at field: String, for cluster: EdgeCluster, in snapshot: Snapshot) {
        let key = EdgeHost.key(namespace: cluster.namespace, name: name)
        guard var host: EdgeHost = snapshot.get(EdgeHost.self, namespace: cluster.namespace, name: name),
            !host.isDeleting
        else {
            waits.append(
                Wait(
                    "HostNotRegistered", "no EdgeHost \(name) has registered (\(field))", on: key,
                    unblockedBy: "the host \(name) registers, or \(field) names another EdgeHost"))
            return
        }
        if let other = host.consumerCluster, other != cluster.name {
            problems.append(
                .invalid(
                    field, .string(name), "the host belongs to the EdgeCluster \(other); a host serves one cluster"))
            return
        }
        if let namesake = Self.namesake(of: host, for: cluster, in: snapshot) {
            waits.append(Self.wait(for: namesake, to: host, field: field))
            return
        }
        if host.consumerCluster == cluster.name {
            held.insert(name)
            // It may be a member already, so it keeps its claim.
            if let wait = Self.refusal(of: host, field: field) { waits.append(wait) }
            return
        }
        if let wait = Self.refusal(of: host, field: field) ?? Self.maintenance(of: host, field: field) {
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
            "MachineNameTaken",
            "the Machine of the host \(host.name) (\(field)) would have the name "
                + "\(ObjectName.machine(namesake.name, of: other)), like that of the host \(namesake.name) of the "
                + "EdgeCluster \(other)", on: namesake.key,
            unblockedBy: "\(field) names another EdgeHost, or the EdgeCluster \(other) releases \(namesake.name)")
    }

    /// Returns the wait for a host that the hub refuses, whether it is claimed or not.
    private static func refusal(of host: EdgeHost, field: String) -> Wait? {
        if host.isRevoked {
            return Wait(
                "HostNotApproved", "the host \(host.name) is revoked (\(field))", on: host.key,
                unblockedBy:
                    "\(field) names another EdgeHost, or spec.revoked is cleared on the EdgeHost \(host.name)")
        }
        guard !host.isApproved else { return nil }
        return Wait(
            "HostNotApproved", "the host \(host.name) is not approved (\(field))", on: host.key,
            unblockedBy: "spec.approved is set on the EdgeHost \(host.name)")
    }

    private static func maintenance(of host: EdgeHost, field: String) -> Wait? {
        guard host.isInMaintenance else { return nil }
        return Wait(
            "HostInMaintenance", "the host \(host.name) is in maintenance (\(field))", on: host.key,
            unblockedBy: "spec.maintenance is cleared on the EdgeHost \(host.name)")
    }
}
