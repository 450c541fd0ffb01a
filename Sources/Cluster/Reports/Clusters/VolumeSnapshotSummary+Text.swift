public import CorbelAPI

extension VolumeSnapshotSummary {
    /// One line, such as `claims: 2, ready snapshots: 6, each claim has one from 2026-03-01T04:00:00Z or later`.
    public var text: String {
        guard self.claims > 0 else { return "no bound claim is selected" }
        let coverage = self.completeAsOf.map { "each claim has one from \($0.rfc3339) or later" } ?? "a claim has none"
        return "claims: \(self.claims), ready snapshots: \(self.ready), \(coverage)"
    }
}
