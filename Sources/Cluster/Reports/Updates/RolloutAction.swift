public import CorbelAPI
import ClusterControllers

/// A user's intervention in an existing update.
public enum RolloutAction: String, Sendable, CaseIterable {
    /// Lets hosts in progress finish and starts no others.
    case pause
    /// Continues a paused update, or retries a halted one.
    case resume
    /// Ends the update early and leaves the cluster in a sound state.
    case abort

    /// Returns the merge patch that requests the action, or `nil` if it is already requested or does not apply.
    public func patch(_ update: ClusterUpdate) -> JSONValue? {
        switch self {
        case .pause: return update.isPaused ? nil : ["spec": ["paused": true]]
        case .abort: return update.isAborted ? nil : ["spec": ["aborted": true]]
        case .resume:
            guard update.isPaused || update.phase == .halted else { return nil }
            var patch: JSONValue = ["spec": ["paused": false]]
            if update.phase == .halted {
                patch["metadata"] = ["annotations": [Annotation.retry: .string(String(update.attempt + 1))]]
            }
            return patch
        }
    }
}
