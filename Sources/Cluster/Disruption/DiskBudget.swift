/// Decides how much a host may download without disrupting its pods.
public enum DiskBudget {
    /// The space in bytes that always stays free, for the datastore and the journal.
    public static let reserve: Int64 = 1 << 30
    /// kubelet evicts pods, whatever their budgets, while less than this share of the disk is free.
    public static let evictionPercent: Int64 = 15

    /// Returns the number of bytes that downloads may take.
    ///
    /// A disk that is below kubelet's threshold already has nothing more to lose, and the update may be what frees it.
    ///
    /// - Parameter runsPods: Whether the host is a member of a cluster.
    public static func room(free: Int64, total: Int64, runsPods: Bool) -> Int64 {
        let threshold = total / 100 * evictionPercent
        let kept = runsPods && free > threshold ? max(reserve, threshold + total / 100) : reserve
        return max(0, free - kept)
    }
}
