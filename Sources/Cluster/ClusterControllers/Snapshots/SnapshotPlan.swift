public import CorbelAPI

/// What a control-plane host does next about the EtcdSnapshots of its site.
///
/// Every such host decides by itself. Names are deterministic, and a host claims a snapshot with a write that fails if
/// another was first, so no leader is needed, and no host's task is interrupted.
public struct SnapshotPlan: Sendable {
    /// The time after a failed attempt before any host tries again.
    public static let retryDelay = Duration.seconds(60)
    /// The time after which another host takes over from one that has reported nothing.
    static let claimTimeout = Duration.seconds(1800)

    /// The objects to create: those that the hub requests, and the one that the schedule has due.
    public let creations: [EtcdSnapshot]
    /// The names of the snapshots to delete, with their copies in a bucket.
    public let deletions: [String]
    /// The snapshot that this host claims and takes.
    public let next: EtcdSnapshot?

    /// - Parameters:
    ///   - snapshots: The site's objects.
    ///   - machine: This host's HostMachine.
    ///   - archives: The names of the snapshots whose archives this host has.
    public init(
        cluster: EdgeCluster, snapshots: [EtcdSnapshot], machine: HostMachine, archives: [String], now: Timestamp
    ) {
        let snapshots = snapshots.newestFirst(of: cluster.name)
        let requests = cluster.snapshotRequests
        let lost = snapshots.filter {
            $0.phase == .taken && $0.takenBy == machine.hostName && !archives.contains($0.name)
        }
        let expired = SnapshotRetention.expired(snapshots, under: cluster.currentBackup)
        let deleted = Set(requests.deleted + (lost + expired).map(\.name))
        deletions = deleted.sorted()

        let pending = snapshots.filter { $0.phase == .pending && !deleted.contains($0.name) }
        var wanted = requests.requested.map { Self.snapshot($0, of: cluster, .request) }
        if let name = Self.scheduledName(of: cluster, at: now), !pending.contains(where: { $0.trigger == .schedule }) {
            wanted.append(Self.snapshot(name, of: cluster, .schedule))
        }
        let known = deleted.union(snapshots.map(\.name))
        creations = wanted.filter { !known.contains($0.name) }
        // A snapshot that is not uploaded yet can be restored only on its host, and no cluster starts on a witness.
        let isWitness = cluster.controlPlanePool?.witness == machine.hostName
        next = pending.last { !isWitness && !archives.contains($0.name) && Self.mayClaim($0, machine, now: now) }
    }

    /// Returns the name of the snapshot of the current period; `nil` without a schedule.
    ///
    /// The periods of each cluster start at another time, so that a fleet does not upload at once. The epoch keeps a
    /// restored cluster from using a name again, and the UID one that was deleted and created again.
    private static func scheduledName(of cluster: EdgeCluster, at now: Timestamp) -> String? {
        guard let interval = cluster.currentBackup.interval?.components.seconds else { return nil }
        let offset = Int64(StableHash.of("\(cluster.namespace)/\(cluster.name)".utf8) % UInt64(interval))
        let period = (now.microseconds / 1_000_000 + offset) / interval
        let suffix = String(StableHash.of(cluster.uid.utf8) % 0x10000, radix: 16)
        return ObjectName.snapshot("scheduled-\(cluster.epoch)-\(period)-\(suffix)", of: cluster.name)
    }

    private static func snapshot(_ name: String, of cluster: EdgeCluster, _ cause: EtcdSnapshot.Trigger) -> EtcdSnapshot
    {
        var snapshot = EtcdSnapshot(namespace: cluster.namespace, name: name)
        snapshot.clusterName = cluster.name
        snapshot.trigger = cause
        return snapshot
    }

    private static func mayClaim(_ snapshot: EtcdSnapshot, _ machine: HostMachine, now: Timestamp) -> Bool {
        guard snapshot.hostName.isEmpty || snapshot.hostName == machine.hostName else { return false }
        // An update has etcd saved by a task, which it waits for. Only the archive is left to make.
        let isReady =
            snapshot.trigger == .update ? snapshot.completedAt != nil : machine.datastoreMember?.isHealthy == true
        guard isReady else { return false }
        guard let startedAt = snapshot.startedAt else { return true }
        if snapshot.failure != nil { return now - startedAt >= retryDelay }
        return snapshot.takenBy == machine.hostName || now - startedAt >= claimTimeout
    }
}
