/// A step of a stage: actions that run in order if all conditions hold.
public struct StageStep: Sendable, Hashable {
    /// A condition that is checked once, before the first action.
    public enum Condition: Sendable, Hashable {
        /// The action exits with status 0.
        case succeeds(StageAction)
        /// A part of what the action prints matches the regular expression.
        case prints(StageAction, pattern: String)
    }

    /// The `name` that the user gave the step, if any.
    public var name: String?
    public var conditions: [Condition] = []
    public var actions: [StageAction]
    /// Whether the stage continues if the step fails.
    public var isOptional = false
}
