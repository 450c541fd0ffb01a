import CorbelAPI
import Reports

// The actions as buttons.
extension RolloutAction {
    /// Whether the action would change anything, as far as the hub knows.
    func isAvailable(for update: ClusterUpdate) -> Bool {
        guard !update.isFinal, !update.isAborted, patch(update) != nil else { return false }
        return self != .pause || update.isApproved && update.phase != .halted
    }

    func label(for update: ClusterUpdate) -> String {
        switch self {
        case .pause: "Pause"
        case .resume: update.phase == .halted ? "Retry" : "Resume"
        case .abort: update.awaitsApproval ? "Discard" : "Abort"
        }
    }

    func explanation(for update: ClusterUpdate) -> String {
        switch self {
        case .pause: "The host being updated finishes, and no further host is updated."
        case .resume: "The update continues as soon as the cluster allows it."
        case .abort where update.awaitsApproval: "The cluster stays as it is."
        case .abort: "The host being updated finishes or rolls back; the others stay as they are."
        }
    }
}
