import CorbelAPI
import Reports

/// The state of a cluster in a few words, with the most important detail.
///
/// Failures come first, then whatever waits for an operator, then whatever proceeds by itself.
struct ClusterStanding: Sendable, Hashable {
    var tone: Tone
    var word: String
    /// What is wrong, or what the cluster waits for; empty if there is nothing to report.
    var detail = ""

    /// Reasons of waits that only an operator can end.
    private static let questions: Set = [
        "Paused", "DowntimeNotApproved", "HostNotApproved", "HostInMaintenance", "UserDataMissing", "UserDataInvalid",
        "UserDataNameTaken", UpdateWaits.approval,
    ]

    /// - Parameters:
    ///   - site: The contact with the site. While it is silent, the state of the cluster is unknown.
    ///   - wanted: The update to the desired revision, if the cluster runs another one.
    init(_ cluster: EdgeCluster, site: SiteContact, wanted: ClusterUpdate?) {
        let judgement = ClusterJudgement(cluster)
        let isRunning = [.running, .updating].contains(cluster.phase)
        let findings = cluster.json["status", "health", "reasons"]?.arrayValue ?? []
        // A lost host is the cause of most findings beside it.
        let cause = findings.first { judgement.health == "Yellow" && $0["reason"] == "HostUnreachable" }
        let finding = (cause ?? findings.first)?["message"]?.stringValue ?? ""
        // The site may not know yet what was approved here.
        let waits = WaitReason.all(of: cluster).filter {
            $0.reason != UpdateWaits.approval || wanted?.isApproved != true
        }
        let awaitsWindow = if case .outsideWindow = judgement.outcome { true } else { false }
        if site.isSilent {
            (tone, word) = (.silent, "Unreachable")
        } else if cluster.phase == .deleting {
            (tone, word, detail) = (.busy, Self.underWay(cluster.phase), waits.first?.message ?? "")
        } else if let restored = waits.first(where: { $0.reason == "Restored" }) {
            // Whatever else is known is as old as the backup.
            (tone, word, detail) = (.silent, "Unknown", restored.message)
        } else if let doubt = site.doubt {
            (tone, word, detail) = (.bad, "Needs attention", doubt)
        } else if case .failed(let message) = judgement.outcome {
            (tone, word, detail) = (.bad, "Needs attention", message)
        } else if isRunning, judgement.health == "Red" {
            (tone, word, detail) = (.bad, "Unhealthy", finding)
        } else if let wanted, wanted.awaitsApproval, !wanted.isAborted {
            (tone, word, detail) = (.asks, "Waiting for approval", "A change is ready for review.")
        } else if let question = waits.first(where: { Self.questions.contains($0.reason) }) {
            (tone, word, detail) = (.asks, "Action required", question.message)
        } else if cluster.phase == .running, !cluster.runsDesiredRevision, !awaitsWindow {
            (tone, word, detail) = Self.change(to: wanted)
        } else if isRunning, judgement.health == "Yellow" {
            (tone, word, detail) = (.warns, "Degraded", finding)
        } else if judgement.outcome == .healthy {
            (tone, word) = (.good, "Healthy")
        } else if isRunning, judgement.health == "Unknown" {
            (tone, word, detail) = (.silent, "Unknown", waits.first?.message ?? finding)
        } else if awaitsWindow {
            (tone, word) = (.busy, "Waiting for its window")
            detail = "The change continues in the next maintenance window."
        } else {
            (tone, word, detail) = (.busy, Self.underWay(cluster.phase), waits.first?.message ?? finding)
        }
    }

    /// Describes a cluster that does not run the desired revision, although no approval is pending.
    private static func change(to wanted: ClusterUpdate?) -> (Tone, String, String) {
        guard let wanted, !wanted.isAborted, !wanted.isFinal else {
            let detail = "The last change was aborted, so the cluster does not run the requested revision."
            return (.asks, "Out of sync", detail)
        }
        return (.busy, "Being updated", "The change is approved and starts as soon as the site receives it.")
    }

    private static func underWay(_ phase: EdgeCluster.Phase) -> String {
        switch phase {
        case .pending, .provisioning, .pivoting: "Being provisioned"
        case .updating: "Being updated"
        case .deleting: "Being deleted"
        case .running: "Settling"
        }
    }
}
