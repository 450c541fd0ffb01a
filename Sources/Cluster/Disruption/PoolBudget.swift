import ControlLoop
public import CorbelAPI

/// Decides whether a host of a pool may go down now. A host's own availability never counts against it, so an
/// operation can always repair or remove the host that has used up the budget.
public struct PoolBudget: Sendable {
    public enum Role: Sendable {
        case workers(maxUnavailable: Int)
        case controlPlane(DatastoreQuorum, desiredSize: Int)
    }

    /// What is about to happen to a host.
    ///
    ///     operation           a worker         a control-plane host
    ///     reload              maxUnavailable   no other host is unavailable
    ///     restart             maxUnavailable   the same; no host is leaving; the quorum survives, or the only
    ///                                          voter's downtime is approved
    ///     restartUnavailable  always           the quorum survives; no other voter is about to go down
    ///     remove              maxUnavailable   fault tolerance and the quorum survive
    ///     join                always           every host that has started to join is a healthy member
    ///     replace             always           the quorum survives
    ///     removeMember        always           the quorum survives; no other voter is about to go down
    ///     renewCertificates   always           it is not in maintenance; every member is healthy
    public enum Operation: Sendable {
        /// Applies a configuration without stopping the host's services.
        case reload
        /// Restarts the host's services or reboots it, for the ClusterUpdate `update`.
        case restart(update: ObjectKey, allowsDowntime: Bool)
        /// Restarts or switches off a host that is unavailable already, and so takes nothing more from its pool.
        case restartUnavailable
        /// Admits a new host, or starts any other change of the membership.
        case join
        /// Starts to remove a host that its pool no longer needs.
        case remove
        /// Starts to remove a failed host, in favour of another one.
        case replace
        /// Removes the datastore member of a leaving host.
        case removeMember(isLearner: Bool)
        /// Restarts the API server, the scheduler and the controller manager, but not the datastore member.
        case renewCertificates
    }

    private let pool: String
    private let role: Role
    private let hosts: [PoolHost]

    /// - Parameter hosts: In a stable order. If too many are cordoned, the first ones continue.
    public init(pool: String, role: Role, hosts: [PoolHost]) {
        self.pool = pool
        self.role = role
        self.hosts = hosts
    }

    /// Returns whether `operation` may start on `host`.
    public func verdict(on operation: Operation, of host: String) -> Verdict {
        switch role {
        case .workers(let limit):
            switch operation {
            case .reload, .restart: return capacity(without: host, limit: limit, counting: \.countsAgainstUpdate)
            case .remove: return capacity(without: host, limit: limit, counting: \.countsAgainstRemoval)
            case .restartUnavailable, .join, .replace, .removeMember, .renewCertificates: return .allowed
            }
        case .controlPlane(let quorum, let desiredSize):
            let rules = ControlPlaneRules(
                host: host, pool: pool, hosts: hosts, quorum: quorum, desiredSize: desiredSize)
            var others: Verdict { capacity(without: host, limit: 1, counting: \.countsAgainstUpdate) }
            switch operation {
            case .reload: return others
            case .restart(let update, let allowsDowntime):
                let uptime = allowsDowntime ? .allowed : rules.uptime(during: update)
                return rules.stableMembership.and(uptime).and(others).and(rules.restart)
            case .restartUnavailable: return rules.otherVotersStay.and(rules.restart)
            case .remove: return rules.faultTolerance.and(rules.removal)
            case .join: return rules.join
            case .replace: return rules.replacement
            case .removeMember(let isLearner):
                return (isLearner ? .allowed : rules.stableVoters).and(rules.memberRemoval)
            case .renewCertificates: return rules.renewal
            }
        }
    }

    /// Allows `host` to go down while fewer than `limit` other hosts are unavailable.
    private func capacity(without host: String, limit: Int, counting counts: (Availability) -> Bool) -> Verdict {
        let unavailable = hosts.filter { $0.name != host && counts($0.availability) }
        guard unavailable.count >= limit, let first = unavailable.first else { return .allowed }
        let names = unavailable.map { $0.name + ($0.maintenance == nil ? "" : " (in maintenance)") }.joined(
            separator: ", ")
        let wait = Wait(
            .maxUnavailable,
            "unavailable hosts of the pool \(pool): \(names); at most \(limit) may be unavailable",
            on: first.key, unblockedBy: remedy(for: first))
        // Cordoned hosts would wait for each other, so each yields to the earlier ones.
        let later = hosts.drop { $0.name != host }.map(\.name)
        let endsByItself = unavailable.allSatisfy {
            $0.availability == .disrupted || $0.availability == .cordoned && later.contains($0.name)
        }
        return endsByItself ? .deferred(wait) : .blocked(wait)
    }

    private func remedy(for host: PoolHost) -> String {
        let isControlPlane = if case .controlPlane = role { true } else { false }
        let end =
            switch host.availability {
            case .leaving, .abandoned: "\(host.name) has left the pool"
            case .cordoned: "\(host.name) comes back"
            default:
                host.maintenance?.unblockedBy ?? PoolHost.returnOrRemoval(of: host.name, isControlPlane: isControlPlane)
            }
        return isControlPlane ? end : end + ", or the pool's maxUnavailable is raised"
    }
}

extension PoolBudget {
    /// Predicts whether a member's pool can spare it, from what its site has last reported.
    public static func verdict(onRestartOf host: String, in cluster: EdgeCluster) -> Verdict {
        let unavailable = cluster.unavailableHosts
        // A host that is unavailable or in maintenance takes nothing more from its pool.
        guard !unavailable.contains(host),
            let pool = cluster.acceptedPools.first(where: { ($0.hosts + $0.spares).contains(host) })
        else { return .allowed }
        let hosts = (pool.hosts + pool.spares).filter(unavailable.contains).map {
            PoolHost($0, key: EdgeHost.key(namespace: cluster.namespace, name: $0), availability: .unready)
        }
        let limit = pool.role == .controlPlane ? 1 : pool.maxUnavailable
        return PoolBudget(pool: pool.name, role: .workers(maxUnavailable: limit), hosts: hosts)
            .verdict(on: .restart(update: cluster.key, allowsDowntime: true), of: host)
    }
}
