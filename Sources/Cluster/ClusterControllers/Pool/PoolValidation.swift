public import CorbelAPI
import Disruption
import Distributions

/// Rules for a cluster's pools that go beyond the schema. The API server rejects violations; the reconciler checks
/// again, because an object may be older than a rule.
public enum PoolValidation {
    /// Returns the problems of `pools`; `accepted` are the pools that the cluster runs with.
    ///
    /// - Parameter members: What the cluster reports of its hosts.
    public static func problems(
        of pools: [HostPool], accepted: [HostPool] = [], members: [MemberStatus] = []
    ) -> [FieldError] {
        let each = pools.indices.flatMap { index in
            let field = "spec.pools[\(index)]"
            return problems(of: pools[index], at: field, among: pools, accepted: accepted)
                + lostRedundancy(pools[index], at: field, accepted: accepted, members: members)
                + witnessProblems(of: pools[index], at: "\(field).witness", accepted: accepted)
                + NodeLabels.problems(of: pools[index].labels, at: "\(field).labels")
        }
        return controlPlaneCount(pools) + each + duplicateHosts(pools) + renamed(pools, accepted: accepted)
            + changedRoles(pools, accepted: accepted)
    }

    /// Rejects renamed worker pools. The name identifies a pool: under another one, its hosts would be reset and join
    /// again.
    private static func renamed(_ pools: [HostPool], accepted: [HostPool]) -> [FieldError] {
        let names = Set(pools.map(\.name))
        let gone = accepted.filter { $0.role == .worker && !names.contains($0.name) }
        let known = Set(accepted.map(\.name))
        return pools.enumerated().compactMap { index, pool in
            let hosts = Set(pool.hosts + pool.spares)
            guard pool.role == .worker, !known.contains(pool.name),
                let former = gone.first(where: { !hosts.isDisjoint(with: $0.hosts) })
            else { return nil }
            return .invalid(
                "spec.pools[\(index)].name", .string(pool.name),
                "must stay \(former.name), the pool of the hosts \(former.hosts.joined(separator: ", ")): a pool "
                    + "cannot be renamed. For another name, add a pool and move the hosts to it one at a time"
                    + ", which resets them and loses their local volumes")
        }
    }

    /// Rejects changed roles: machines keep the name of the pool that they were created for, and its role.
    private static func changedRoles(_ pools: [HostPool], accepted: [HostPool]) -> [FieldError] {
        pools.enumerated().compactMap { index, pool in
            let former = accepted.first { $0.name == pool.name && !$0.hosts.isEmpty }
            guard let former, former.role != pool.role else { return nil }
            return .invalid(
                "spec.pools[\(index)].name", .string(pool.name),
                "must be another name: the pool \(former.name) has the role \(former.role.rawValue), and the role "
                    + "of a pool cannot change")
        }
    }

    private static func witnessProblems(of pool: HostPool, at field: String, accepted: [HostPool]) -> [FieldError] {
        guard pool.role == .controlPlane else {
            return pool.witness == nil ? [] : [.forbidden(field, "only the control plane can have a witness")]
        }
        let value = JSONValue.string(pool.witness ?? "")
        if let witness = pool.witness, !pool.hosts.contains(witness) {
            return [.invalid(field, value, "must be one of the pool's hosts: add \(witness) to `hosts`")]
        }
        if let witness = pool.witness, !pool.activeHosts.contains(witness) || pool.replicas < 3 {
            return [.invalid(field, value, "must be one of the pool's active hosts, of which there are 3 or 5")]
        }
        guard let former = accepted.first(where: { $0.role == .controlPlane }), former.witness != pool.witness,
            let changed = [former.witness, pool.witness].compactMap(\.self).first(where: {
                former.activeHosts.contains($0) && pool.hosts.contains($0)
            })
        else { return [] }
        let detail =
            "must not change the role of \(changed), which is in the pool already; replace it with another host"
        return [.invalid(field, value, detail)]
    }

    private static func controlPlaneCount(_ pools: [HostPool]) -> [FieldError] {
        let names = pools.filter { $0.role == .controlPlane }.map(\.name)
        if names.count == 1 { return [] }
        return [.invalid("spec.pools", JSONValue(names), "exactly one pool must have the role control-plane")]
    }

    private static func problems(
        of pool: HostPool, at field: String, among pools: [HostPool], accepted: [HostPool]
    ) -> [FieldError] {
        let replicas = JSONValue(pool.replicas)
        var problems: [FieldError] = []
        if pool.replicas > pool.hosts.count, !pool.isProvisioned {
            let detail = "must be at most \(pool.hosts.count), the number of hosts that the pool names"
            problems.append(.invalid("\(field).replicas", replicas, detail))
        }
        if let minimum = pool.minimum, pool.replicas < minimum {
            problems.append(.invalid("\(field).replicas", replicas, "must be at least minReplicas, \(minimum)"))
        }
        if let maximum = pool.maximum, pool.replicas > maximum {
            problems.append(.invalid("\(field).replicas", replicas, "must be at most maxReplicas, \(maximum)"))
        }
        guard pool.role == .controlPlane else { return problems }
        return problems + controlPlaneSize(pool, at: field, among: pools, accepted: accepted)
    }

    private static func controlPlaneSize(
        _ pool: HostPool, at field: String, among pools: [HostPool], accepted: [HostPool]
    ) -> [FieldError] {
        let replicas = JSONValue(pool.replicas)
        let former = accepted.first { $0.role == .controlPlane }
        let before = former?.replicas ?? 0
        guard Redundancy.supportedSizes.contains(pool.replicas) else {
            var detail = "a control plane has 1, 3 or 5 hosts"
            if pool.witness != nil {
                detail += ", including its witness"
            } else if let even = EvenControlPlane(size: pool.replicas, among: pools) {
                detail += ": \(even.explanation)"
                let added = pool.activeHosts.last { former?.activeHosts.contains($0) != true }
                if let added, pool.replicas > before { detail += ". \(even.offer(for: added))" }
            }
            return [.invalid("\(field).replicas", replicas, detail)]
        }
        return []
    }

    private static func lostRedundancy(
        _ pool: HostPool, at field: String, accepted: [HostPool], members: [MemberStatus]
    ) -> [FieldError] {
        let before = accepted.first { $0.role == .controlPlane }?.replicas ?? 0
        // If no second host has joined yet, there is nothing to lose.
        guard pool.role == .controlPlane, Redundancy.supportedSizes.contains(pool.replicas),
            Redundancy.isLost(from: before, to: pool.replicas), members.count(where: { $0.datastore != nil }) != 1
        else { return [] }
        let detail =
            "must be 3 or more: a control plane of \(before) that shrinks below 3 no longer survives the loss of a host"
        return [.invalid("\(field).replicas", JSONValue(pool.replicas), detail)]
    }

    private static func duplicateHosts(_ pools: [HostPool]) -> [FieldError] {
        var owner: [String: String] = [:]
        var problems: [FieldError] = []
        for (index, pool) in pools.enumerated() {
            for (list, hosts) in [("hosts", pool.hosts), ("spares", pool.spares)] {
                for (position, host) in hosts.enumerated() {
                    let field = "spec.pools[\(index)].\(list)[\(position)]"
                    if let other = owner[host] {
                        problems.append(
                            FieldError(.duplicate, field, value: .string(host), "the host is already named in \(other)")
                        )
                    }
                    owner[host] = owner[host] ?? field
                }
            }
        }
        return problems
    }
}
