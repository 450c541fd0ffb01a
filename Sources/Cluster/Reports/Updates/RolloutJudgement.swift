public import CorbelAPI
import ClusterControllers

/// Judges a ClusterUpdate's status.
public struct RolloutJudgement: Sendable {
    private let update: ClusterUpdate

    public init(_ update: ClusterUpdate) { self.update = update }

    /// How the update ended or why it has stopped, or `nil` while it continues.
    public var outcome: RolloutOutcome? {
        switch update.phase {
        case .completed: .completed
        case .aborted: .aborted
        case .superseded: .superseded
        case .halted: update.isAborted || update.awaitsRetry ? nil : .halted(haltMessage)
        case .paused where update.isPaused && !update.isAborted: .paused
        case .pendingApproval where !update.isApproved && !update.isAborted: .pendingApproval
        case .pendingApproval where isPausedBeforeItBegan: .paused
        case .paused, .pendingApproval: update.awaitsWindow ? .outsideWindow : nil
        case .progressing: nil
        }
    }

    /// Whether the plane that runs the cluster has paused the update before its first host, such as one that waited for
    /// a maintenance window.
    private var isPausedBeforeItBegan: Bool {
        update.isPaused && !update.isAborted && WaitReason.all(of: update).contains { $0.reason == "Paused" }
    }

    /// A one-line summary: the phase, finished hosts, hosts in progress, and the first wait.
    public var summary: String {
        let done = "\(update.updatedHosts) of \(update.totalHosts)"
        let underWay = update.hostEntries.filter(\.isUnderWay)
            .map { "\($0.name) \($0.phase)" }
        let hosts = underWay.isEmpty ? "" : "; " + underWay.joined(separator: ", ")
        let wait = UpdateWaits(update: update).all.first.map { "; waiting: \($0.message)" } ?? ""
        return "\(update.name): \(update.displayedPhase), \(done) hosts done\(hosts)\(wait)"
    }

    private var haltMessage: String { update.condition("Halted")?.message ?? "the rollout has halted" }
}
