import CorbelAPI
import Effects
import Planning
import Reports
import ResourceClient

extension CommandContext {
    /// Follows a cluster until it is healthy, has failed or waits for an operator.
    ///
    /// - Parameter deadline: The uptime at which to stop. If it has passed, the cluster is checked once.
    func waitForCluster(
        _ key: ObjectKey, _ client: any ResourceClient, until deadline: Duration
    ) async throws -> ClusterResult {
        let progress = progress
        let waiter = ObjectWaiter(client: client, time: time, progress: progress, timeout: deadline - time.uptime)
        let outcome = try await waiter.result(for: key) { object in
            guard let object else { return ClusterOutcome.deleted }
            let summary = EdgeClusterSummary(EdgeCluster(object))
            progress.event(summary.text)
            return summary.outcome
        }
        return ClusterResult(namespace: key.namespace, name: key.name, outcome: outcome)
    }

    /// The hub normally resolves a cluster within seconds, so a longer wait means that the cluster is blocked.
    private static let resolutionTimeout = Duration.seconds(60)

    /// Waits until the hub has processed what was applied, and returns the clusters that now wait for approval.
    func waitForUpdates(
        of clusters: ChangedClusters, _ client: any ResourceClient, timeout: Duration
    ) async throws -> [ClusterResult] {
        progress.status("… checking which clusters change")
        defer { progress.end() }
        let deadline = time.uptime + min(timeout, Self.resolutionTimeout)
        var results: [ClusterResult] = []
        var unprocessed: [String] = []
        for change in try await clusters.changes(report: { [progress] in progress.event($0) }) {
            if let found = try await result(of: change, client, until: deadline) {
                results += found
            } else {
                unprocessed.append(change.cluster.name)
            }
        }
        if !unprocessed.isEmpty {
            let names = unprocessed.count > 5 ? "\(unprocessed.count) clusters" : unprocessed.joined(separator: ", ")
            progress.event(
                "the hub has not processed the change for \(names) yet; run `corbel get clusterupdates` later")
        }
        return results
    }

    /// Returns the cluster if it now waits for approval; `nil` if the hub has not processed the change in time.
    /// If the deadline has passed, the cluster is checked once, so that a blocked cluster does not hide the others.
    private func result(
        of change: ChangedClusters.Change, _ client: any ResourceClient, until deadline: Duration
    ) async throws -> [ClusterResult]? {
        let waiter = ObjectWaiter(client: client, time: time, progress: progress, timeout: deadline - time.uptime)
        return try await waiter.result(for: change.cluster) { [progress] object -> [ClusterResult]? in
            guard let cluster = object.map({ EdgeCluster($0) }) else { return [] }
            guard cluster.latestRevision == change.revision else { return nil }
            let summary = EdgeClusterSummary(cluster)
            if let outcome = summary.outcome, case .pendingApproval = outcome {
                return [ClusterResult(namespace: cluster.namespace, name: cluster.name, outcome: outcome)]
            }
            progress.event(summary.text)
            return []
        }
    }
}
