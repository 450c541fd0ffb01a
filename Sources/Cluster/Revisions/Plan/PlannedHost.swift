public import CorbelAPI

/// The properties of a host that determine its place in a rollout.
public struct PlannedHost: Sendable, Hashable {
    public var name: String
    public var pool: String
    public var role: HostPool.Role
    /// The datastore's leader is planned last, so that leadership moves only once.
    public var isDatastoreLeader: Bool
    /// A witness follows all API servers, since its kubelet must not be newer than those.
    public var isWitness: Bool

    public init(
        name: String, pool: String, role: HostPool.Role, isDatastoreLeader: Bool = false, isWitness: Bool = false
    ) {
        self.isWitness = isWitness
        self.name = name
        self.pool = pool
        self.role = role
        self.isDatastoreLeader = isDatastoreLeader
    }

    var poolID: PoolID { PoolID(pool, role: role) }

    /// Returns the active hosts of a cluster, pool by pool.
    ///
    /// - Parameter pools: The cluster's `pools` or `acceptedPools`.
    public static func active(of cluster: EdgeCluster, in pools: [HostPool]) -> [PlannedHost] {
        cluster.scaled(pools).flatMap { pool in
            pool.activeHosts.map {
                PlannedHost(
                    name: $0, pool: pool.name, role: pool.role, isDatastoreLeader: cluster.datastoreLeader == $0,
                    isWitness: pool.witness == $0)
            }
        }
    }
}

/// Returns the hosts in rollout order: the control plane first, with the datastore's leader last, then the worker pools
/// in the order of `pools`. Hosts of one pool are sorted by name. A pool that is missing from `pools` comes last.
public func rolloutOrder(_ hosts: [PlannedHost], pools: [String]) -> [PlannedHost] {
    func rank(_ host: PlannedHost) -> (Int, Int, Int, String) {
        let isControlPlane = host.role == .controlPlane
        let pool = isControlPlane ? 0 : pools.firstIndex(of: host.pool) ?? pools.count
        let delay = host.isWitness ? 2 : isControlPlane && host.isDatastoreLeader ? 1 : 0
        return (isControlPlane ? 0 : 1, pool, delay, host.name)
    }
    return hosts.sorted { left, right in
        let (one, other) = (rank(left), rank(right))
        return one == other ? left.pool < right.pool : one < other
    }
}
