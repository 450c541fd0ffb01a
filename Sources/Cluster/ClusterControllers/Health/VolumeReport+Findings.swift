import CorbelAPI

extension VolumeReport {
    /// Returns the next time at which a backup becomes overdue.
    func nextDeadline(after now: Timestamp) -> Timestamp? {
        self.claims.compactMap { $0.deadline }.filter { $0 > now }.min()
    }

    /// Returns one finding for each kind of problem, since an unreachable bucket affects all volumes.
    func findings(now: Timestamp) -> [HealthStatus.Finding] {
        let idle = self.claims.filter { $0.restore == nil }
        let restoring = finding(.volumeRestoring, self.claims.filter { $0.restore != nil }) {
            "the pods of the volume \($0.name) wait for its restore: \($0.restore ?? "")"
        }
        let failed = finding(.volumeBackupFailed, idle.filter { $0.failure != nil }) {
            "the backup of the volume \($0.name) failed: \($0.failure ?? "")"
        }
        let late = idle.filter { claim in claim.failure == nil && claim.deadline.map { $0 <= now } == true }
        let overdue = finding(.volumeBackupOverdue, late) { claim in
            "the volume \(claim.name) has no backup" + (claim.backedUpAt.map { " newer than \($0.rfc3339)" } ?? " yet")
        }
        return [restoring, failed, overdue].compactMap(\.self)
    }

    private func finding(
        _ reason: HealthStatus.Reason, _ claims: [Claim], message: (Claim) -> String
    ) -> HealthStatus.Finding? {
        guard let first = claims.first else { return nil }
        let others = claims.count > 1 ? " (and \(claims.count - 1) more)" : ""
        return HealthStatus.Finding(level: .yellow, reason: reason, message: message(first) + others)
    }
}
