/// The size of an etcd member's database, in bytes.
public struct DatabaseSize: Sendable, Hashable {
    /// The size of the file, which is what the quota limits. Only a defragmentation reduces it.
    public var total: Int64
    /// The part of the file that holds data.
    public var inUse: Int64
    public var quota: Int64

    public init(total: Int64, inUse: Int64, quota: Int64) {
        self.total = total
        self.inUse = inUse
        self.quota = quota
    }

    /// The size of the file in per cent of the quota, at most 100.
    public var usage: Int { percentOfQuota(total) }

    /// What a defragmentation would free, in per cent of the quota.
    var reclaimable: Int { percentOfQuota(total - inUse) }

    private func percentOfQuota(_ bytes: Int64) -> Int {
        Int(min(max(0, Double(bytes) * 100 / Double(max(1, quota))), 100))
    }
}
