public import CorbelAPI

/// Determines which EtcdSnapshots are no longer needed. The hub and the site apply the rule to their own objects.
///
/// Only stored snapshots count, so attempts that fail never displace one that can be restored.
public enum SnapshotRetention {
    private static let beforeUpdates = 3
    /// How many attempts since the last stored snapshot are kept. Without a limit, they would fill the hub's quota
    /// while a destination fails, and the hub would refuse the snapshot that ends the failure.
    private static let attempts = 10

    /// - Parameter snapshots: The snapshots of one cluster, the newest first.
    public static func expired(_ snapshots: [EtcdSnapshot], under policy: BackupPolicy) -> [EtcdSnapshot] {
        expired(snapshots.filter { $0.trigger == .schedule }, keeping: policy.keep)
            + expired(snapshots.filter { $0.trigger == .update }, keeping: beforeUpdates)
    }

    private static func expired(_ snapshots: [EtcdSnapshot], keeping count: Int) -> [EtcdSnapshot] {
        let kept = Set(snapshots.filter(\.isRestorable).prefix(count).map(\.name))
        let unstored: [EtcdSnapshot] = snapshots.prefix { !$0.isRestorable }.filter { !$0.isDeleting }
        let displaced: [EtcdSnapshot] = snapshots.drop { !$0.isRestorable }.filter { !kept.contains($0.name) }
        return Array(unstored.dropFirst(attempts)) + displaced
    }
}
