import CorbelAPI
import Reports

/// The state of an update in a word.
struct UpdateStanding: Sendable, Hashable {
    var tone: Tone
    var word: String

    init(_ update: ClusterUpdate) {
        switch update.phase {
        case _ where update.awaitsWindow: (tone, word) = (.busy, "Waiting for its window")
        case .pendingApproval where update.isAborted: (tone, word) = (.silent, "Discarding")
        case .pendingApproval where update.isApproved: (tone, word) = (.busy, "Approved")
        case .pendingApproval: (tone, word) = (.asks, "Waiting for approval")
        case .progressing where update.isAborted, .paused where update.isAborted: (tone, word) = (.busy, "Aborting")
        case .progressing: (tone, word) = (.busy, "In progress")
        case .paused: (tone, word) = (.asks, "Paused")
        case .halted: (tone, word) = (.bad, "Halted")
        case .completed: (tone, word) = (.good, "Completed")
        case .aborted: (tone, word) = (.silent, "Aborted")
        case .superseded: (tone, word) = (.silent, "Superseded")
        }
    }
}
