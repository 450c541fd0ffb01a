public import CorbelAPI

/// Determines which EtcdSnapshots are no longer needed. The hub and the site apply the rule to their own objects.
///
/// Only stored snapshots count, so attempts that fail never displace one that can be restored.
public enum SnapshotRetention {
    private static let beforeUpdates = 3

    /// - Parameter snapshots: The snapshots of one cluster, the newest first.
    public static func expired(_ snapshots: [EtcdSnapshot], under policy: BackupPolicy) -> [EtcdSnapshot] {
        expired(snapshots.filter { $0.trigger == .schedule }, keeping: policy.keep)
            + expired(snapshots.filter { $0.trigger == .update }, keeping: beforeUpdates)
    }

    private static func expired(_ snapshots: [EtcdSnapshot], keeping count: Int) -> [EtcdSnapshot] {
        let kept = Set(snapshots.filter(\.isRestorable).prefix(count).map(\.name))
        return snapshots.drop { !$0.isRestorable }.filter { !kept.contains($0.name) }
    }
}
