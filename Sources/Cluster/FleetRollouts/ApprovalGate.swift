import ClusterControllers
public import ControlLoop
public import CorbelAPI
import Reports
import Revisions

/// Decides whether the hub may approve an update on a user's behalf, in a wave or automatically.
public struct ApprovalGate: Sendable {
    private let requiresForecasts: Bool

    /// - Parameter requiresForecasts: `false` for a hub that rehearses nothing.
    public init(requiresForecasts: Bool) { self.requiresForecasts = requiresForecasts }

    /// Returns why a pending update must not be approved now; `nil` if it may be.
    ///
    /// Reads the cluster's EdgeHosts and ClusterRevisions, and the project's ImageQuarantines.
    public func blocker(
        of update: ClusterUpdate, in cluster: EdgeCluster, allowsDowntime: Bool, _ snapshot: Snapshot, now: Timestamp
    ) -> String? {
        if let blocker = cluster.hubBlocker { return blocker }
        if update.isRestored { return "its site has not reported to the restored hub" }
        if cluster.isSiteUnreachable { return "its site is unreachable" }
        if cluster.isPaused || update.isPaused { return "it is paused" }
        if let problem = cluster.healthProblem { return problem }
        guard cluster.latestRevision == update.toRevision,
            snapshot[ClusterRevision.key(namespace: update.namespace, name: update.toRevision)] != nil
        else { return "it does not lead to the cluster's latest revision" }
        if let quarantine = snapshot.quarantine(of: update) { return quarantine.message }
        if update.plan.warnings.contains(.revertEnded) { return Finding.revertEnded.message }
        if let loss = update.plan.warnings.first(where: { $0.reason == .encryptionKeyDropped }) { return loss.message }
        if let downtime = update.plan.downtime, !allowsDowntime { return "it causes downtime: \(downtime)" }
        if awaitsForecast(update) { return Self.notRehearsed }
        return requiresForecasts ? forecastBlocker(of: update, in: cluster, snapshot, now: now) : nil
    }

    static let notRehearsed = "the hub has not rehearsed it yet"

    private func awaitsForecast(_ update: ClusterUpdate) -> Bool {
        requiresForecasts && update.forecast?.toRevision != update.toRevision
    }

    /// Days may have passed since the rehearsal, so the hosts are checked again. Effects that a rehearsal cannot show
    /// are no blocker: the first wave tests them.
    private func forecastBlocker(
        of update: ClusterUpdate, in cluster: EdgeCluster, _ snapshot: Snapshot, now: Timestamp
    ) -> String? {
        // This finding comes from the cluster's history, which only the rehearsal has read.
        if let earlier = update.forecast?.findings.first(where: { $0.reason == .rolledBackBefore }) {
            return earlier.message
        }
        let namespace = update.namespace
        let hosts = update.plan.hosts.compactMap { snapshot.get(EdgeHost.self, namespace: namespace, name: $0.name) }
        let revisions = [update.fromRevision, update.toRevision].compactMap {
            snapshot.get(ClusterRevision.self, namespace: namespace, name: $0)
        }
        let preflight = Preflight(
            of: update, cluster: cluster, hosts: hosts, updates: [update], revisions: revisions, now: now)
        let forecast = ForecastRecord(of: update, after: preflight)
        if let forecast, !forecast.isUnsafe { return nil }
        if let finding = forecast?.findings.first(where: { $0.severity != .warns }) { return finding.message }
        // A cluster whose only control-plane host goes down is never safe. The user has approved that downtime.
        if let forecast, update.plan.downtime != nil, forecast.ending == .completes,
            !forecast.faultScenarios.contains(where: { $0.ending == .violatesAnInvariant })
        {
            return nil
        }
        return "its forecast is \(ForecastText(update: update, after: preflight).sentence ?? "missing")"
    }
}

extension ClusterUpdate {
    /// Returns the update with an approval that the hub gives on a user's behalf.
    public func approved(by approver: String, allowsDowntime: Bool, now: Timestamp) -> ClusterUpdate {
        var update = self
        update.approval = UpdateApproval { approval in
            approval.isApproved = true
            approval.revision = self.toRevision
            approval.approver = approver
            approval.time = now
            approval.allowsDowntime = allowsDowntime
        }
        return update
    }
}

extension EdgeCluster {
    /// The health by which updates are gated. Unlike the site's last report, it shows that Kubernetes is down.
    var gatingHealth: HealthStatus { (isSiteUnreachable ? lastKnownHealth : self.health) ?? HealthStatus() }

    /// The worst problem in ``gatingHealth``; `nil` if there is none.
    var healthProblem: String? {
        // Some hosts are always busy, the next update supersedes a halted one, and the wrong clock may be the hub's.
        // A CA that is about to expire still works, and only updates replace it. A Job may queue for a node.
        let tolerated: [HealthStatus.Reason?] = [
            .resourceThreshold, .updateHalted, .clockSkew, .caExpires, .podUnschedulable,
        ]
        let health = gatingHealth
        let level = health.level
        let fallback = "its health is \(level.label)"
        if let finding = health.findings.first(where: { level == .red || !tolerated.contains($0.reason) }) {
            return finding.message.isEmpty ? fallback : finding.message
        }
        return level == .green || level == .yellow ? nil : fallback
    }
}
