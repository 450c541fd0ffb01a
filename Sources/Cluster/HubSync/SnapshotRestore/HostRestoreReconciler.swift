import ClusterControllers
public import ControlLoop
public import CorbelAPI

/// Writes into an EdgeHost what a restore needs of the host: `status.restoreRequest` and `status.fenced`. Its session
/// reads no other object.
public struct HostRestoreReconciler: Reconciler {
    public let name = "host-restore"
    public var primary: GroupKind { EdgeHost.groupKind }
    public var predicate: ChangePredicate {
        .spec { host in
            let fields = EdgeHost.fields
            return [fields.restoreRequest.path, fields.restorePreparation.path, fields.isFenced.path]
                .map { host.json[path: $0] }
        }
    }
    public var predicateForOthers: ChangePredicate { predicate }

    public init() {}

    public var watches: [WatchedKind] {
        let restores = WatchedKind(ClusterRestore.groupKind) { object, snapshot in
            let restore = ClusterRestore(object)
            let cluster = snapshot.get(EdgeCluster.self, namespace: restore.namespace, name: restore.clusterName)
            let hosts = [restore.hostName, cluster?.firstHost(ofRestoreOn: restore.hostName) ?? restore.hostName]
            return hosts.map { EdgeHost.key(namespace: restore.namespace, name: $0) }
        }
        let concernsHosts = ChangePredicate.matching { change in
            let fenced = [change.old, change.new].map { $0.map { Self.fencedHosts(of: EdgeCluster($0)) } ?? [] }
            let names = [change.old, change.new].map { $0.map { EdgeCluster($0).renamedHosts } ?? [:] }
            return fenced[0] != fenced[1] || names[0] != names[1]
        }
        let clusters = WatchedKind(EdgeCluster.groupKind, predicate: concernsHosts) { cluster, snapshot in
            snapshot.list(EdgeHost.self, namespace: cluster.namespace, with: .cluster, cluster.name).map(\.key)
        }
        return [restores, clusters]
    }

    /// Returns the lost hosts, and those that the restore has yet to reset. Their site may still work, and would hide
    /// the hub's task from them.
    private static func fencedHosts(of cluster: EdgeCluster) -> Set<String> {
        Set(cluster.restoredFrom?.lostHosts ?? []).union(cluster.pendingRestore == nil ? [] : cluster.awaitingReset)
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now _: Timestamp) -> Outcome {
        guard let stored = snapshot.get(EdgeHost.self, namespace: key.namespace, name: key.name) else { return .done }
        let cluster = stored.consumerCluster.flatMap {
            snapshot.get(EdgeCluster.self, namespace: key.namespace, name: $0)
        }
        let request = snapshot.list(ClusterRestore.self, namespace: key.namespace)
            .filter { $0.clusterName == cluster?.name && $0.request != nil }
            .filter { cluster?.firstHost(ofRestoreOn: $0.hostName) == stored.name }
            .max { $0.precedes($1) }?.request
        let isFenced = cluster.map { Self.fencedHosts(of: $0).contains(stored.name) } ?? false
        var host = stored
        if host.restoreRequest != request { host.restoreRequest = request }
        if let report = host.restorePreparation, report.id != request?.id { host.restorePreparation = nil }
        if host.isFenced != isFenced { host.isFenced = isFenced }
        var decision = Decision()
        decision.updateStatus(host, from: stored)
        return decision.outcome
    }
}
