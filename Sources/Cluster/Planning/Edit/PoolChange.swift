public import CorbelAPI
import Disruption
import Reports

/// A change to the hosts or the pools of a cluster. The API server decides whether the result is valid.
public enum PoolChange: Sendable, Hashable {
    case addHosts([String], pool: String)
    case removeHost(String)
    /// The new host takes the old one's place in its pool. It may be a spare of that pool.
    case replaceHost(String, with: String)
    case addWorkerPool(String, hosts: [String])
    case removePool(String)

    /// Returns the changes that add hosts to a pool. If that would make a control plane even, the last host becomes a
    /// worker instead, and `notice` says why.
    public static func adding(
        _ hosts: [String], to pool: HostPool, among pools: [HostPool]
    ) -> (changes: [PoolChange], notice: String?) {
        guard pool.role == .controlPlane, let last = hosts.last,
            let even = EvenControlPlane(size: pool.replicas + hosts.count, among: pools)
        else { return ([.addHosts(hosts, pool: pool.name)], nil) }
        var changes: [PoolChange] = [.addHosts(Array(hosts.dropLast()), pool: pool.name)]
        if pool.spares.contains(last) { changes.append(.removeHost(last)) }
        changes.append(
            even.needsPool ? .addWorkerPool(even.workerPool, hosts: [last]) : .addHosts([last], pool: even.workerPool))
        let notice =
            "\(last) joins as a worker, in the pool \(even.workerPool). A control plane has one, three or five hosts: "
            + "\(even.explanation)."
        return (changes, notice)
    }

    /// Returns the pools after the change. A pool that sets `replicas` grows and shrinks with its active hosts.
    ///
    /// - Throws: `UserFacingError` if a pool or a host is not there any more, or the name of a new pool is taken.
    public func applied(to pools: [HostPool]) throws -> [HostPool] {
        var pools = pools
        switch self {
        case .addHosts(let hosts, let name):
            pools[try Self.index(ofPool: name, in: pools)].add(hosts)
        case .removeHost(let host):
            pools[try Self.index(ofHost: host, in: pools)].remove(host)
        case .replaceHost(let old, let new):
            pools[try Self.index(ofHost: old, in: pools)].replace(old, with: new)
        case .addWorkerPool(let name, let hosts):
            guard !pools.contains(where: { $0.name == name }) else {
                throw UserFacingError("the cluster already has a pool \(name)", hint: "choose another name")
            }
            pools.append(HostPool(name: name, role: .worker, hosts: hosts))
        case .removePool(let name):
            pools.remove(at: try Self.index(ofPool: name, in: pools))
        }
        return pools
    }

    private static func index(ofPool name: String, in pools: [HostPool]) throws -> Int {
        if let index = pools.firstIndex(where: { $0.name == name }) { return index }
        throw UserFacingError("the cluster has no pool \(name)", hint: "it may have been removed in the meantime")
    }

    private static func index(ofHost host: String, in pools: [HostPool]) throws -> Int {
        if let index = pools.firstIndex(where: { ($0.hosts + $0.spares).contains(host) }) { return index }
        throw UserFacingError(
            "no pool of the cluster names \(host)", hint: "check the name; the host may also have been removed already")
    }
}

extension EdgeCluster {
    /// Makes changes to the pools, in order.
    ///
    /// - Throws: As ``PoolChange/applied(to:)`` does.
    public mutating func apply(_ changes: [PoolChange]) throws {
        self.pools = try changes.reduce(self.pools) { try $1.applied(to: $0) }
    }
}

extension HostPool {
    /// Creates a pool in which all hosts are active.
    public init(name: String, role: Role, hosts: [String]) {
        self.init(json: [:])
        self.name = name
        self.role = role
        self.hosts = hosts
    }

    fileprivate mutating func add(_ new: [String]) {
        let active = self.requestedReplicas.map { min($0, self.hosts.count) }
        self.hosts.insert(contentsOf: new, at: active ?? self.hosts.count)
        self.spares.removeAll { new.contains($0) }
        self.requestedReplicas = active.map { $0 + new.count }
    }

    fileprivate mutating func remove(_ host: String) {
        if activeHosts.contains(host) { self.requestedReplicas = self.requestedReplicas.map { $0 - 1 } }
        if self.witness == host { self.witness = nil }
        self.hosts.removeAll { $0 == host }
        self.spares.removeAll { $0 == host }
    }

    fileprivate mutating func replace(_ old: String, with new: String) {
        if self.witness == old { self.witness = new }
        self.hosts = self.hosts.map { $0 == old ? new : $0 }
        self.spares = self.spares.filter { $0 != new }.map { $0 == old ? new : $0 }
    }
}
