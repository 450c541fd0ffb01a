public import CorbelAPI

/// A host as a rollout sees it.
public struct RolloutHost: Sendable, Hashable {
    public var name: String
    public var pool: String
    public var role: HostPool.Role
    /// Whether the host's etcd member is the leader. The leader goes last, so that leadership moves once.
    public var isEtcdLeader: Bool

    public init(name: String, pool: String, role: HostPool.Role, isEtcdLeader: Bool = false) {
        self.name = name
        self.pool = pool
        self.role = role
        self.isEtcdLeader = isEtcdLeader
    }

    /// Returns the hosts in service in pools of a cluster, pool by pool.
    ///
    /// - Parameter pools: The pools that the cluster requests, or those that it has been granted.
    public static func serving(_ cluster: EdgeCluster, in pools: [HostPool]) -> [RolloutHost] {
        cluster.scaled(pools).flatMap { pool in
            pool.activeHosts.map {
                RolloutHost(name: $0, pool: pool.name, role: pool.role, isEtcdLeader: cluster.etcdLeader == $0)
            }
        }
    }
}

/// Returns the order in which a rollout touches hosts (invariant 4): the control plane first, with etcd's leader last, then
/// the worker pools in the order of `pools`. Hosts of one pool are sorted by name; a pool missing from `pools` goes
/// last.
public func rolloutOrder(_ hosts: [RolloutHost], pools: [String]) -> [RolloutHost] {
    func rank(_ host: RolloutHost) -> (Int, Int, Int, String) {
        let isControlPlane = host.role == .controlPlane
        let pool = isControlPlane ? 0 : pools.firstIndex(of: host.pool) ?? pools.count
        return (isControlPlane ? 0 : 1, pool, isControlPlane && host.isEtcdLeader ? 1 : 0, host.name)
    }
    return hosts.sorted { left, right in
        let (one, other) = (rank(left), rank(right))
        return one == other ? left.pool < right.pool : one < other
    }
}
