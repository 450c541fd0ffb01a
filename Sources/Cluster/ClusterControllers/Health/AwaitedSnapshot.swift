import ControlLoop
import CorbelAPI

/// The oldest scheduled snapshot since the last one that was stored. A drill does not notice that it is missing,
/// because it tests whichever archive a host has.
struct AwaitedSnapshot {
    private static let gracePeriod = Duration.seconds(3600)

    private let snapshot: EtcdSnapshot
    /// The time from which it is overdue.
    let deadline: Timestamp

    /// Returns `nil` if there is none, or the schedule is off.
    init?(_ scope: ClusterScope) {
        guard let cluster = scope.edgeCluster, cluster.isAtSite, let interval = cluster.currentBackup.interval else {
            return nil
        }
        let all = scope.snapshot.list(EtcdSnapshot.self, namespace: scope.namespace, with: .cluster, scope.name)
            .newestFirst(of: scope.name)
        let unstored = all.prefix { !$0.isRestorable }
        guard let oldest = unstored.last(where: { $0.trigger == .schedule }) else { return nil }
        snapshot = oldest
        // On a short schedule, newer archives displace it before the grace period has passed.
        deadline = oldest.time + min(interval, Self.gracePeriod)
    }

    func findings(now: Timestamp) -> [HealthStatus.Finding] {
        guard deadline <= now else { return [] }
        let step = snapshot.phase == .pending ? "taken" : "copied off its host"
        let cause = snapshot.failure.map { ": \($0)" } ?? ""
        let message = "the snapshot \(snapshot.name) has not been \(step)\(cause)"
        return [HealthStatus.Finding(level: .yellow, reason: .snapshotOverdue, message: message)]
    }
}
