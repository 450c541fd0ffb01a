import ClusterControllers
public import CorbelAPI

/// A user's intervention in an existing update.
public enum RolloutAction: String, Sendable, CaseIterable {
    /// Lets hosts in progress finish and starts no others.
    case pause
    /// Continues a paused update, or retries a halted one.
    case resume
    /// Ends the update early and leaves the cluster in a sound state.
    case abort

    /// Names the fleet rollout that has paused an update. The update stays paused if that rollout is deleted.
    public static let holdAnnotation = "corbel.dev/paused-by-rollout"

    /// Returns the merge patch that requests the action, or `nil` if it is already requested or does not apply.
    public func patch(_ update: ClusterUpdate) -> JSONValue? {
        var patch = ClusterUpdate(json: [:])
        switch self {
        case .pause:
            let isHeld = update.annotation(Self.holdAnnotation) != nil
            guard !update.isPaused || isHeld else { return nil }
            // The pause is the user's from now on, so the fleet rollout does not end it.
            if isHeld { patch.json["metadata", "annotations"] = [Self.holdAnnotation: .null] }
            patch.isPaused = true
        case .abort:
            guard !update.isAborted else { return nil }
            patch.isAborted = true
        case .resume:
            guard update.isPaused || update.phase == .halted else { return nil }
            patch.isPaused = false
            if update.phase == .halted { patch.annotations = [Annotation.retry: String(update.attempt + 1)] }
        }
        return patch.json
    }
}
