public import CorbelAPI
import Reports

extension ClusterTemplate {
    /// The fields of a spec that are requests to one running cluster.
    public static let requests: [[String]] =
        [
            ["revert"], ["revertedEdits"], ["revertApproval"], ["caRotation"], ["paused"],
            ["certificates", "renewAfter"],
        ]
        + (EdgeCluster.approvals + [UpdatePolicy.fields.timeZoneRule.key]).map { ["update", $0] }

    /// Creates a template for more clusters like `cluster`: without its hosts, its endpoint and its variables.
    public init(name: String, like cluster: EdgeCluster) {
        self.init(namespace: cluster.namespace, name: name)
        var model = EdgeCluster(json: ["spec": cluster.spec])
        let last = cluster.pools.last { $0.role == .worker && $0.machineTemplate == nil }?.name
        model.pools = cluster.pools.map { original in
            var pool = original
            guard pool.machineTemplate == nil else { return pool }
            pool.requestedReplicas = pool.name == last ? nil : pool.hosts.count
            for key in ["hosts", "spares"] { pool.json[key] = nil }
            return pool
        }
        model.variablesFrom = cluster.variablesFrom.filter { $0.name != "\(cluster.name.prefix(53))-variables" }
        // The endpoint of an overlay is the same at every site.
        let endpoint = [["network", "controlPlaneEndpoint", "host"], ["network", "dynamicDNS"]]
        let own = Self.requests + [["variables"]] + (cluster.network?.overlay == nil ? endpoint : [])
        for path in own where model.spec[path: path] != nil { model.spec[path: path] = nil }
        self.clusterSpec = model.spec
        self.clusterLabels = cluster.labels.filter { $0.key != Self.label }
    }

    /// Returns a cluster whose pools have no hosts yet.
    public func draft(named name: String) -> EdgeCluster {
        var cluster = EdgeCluster(namespace: namespace, name: name)
        cluster.spec = self.clusterSpec
        cluster.labels = self.clusterLabels.merging([Self.label: self.name]) { $1 }
        return cluster
    }

    /// The pools that take registered hosts, in the order in which they take them.
    public var poolsOfHosts: [HostPool] {
        let pools = draft(named: "").pools.filter { $0.machineTemplate == nil }
        return pools.filter(\.setsReplicas) + pools.filter { !$0.setsReplicas }
    }

    /// The fewest hosts that a cluster needs.
    public var minimumHosts: Int {
        poolsOfHosts.reduce(0) { $0 + ($1.requestedReplicas ?? $1.minimum ?? ($1.role == .controlPlane ? 1 : 0)) }
    }

    /// Returns the pools with their hosts. A pool of workers for which no host remains is left out. In a pool with a
    /// witness, the last host is the witness.
    ///
    /// - Throws: `UserFacingError` if there are too few or too many hosts.
    public func pools(with hosts: [String]) throws -> [HostPool] {
        let takesMore = poolsOfHosts.contains { !$0.setsReplicas }
        guard hosts.count == minimumHosts || takesMore && hosts.count > minimumHosts else {
            let shares = poolsOfHosts.map { "\($0.name) takes \($0.requestedReplicas.map { "\($0)" } ?? "the rest")" }
            throw UserFacingError(
                "the template \(name) needs \(takesMore ? "at least " : "")\(minimumHosts) hosts, not \(hosts.count)",
                hint: shares.isEmpty
                    ? "name no hosts: a provider creates the machines" : "the pool " + shares.joined(separator: ", "))
        }
        var (rest, shares) = (hosts[...], [String: [String]]())
        for pool in poolsOfHosts {
            let share = rest.prefix(pool.requestedReplicas ?? rest.count)
            shares[pool.name] = Array(share)
            rest = rest.dropFirst(share.count)
        }
        return draft(named: "").pools.compactMap { original in
            guard let share = shares[original.name] else { return original }
            var pool = original
            pool.hosts = share
            pool.requestedReplicas = nil
            if let witness = pool.witness, !share.contains(witness) { pool.witness = share.last }
            return share.isEmpty && pool.role == .worker ? nil : pool
        }
    }
}
