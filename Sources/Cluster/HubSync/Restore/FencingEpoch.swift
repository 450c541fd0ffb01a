import CorbelAPI

/// Chooses the epoch of a restored hub that cannot read the site's epoch.
///
/// An epoch is a fencing token: a host refuses tasks with a lower epoch than the highest that it has seen. The restored
/// hub therefore needs an epoch above every one that was used after the backup, although it has no record of them.
enum FencingEpoch {
    /// More epochs than a hub uses for one cluster between a backup and its loss. A pivot or force-detach uses one.
    private static let margin = 100

    /// Returns the higher of two bounds. The margin exceeds the epochs of the hub that made the backup. The time
    /// since 1970 exceeds those of a hub that was restored from the same backup earlier, and so added the same margin.
    /// It counts in steps of five seconds, so that it soon overtakes the margin, and fits 32 bits until the year 2310.
    ///
    /// - Parameter epoch: The cluster's highest epoch in the backup.
    static func after(backedUp epoch: Int, now: Timestamp) -> Int {
        max(epoch + margin, Int(now.microseconds / 5_000_000))
    }
}
