import CorbelAPI
import Reports

extension DisplayStatus {
    /// The reasons of waits that only an operator can end.
    private static let operatorWaits: Set<WaitReason?> = [
        .paused, .downtimeNotApproved, .hostNotApproved, .hostInMaintenance, .userDataMissing, .userDataInvalid,
        .userDataNameTaken, .pendingApproval,
    ]

    /// Creates the status of a cluster. Failures take precedence over waits for an operator, and those over progress.
    ///
    /// - Parameter desiredUpdate: The update to the desired revision, if the cluster runs another revision.
    init(_ cluster: EdgeCluster, site: SiteConnectivity, desiredUpdate: ClusterUpdate?) {
        let summary = EdgeClusterSummary(cluster)
        let (outcome, level) = (summary.outcome, summary.health.level)
        let isRunning = cluster.phase == .running || cluster.phase == .updating
        let finding = Self.mainFinding(of: summary.health)
        // The site may not have received the approval yet.
        let waits = cluster.waits.filter { $0.reason != .pendingApproval || desiredUpdate?.isApproved != true }
        let awaitsWindow = if case .outsideWindow = outcome { true } else { false }
        if site.isUnreachable {
            self.init(.neutral, "Unreachable")
        } else if cluster.phase == .deleting {
            self.init(.progress, Self.label(of: cluster.phase), detail: waits.first?.message ?? "")
        } else if let restored = waits.first(where: { $0.reason == .restored }) {
            // The rest of the status is as old as the backup.
            self.init(.neutral, "Unknown", detail: restored.message)
        } else if let warning = site.staleReportWarning {
            self.init(.danger, "Needs attention", detail: warning)
        } else if case .failed(let message) = outcome {
            self.init(.danger, "Needs attention", detail: message)
        } else if isRunning, level == .red {
            self.init(.danger, "Unhealthy", detail: finding)
        } else if desiredUpdate?.needsDecision == true {
            self.init(.attention, "Waiting for approval", detail: "A change is ready for review.")
        } else if let wait = waits.first(where: { Self.operatorWaits.contains($0.reason) }) {
            self.init(.attention, "Action required", detail: wait.message)
        } else if cluster.phase == .running, !cluster.runsDesiredRevision, !awaitsWindow {
            self.init(outdatedBy: desiredUpdate)
        } else if isRunning, level == .yellow {
            self.init(.warning, "Degraded", detail: finding)
        } else if outcome == .healthy {
            self.init(.success, "Healthy")
        } else if isRunning, level == .unknown {
            self.init(.neutral, "Unknown", detail: waits.first?.message ?? finding)
        } else if awaitsWindow {
            let detail = "The change continues in the next maintenance window."
            self.init(.progress, "Waiting for its window", detail: detail)
        } else {
            self.init(.progress, Self.label(of: cluster.phase), detail: waits.first?.message ?? finding)
        }
    }

    /// Creates the status of a cluster that does not run the desired revision, although no approval is pending.
    private init(outdatedBy update: ClusterUpdate?) {
        if let update, !update.isAborted, !update.isFinal {
            let detail = "The change is approved and starts as soon as the site receives it."
            self.init(.progress, "Being updated", detail: detail)
        } else {
            let detail = "The last change was aborted, so the cluster does not run the requested revision."
            self.init(.attention, "Out of sync", detail: detail)
        }
    }

    /// Returns the worst finding's message. In a degraded cluster, an unreachable host is preferred, because it causes
    /// most other findings.
    private static func mainFinding(of health: HealthStatus) -> String {
        let findings = health.findings
        let cause = findings.first { health.level == .yellow && $0.reason == .hostUnreachable }
        return (cause ?? findings.first)?.message ?? ""
    }

    private static func label(of phase: EdgeCluster.Phase) -> String {
        switch phase {
        case .pending, .provisioning, .pivoting: "Being provisioned"
        case .updating: "Being updated"
        case .deleting: "Being deleted"
        case .running: "Settling"
        }
    }
}
