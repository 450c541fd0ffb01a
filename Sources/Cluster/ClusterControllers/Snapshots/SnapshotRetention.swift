public import CorbelAPI

/// Determines which EtcdSnapshots are no longer needed. The hub and the site apply the rule to their own objects.
///
/// Only stored snapshots count, so attempts that fail never displace one that can be restored.
public enum SnapshotRetention {
    private static let beforeUpdates = 3
    /// How many attempts since the last stored snapshot are kept. Without a limit, they would fill the hub's quota
    /// while a destination fails, and the hub would refuse the snapshot that ends the failure.
    private static let attempts = 10

    /// Returns the expired ones of the hub's snapshots, which may be of several clusters and sites that had this name.
    ///
    /// A cluster that has started again, empty or from a snapshot, lacks the data of its predecessor. So the snapshots
    /// of a deleted cluster never expire, nor the last ones before a restore or a force-detach.
    ///
    /// - Parameters:
    ///   - snapshots: The snapshots with the cluster's name, the newest first.
    ///   - policy: `nil` for the one that is in effect.
    public static func expired(
        _ snapshots: [EtcdSnapshot], of cluster: EdgeCluster, under policy: BackupPolicy? = nil
    ) -> [EtcdSnapshot] {
        let created = cluster.creationTimestamp ?? Timestamp(seconds: 0)
        let own = snapshots.filter { ($0.creationTimestamp ?? created) >= created }
        let current = own.first { $0.phase != .pending }?.siteID
        let earlier = own.filter { $0.siteID != current && $0.phase != .pending }
        var last: Set<String> = []
        for series in Dictionary(grouping: earlier, by: { $0.siteID }).values {
            last.formUnion(series.prefix(series.prefix { !$0.isRestorable }.count + 1).map(\.name))
        }
        return expired(own, under: policy ?? cluster.currentBackup).filter { !last.contains($0.name) }
    }

    /// - Parameter snapshots: The snapshots of one site, the newest first.
    static func expired(_ snapshots: [EtcdSnapshot], under policy: BackupPolicy) -> [EtcdSnapshot] {
        expired(snapshots.filter { $0.trigger == .schedule }, keeping: policy.keep)
            + expired(snapshots.filter { $0.trigger == .update }, keeping: beforeUpdates)
    }

    private static func expired(_ snapshots: [EtcdSnapshot], keeping count: Int) -> [EtcdSnapshot] {
        // A lost archive may return, such as with a disk that is mounted again, so its snapshot stays for as long.
        let withLost: [EtcdSnapshot] = snapshots.filter { $0.isRestorable || $0.phase == .lost }
        let restorable = snapshots.filter(\.isRestorable)
        // Only an archive that lacks nothing restores at another hub.
        let complete: [EtcdSnapshot] = restorable.filter { $0.omission == nil }
        let kept = Set([restorable.prefix(count), withLost.prefix(count), complete.prefix(1)].joined().map(\.name))
        let unstored: [EtcdSnapshot] = snapshots.prefix { !$0.isRestorable }.filter {
            !$0.isDeleting && !kept.contains($0.name)
        }
        let displaced: [EtcdSnapshot] = snapshots.drop { !$0.isRestorable }.filter { !kept.contains($0.name) }
        return Array(unstored.dropFirst(attempts)) + displaced
    }
}
