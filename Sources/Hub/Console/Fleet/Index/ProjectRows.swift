import CorbelAPI

/// The rows of one project, by name. A change of a host or an update also changes the row of its cluster.
struct ProjectRows: Sendable {
    private(set) var clusters = SortedRows<ClusterRow>()
    private(set) var hosts = SortedRows<HostRow>()
    private var updates: [String: UpdateRow] = [:]

    var isEmpty: Bool { clusters.isEmpty && hosts.isEmpty && updates.isEmpty }

    /// Replaces the row of an object, or removes it if `object` is `nil`.
    mutating func set(_ key: ObjectKey, to object: Unstructured?) {
        switch key.kind {
        case EdgeCluster.groupKind:
            clusters[key.name] = object.map { ClusterRow(EdgeCluster($0)) }
            join(key.name)
        case EdgeHost.groupKind:
            let (old, new) = (hosts[key.name], object.map { HostRow(EdgeHost($0)) })
            hosts[key.name] = new
            if old?.cluster != new?.cluster { join(old?.cluster) }
            if old?.cluster != new?.cluster || old?.isReachable != new?.isReachable { join(new?.cluster) }
        default:
            let (old, new) = (updates[key.name], object.map { UpdateRow(ClusterUpdate($0)) })
            updates[key.name] = new
            join((new ?? old)?.cluster)
        }
    }

    /// Returns the names of the objects of a kind.
    func names(of kind: GroupKind) -> [String] {
        switch kind {
        case EdgeCluster.groupKind: clusters.names
        case EdgeHost.groupKind: hosts.names
        default: Array(updates.keys)
        }
    }

    private mutating func join(_ cluster: String?) {
        guard let cluster, var row = clusters[cluster] else { return }
        row.join(hosts: hosts, updates: updates)
        clusters[cluster] = row
    }
}
