import ClusterControllers
public import CorbelAPI

/// Makes the members of a local hub's etcd follow the control plane of its cluster, one change for each request of a
/// host. A host that is down sends none, and so is never added.
public struct HubMembership: Sendable {
    /// A member of the hub's etcd.
    public struct Member: Sendable, Hashable {
        public var id: String
        /// The name of its host; empty until it has started.
        public var name: String
        public var address: String
        public var isLearner: Bool

        public init(id: String, name: String, address: String, isLearner: Bool) {
            self.id = id
            self.name = name
            self.address = address
            self.isLearner = isLearner
        }
    }

    /// A change of the members.
    public enum Change: Sendable, Hashable {
        case addLearner(address: String)
        case promote(id: String)
        case remove(id: String)
    }

    private let own: String
    private let members: [Member]
    /// The addresses of the hosts that should be members, by name; empty while nothing may change.
    private var desired: [String: String] = [:]
    /// The hosts that an incomplete control plane still expects. After a restore they join one by one, and the hub
    /// must not shrink to the first meanwhile.
    private var expected: Set<String> = []
    private var endpoint: String?

    /// - Parameters:
    ///   - own: The name of the host of the hub that decides.
    ///   - members: Empty for a hub over SQLite.
    ///   - hosts: The hosts in ``HubPlacement/project``.
    ///   - clusters: The clusters there.
    public init(own: String, members: [Member], hosts: [EdgeHost], clusters: [EdgeCluster]) {
        self.own = own
        self.members = members
        let names = Set(members.map(\.name) + [own])
        let claims = Set(hosts.filter { names.contains($0.name) }.compactMap { $0.consumerCluster })
        // While a cluster is created, restored or deleted, the hub has to stay where it is.
        guard claims.count == 1, let cluster = clusters.first(where: { claims.contains($0.name) }), cluster.isAtSite,
            !cluster.isDeleting, cluster.pivot?.awaitsSite != true
        else { return }
        endpoint = cluster.currentEndpoint.host
        let claimed = hosts.filter { $0.consumerCluster == cluster.name && !$0.isRevoked }
        for host in claimed where cluster.controlPlaneMembers.contains(host.name) {
            desired[host.name] = host.address.flatMap { IPAddress($0) }?.description
        }
        let active: [String] = cluster.controlPlanePool?.activeHosts ?? []
        guard desired.count < active.count else { return }
        expected = Set(claimed.map(\.name)).intersection(active).subtracting(cluster.awaitingReset)
    }

    /// Returns the response to a host, without etcd's CA, and the change to make.
    ///
    /// - Parameters:
    ///   - hasData: Whether the host has the data of a member.
    ///   - hasAllBlobs: Whether the hub that decides needs no blob from another.
    public func decide(for host: String, hasData: Bool, hasAllBlobs: Bool) -> (HubPlacement, Change?) {
        let (role, change) = step(for: host, hasData: hasData, hasAllBlobs: hasAllBlobs)
        var placement = HubPlacement(role: role)
        placement.hubs = members.map(\.address).sorted()
        placement.endpoint = endpoint
        if role == .learner, !hasData {
            let entries = members.map { "\($0.name.isEmpty ? host : $0.name)=\(HubPlacement.peerURL($0.address))" }
            placement.initialCluster = entries.sorted().joined(separator: ",")
        }
        let absent = desired.keys.filter { member(on: $0)?.isLearner != false }.sorted()
        if !absent.isEmpty { placement.wait = "the hub does not run on \(absent.joined(separator: ", ")) yet" }
        return (placement, change)
    }

    private func step(for host: String, hasData: Bool, hasAllBlobs: Bool) -> (HubPlacement.Role, Change?) {
        if members.isEmpty {
            guard host == own else { return (.client, nil) }
            return (desired.isEmpty ? .first : .migrating, nil)
        }
        guard let member = member(on: host) else {
            guard let address = desired[host] else { return (.client, nil) }
            // etcd takes one learner at a time, and one that has left the control plane is never promoted.
            if let former = members.first(where: { $0.isLearner && !desired.values.contains($0.address) }) {
                return (.candidate, .remove(id: former.id))
            }
            let mayJoin = !hasData && !members.contains { $0.isLearner }
            return (.candidate, mayJoin ? .addLearner(address: address) : nil)
        }
        if member.name.isEmpty { return (.learner, nil) }
        guard hasData else { return (.candidate, .remove(id: member.id)) }
        if member.isLearner { return (.learner, desired[host] == nil ? nil : .promote(id: member.id)) }
        // Only a hub that stays, and has all content, lets another one go.
        guard host == own, desired[host] != nil, hasAllBlobs else { return (.voter, nil) }
        var kept: [Member] = desired.keys.compactMap { self.member(on: $0) }
        kept += members.filter { !$0.isLearner && expected.contains($0.name) }
        return (.voter, members.first { !kept.contains($0) }.map { Change.remove(id: $0.id) })
    }

    /// Hosts report their own addresses, so only that of a desired host identifies a member.
    private func member(on host: String) -> Member? {
        members.first { $0.name.isEmpty ? $0.address == desired[host] : $0.name == host }
    }
}

extension HubPlacement {
    /// Adjusts a response to the change that etcd has made for it. A promoted host that waited for the next response
    /// would never start its hub if the other hubs failed first.
    public mutating func confirm(_ change: HubMembership.Change) {
        if case .promote = change { role = .voter }
    }
}
