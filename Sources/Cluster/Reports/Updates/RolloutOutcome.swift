/// The state that an update has reached while a client waits for it.
public enum RolloutOutcome: Sendable, Hashable {
    case completed, aborted, superseded, paused, pendingApproval, deleted
    /// The update is approved, and continues when the next maintenance window opens.
    case outsideWindow
    /// The rollout halted for the given reason.
    case halted(String)

    /// The machine-readable outcome, such as `Completed`.
    public var name: String {
        switch self {
        case .completed: "Completed"
        case .aborted: "Aborted"
        case .superseded: "Superseded"
        case .paused: "Paused"
        case .pendingApproval: "PendingApproval"
        case .deleted: "Deleted"
        case .outsideWindow: "OutsideWindow"
        case .halted: "Halted"
        }
    }
}
