import APIMachinery
public import CorbelAPI

extension EdgeCluster {
    /// Returns a sentence with the age of the last restore drill that has passed.
    public func restoreDrillSentence(now: Timestamp) -> String {
        guard let passed = self.restoreDrill?.passedAt else {
            return currentBackup.drillInterval == nil ? "Restore drills are off." : "No restore drill has passed yet."
        }
        return "A snapshot last passed a restore drill \(HumanDuration.text(max(now - passed, .zero))) ago."
    }
}
