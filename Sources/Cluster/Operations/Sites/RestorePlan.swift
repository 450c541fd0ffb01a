public import CorbelAPI
import HubSync
import Reports

/// What the restore of a cluster from a snapshot will do, for the user to confirm.
public struct RestorePlan: Sendable {
    /// The cluster as stored.
    public let cluster: EdgeCluster
    public let snapshot: EtcdSnapshot
    /// The host on which the cluster starts.
    public let firstHost: String
    /// The hosts of the cluster that are reset now, sorted.
    public let resetHosts: [String]
    /// The hosts that are not waited for, sorted.
    public let lostHosts: [String]
    /// The new host for each replaced one, without replacements that the pools already have.
    public let replacements: [String: String]
    /// The cluster's unfinished restore, if any.
    public let unfinished: ClusterRestore?
    /// Whether the volumes get the data of their newest backups.
    public let restoresVolumes: Bool
    /// The cluster's pools after the replacements.
    let pools: [HostPool]
    let now: Timestamp

    /// - Parameters:
    ///   - hosts: EdgeHosts that include those of the cluster, and those that the options name.
    ///   - snapshots: Snapshots that include those of the cluster.
    ///   - restores: Restores that include those of the cluster.
    /// - Throws: `UserFacingError` if the options name unknown hosts or snapshots, leave out a host that is
    ///   unreachable, or leave no host to start on.
    public init(
        _ options: RestoreOptions, for cluster: EdgeCluster, hosts: [EdgeHost], snapshots: [EtcdSnapshot],
        restores: [ClusterRestore], now: Timestamp
    ) throws {
        let unfinished = restores.filter { $0.clusterName == cluster.name && !$0.isFinal }.max { $0.precedes($1) }
        let sorted = try RestoreHosts(options, of: cluster, among: hosts, known: unfinished?.lostHosts ?? [])
        let candidates = try sorted.candidates(preferring: unfinished?.hostName)
        let name = options.snapshot ?? unfinished?.snapshotName
        let spellings = name.map { [$0, ObjectName.snapshot($0, of: cluster.name)] }
        let named = snapshots.newestFirst(of: cluster.name).filter { spellings?.contains($0.name) ?? true }
        let choices = named.lazy.compactMap { snapshot in
            candidates.first { snapshot.isRestorable(on: $0) }.map { (snapshot, $0) }
        }
        guard let choice = choices.first else { throw Self.noSnapshot(name, found: named.first, of: cluster) }
        (snapshot, firstHost) = choice
        (resetHosts, lostHosts, replacements, pools) = (sorted.reset, sorted.lost, sorted.replacements, sorted.pools)
        self.cluster = cluster
        self.unfinished = unfinished
        restoresVolumes = options.restoresVolumes || unfinished?.restoresVolumes == true
        self.now = now
    }

    private static func noSnapshot(_ name: String?, found: EtcdSnapshot?, of cluster: EdgeCluster) -> UserFacingError {
        let list = "run `corbel snapshot list \(cluster.name) -n \(cluster.namespace)` to see its snapshots"
        guard let name else {
            return UserFacingError(
                "\(cluster.name) has no snapshot that the remaining hosts can get",
                hint: "\(list); `corbel cluster force-detach` creates the cluster again without its data")
        }
        guard let found else { return UserFacingError("\(cluster.name) has no snapshot \(name)", hint: list) }
        let reason =
            found.phase == .taken && !found.isDeleting
            ? "is only on \(found.takenBy ?? "its host"), where the cluster cannot start"
            : "cannot be restored: it is \(found.whereabouts)"
        return UserFacingError("the snapshot \(name) \(reason)", hint: list)
    }

    /// The unfinished restore, if the plan only continues it.
    public var continued: ClusterRestore? {
        guard let unfinished, unfinished.snapshotName == snapshot.name, unfinished.hostName == firstHost,
            unfinished.restoresVolumes == restoresVolumes
        else { return nil }
        return unfinished
    }

    /// Whether the snapshot is encrypted to a key that only the user has.
    public var needsKey: Bool { snapshot.recipient != cluster.snapshotRequests.recipient }

    /// The restore that carries out the plan. Its name ends with the time of the plan.
    var restore: ClusterRestore {
        let time = now.rfc3339.prefix(19).filter(\.isNumber)
        var restore = ClusterRestore(namespace: cluster.namespace, name: "\(cluster.name).restore-\(time)")
        restore.clusterName = cluster.name
        restore.snapshotName = snapshot.name
        restore.hostName = firstHost
        restore.lostHosts = lostHosts
        restore.restoresVolumes = restoresVolumes
        return restore
    }
}
