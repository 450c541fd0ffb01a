import CorbelAPI

extension EdgeCluster {
    /// The time from which the next restore drill is overdue; `nil` if drills are off, or none has passed yet.
    var drillDeadline: Timestamp? { currentBackup.drillInterval.flatMap { self.restoreDrill?.deadline(every: $0) } }

    /// Returns the finding about a restore drill that has failed or is overdue.
    func drillFindings(now: Timestamp) -> [HealthStatus.Finding] {
        guard currentBackup.drillInterval != nil, let drill = self.restoreDrill else { return [] }
        if let failure = drill.failure {
            let message = "the snapshot \(drill.snapshotName) has failed its restore drill on \(failure)"
            return [HealthStatus.Finding(level: .yellow, reason: .restoreDrillFailed, message: message)]
        }
        guard let passed = drill.passedAt, let deadline = drillDeadline, deadline <= now else { return [] }
        let message =
            "no restore drill has passed since \(passed.rfc3339): no running host has the newest snapshot and its "
            + "key; take a new snapshot"
        return [HealthStatus.Finding(level: .yellow, reason: .restoreDrillOverdue, message: message)]
    }
}
