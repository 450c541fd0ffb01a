public import CorbelAPI
public import Revisions

/// Rehearses a change, typically in another process: a rehearsal takes minutes of CPU time, and may crash.
public protocol UpdateRehearser: Sendable {
    /// Returns the outcome with the simulator's own times, which do not depend on the change's `precedents`.
    ///
    /// - Parameter isUrgent: Whether the rehearsal may take processor time from the hub.
    /// - Throws: Only `CancellationError`, after the rehearsal has stopped.
    func rehearse(_ change: ProposedChange, isUrgent: Bool) async throws -> RehearsalOutcome

    /// Returns the outcome if it takes no rehearsal.
    func knownOutcome(of change: ProposedChange) -> RehearsalOutcome?
}

/// The result of a rehearsal.
public enum RehearsalOutcome: Sendable, Hashable {
    /// The forecast as `corbel plan -o json` prints it.
    case forecast(JSONValue)
    case refused(ForecastFailure)
}
