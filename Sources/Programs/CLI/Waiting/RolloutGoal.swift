import Reports

/// The outcome of an update that counts as success for a command.
enum RolloutGoal: Sendable, Hashable {
    case completion, pause, abort
    /// Completion, however long the update is paused or waits for an approval or a maintenance window.
    case end

    /// Completes the timeout message "UPDATE has not …".
    var milestone: String {
        switch self {
        case .completion, .end: "completed"
        case .pause: "paused"
        case .abort: "stopped"
        }
    }

    func stopsWaiting(at outcome: RolloutOutcome) -> Bool {
        switch self {
        case .completion, .pause: true
        // The hosts in progress finish first, so an abort waits through a halt.
        case .abort: [.aborted, .completed, .superseded].contains(outcome)
        case .end: ![.paused, .pendingApproval, .outsideWindow].contains(outcome)
        }
    }

    func isMet(by outcome: RolloutOutcome) -> Bool {
        switch (self, outcome) {
        case (.completion, .completed), (.completion, .paused), (.completion, .pendingApproval): true
        case (.completion, .outsideWindow): true
        case (.pause, .paused), (.pause, .completed), (.pause, .pendingApproval): true
        case (.abort, .aborted), (.end, .completed): true
        default: false
        }
    }
}
