public import CorbelAPI

/// A user's intervention in a FleetRollout.
public enum FleetAction: String, Sendable, CaseIterable {
    /// Approves the wave that waits for it.
    case approve
    /// Stops approving updates, and holds the approved ones that have not started.
    case pause
    /// Ends a pause, accepts the failures so far, and has a failed query evaluated again.
    case resume

    /// Whether the action would have an effect.
    public func applies(to rollout: FleetRollout) -> Bool {
        switch self {
        case .approve: rollout.phase == .pendingApproval && rollout.observedGeneration == rollout.generation
        case .pause: rollout.phase != .completed && !rollout.isPaused
        case .resume: rollout.isPaused || rollout.phase == .halted
        }
    }

    /// Returns the merge patch that requests the action.
    ///
    /// - Throws: ``UserFacingError`` if it does not apply.
    public func patch(_ rollout: FleetRollout) throws -> JSONValue {
        guard applies(to: rollout) else {
            throw UserFacingError(
                "the rollout \(rollout.name) is \(rollout.phase.rawValue): there is nothing to \(rawValue)",
                hint: "run `corbel fleet watch \(rollout.name) -n \(rollout.namespace)` to see its progress")
        }
        return FleetRollout.mergePatch { patch in
            switch self {
            case .approve: patch.approvedWaves = (rollout.approvedWaves ?? 0) + 1
            case .pause: patch.isPaused = true
            case .resume:
                patch.isPaused = false
                if rollout.count(.failed) > rollout.maxFailures { patch.maxFailures = rollout.count(.failed) }
                if rollout.currentQueryResult?.verdict == .failed { patch.retries = rollout.retries + 1 }
            }
        }
    }
}
