public import CorbelAPI
public import Revisions

/// Rehearses a change, typically in another process: a rehearsal takes minutes of CPU time, and may crash.
public protocol UpdateRehearser: Sendable {
    /// - Throws: Only `CancellationError`, after the rehearsal has stopped.
    func rehearse(_ change: ProposedChange) async throws -> RehearsalOutcome
}

/// The result of a rehearsal.
public enum RehearsalOutcome: Sendable, Hashable {
    /// The forecast as `corbel plan -o json` prints it.
    case forecast(JSONValue)
    case refused(ForecastFailure)
}
