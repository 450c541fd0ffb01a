import ClusterControllers
public import CorbelAPI

/// Summarizes a ClusterUpdate's status for the CLI and the console.
public struct RolloutSummary: Sendable {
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
        case .pendingApproval where isPausedBeforeStart: .paused
        case .paused, .pendingApproval: update.awaitsWindow ? .outsideWindow : nil
        case .progressing: nil
        }
    }

    /// Whether the cluster's owner has paused the update before its first host, such as while it waited for a
    /// maintenance window.
    private var isPausedBeforeStart: Bool {
        update.isPaused && !update.isAborted && update.waits.contains { $0.reason == .paused }
    }

    /// One line with the phase, the finished hosts, the hosts in progress and the first wait.
    public var text: String {
        let done = update.totalHosts == 0 ? "" : ", \(update.updatedHosts) of \(update.totalHosts) hosts done"
        let active = update.orderedHostStatuses.filter { $0.isInProgress }.map { "\($0.name) \($0.phaseName)" }
        let hosts = active.isEmpty ? "" : "; " + active.joined(separator: ", ")
        let wait = UpdateWaits(update: update).all.first.map { "; waiting: \($0.message)" } ?? ""
        return "\(update.name): \(update.phaseText)\(done)\(hosts)\(wait)"
    }

    private var haltMessage: String { update.condition(.halted)?.message ?? "the rollout has halted" }
}
