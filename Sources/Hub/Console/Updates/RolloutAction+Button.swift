import CorbelAPI
import HTML
import Reports
import WebUI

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

    /// Returns the button. An abort cannot be undone, so its button leads to a page that says what it does.
    func button(for update: ClusterUpdate) -> HTML {
        let (label, path) = (self.label(for: update), "\(ConsolePath.update(update))/\(rawValue)")
        return switch self {
        case .pause: HTML.button(label, post: path, icon: .pause)
        case .resume: HTML.button(label, post: path, style: .primary, icon: .play)
        case .abort: HTML.button(label, link: path, style: .danger)
        }
    }

    func effect(on update: ClusterUpdate) -> String {
        switch self {
        case .pause: "The host being updated finishes, and no further host is updated."
        case .resume: "The update continues as soon as the cluster allows it."
        case .abort where update.awaitsApproval: "The cluster stays as it is."
        case .abort: "The host being updated finishes or rolls back; the others stay as they are."
        }
    }
}
