import CorbelAPI
import Reports

// The actions as buttons.
extension RolloutAction {
    /// Whether the action would change anything, as far as the hub knows.
    func isOffered(for update: ClusterUpdate) -> Bool {
        if update.isFinal || update.isAborted { return false }
        switch self {
        case .pause: return update.isApproved && !update.isPaused && update.phase != .halted
        case .resume: return update.isPaused || update.phase == .halted
        case .abort: return true
        }
    }

    func word(for update: ClusterUpdate) -> String {
        switch self {
        case .pause: "Pause"
        case .resume: update.phase == .halted ? "Retry" : "Resume"
        case .abort: update.awaitsApproval ? "Discard" : "Abort"
        }
    }

    func meaning(for update: ClusterUpdate) -> String {
        switch self {
        case .pause: "The host being updated finishes, and no further host is updated."
        case .resume: "The update continues as soon as the cluster allows it."
        case .abort where update.awaitsApproval: "The cluster stays as it is."
        case .abort: "The host being updated finishes or rolls back; the others stay as they are."
        }
    }
}
