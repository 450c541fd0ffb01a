import CorbelAPI
import Reports
import WebUI

/// The part of an EdgeCluster that decides its ``DisplayStatus``. ``FleetIndex`` keeps it instead of the object.
struct ClusterFacts: Sendable {
    private struct Wait {
        var reason: WaitReason?
        var message: String
    }

    /// The reasons of waits that only an operator can end.
    private static let operatorWaits: Set<WaitReason?> = [
        .paused, .downtimeNotApproved, .hostNotApproved, .hostInMaintenance, .userDataMissing, .userDataInvalid,
        .userDataNameTaken, .pendingApproval,
    ]

    private let phase: EdgeCluster.Phase
    private let outcome: ClusterOutcome?
    private let level: HealthStatus.Level
    private let finding: String
    private let waits: [Wait]
    private let runsDesiredRevision: Bool

    init(_ cluster: EdgeCluster) {
        let summary = EdgeClusterSummary(cluster)
        phase = cluster.phase
        outcome = summary.outcome
        level = summary.health.level
        finding = Self.mainFinding(of: summary.health)
        waits = summary.waits.map { Wait(reason: $0.reason, message: $0.message) }
        runsDesiredRevision = cluster.runsDesiredRevision
    }

    /// Returns the cluster's status. Failures take precedence over waits for an operator, and those over progress.
    ///
    /// - Parameter desiredUpdate: The update to the desired revision, if the cluster runs another revision.
    func status(site: SiteConnectivity, desiredUpdate: UpdateRow?) -> DisplayStatus {
        let isRunning = phase == .running || phase == .updating
        // The site may not have received the approval yet.
        let waits = waits.filter { $0.reason != .pendingApproval || desiredUpdate?.isApproved != true }
        let awaitsWindow = if case .outsideWindow = outcome { true } else { false }
        return if site.isUnreachable {
            DisplayStatus(.neutral, site.isShutDown ? "Shut down" : "Unreachable")
        } else if phase == .deleting {
            DisplayStatus(.progress, phaseLabel, detail: waits.first?.message ?? "")
        } else if let restored = waits.first(where: { $0.reason == .restored }) {
            // The rest of the status is as old as the backup.
            DisplayStatus(.neutral, "Unknown", detail: restored.message)
        } else if let warning = site.staleReportWarning {
            DisplayStatus(.danger, "Needs attention", detail: warning)
        } else if case .failed(let message) = outcome {
            DisplayStatus(.danger, "Needs attention", detail: message)
        } else if isRunning, level == .red {
            DisplayStatus(.danger, "Unhealthy", detail: finding)
        } else if desiredUpdate?.needsDecision == true {
            DisplayStatus(.attention, "Pending approval")
        } else if let wait = waits.first(where: { Self.operatorWaits.contains($0.reason) }) {
            DisplayStatus(.attention, "Action required", detail: wait.message)
        } else if phase == .running, !runsDesiredRevision, !awaitsWindow {
            Self.status(outdatedBy: desiredUpdate)
        } else if isRunning, level == .yellow {
            DisplayStatus(.warning, "Degraded", detail: finding)
        } else if outcome == .healthy {
            DisplayStatus(.success, "Healthy")
        } else if isRunning, level == .unknown {
            DisplayStatus(.neutral, "Unknown", detail: waits.first?.message ?? finding)
        } else if awaitsWindow {
            DisplayStatus(
                .progress, "Outside window", detail: "The change continues in the next maintenance window.")
        } else {
            DisplayStatus(.progress, phaseLabel, detail: waits.first?.message ?? finding)
        }
    }

    /// Returns the status of a cluster that does not run the desired revision, although no approval is pending.
    private static func status(outdatedBy update: UpdateRow?) -> DisplayStatus {
        if let update, !update.isAborted, !update.isFinal {
            let detail = "The change is approved and starts as soon as the site receives it."
            return DisplayStatus(.progress, "Updating", detail: detail)
        }
        let detail = "The last change was aborted, so the cluster does not run the requested revision."
        return DisplayStatus(.attention, "Out of sync", detail: detail)
    }

    /// Returns the worst finding's message. In a degraded cluster, an unreachable host is preferred, because it causes
    /// most other findings.
    private static func mainFinding(of health: HealthStatus) -> String {
        let findings = health.findings
        let cause = findings.first { health.level == .yellow && $0.reason == .hostUnreachable }
        return (cause ?? findings.first)?.message ?? ""
    }

    private var phaseLabel: String {
        switch phase {
        case .pending, .provisioning, .pivoting: "Provisioning"
        case .updating: "Updating"
        case .deleting: "Deleting"
        case .running: "Reconciling"
        }
    }
}

extension DisplayStatus {
    /// Creates the status of a cluster, as ``ClusterFacts/status(site:desiredUpdate:)`` decides it.
    init(_ cluster: EdgeCluster, site: SiteConnectivity, desiredUpdate: ClusterUpdate?) {
        self = ClusterFacts(cluster).status(site: site, desiredUpdate: desiredUpdate.map(UpdateRow.init))
    }
}
