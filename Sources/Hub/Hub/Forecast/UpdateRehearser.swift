public import CorbelAPI
public import Revisions

/// Rehearses a change outside the hub's own process: a rehearsal takes minutes of CPU time, and may fail in ways
/// of its own.
public protocol UpdateRehearser: Sendable {
    /// - Throws: Only `CancellationError`, when the task is cancelled. Nothing keeps running then.
    func rehearse(_ change: ProposedChange) async throws -> RehearsalOutcome
}

/// The result of a rehearsal.
public enum RehearsalOutcome: Sendable, Hashable {
    /// The forecast as `corbel plan -o json` prints it.
    case forecast(JSONValue)
    case refused(RehearsalObstacle)
}

/// Why there is no forecast.
public struct RehearsalObstacle: Sendable, Hashable {
    /// One word in CamelCase.
    public var reason: String
    /// A sentence.
    public var message: String

    public init(_ reason: String, _ message: String) {
        self.reason = reason
        // The obstacles of many hosts would be too long to read.
        self.message = String(message.prefix(1000))
    }

    public var json: JSONValue { ["reason": .string(reason), "message": .string(message)] }

    public init?(json: JSONValue) {
        guard let reason = json["reason"]?.stringValue, let message = json["message"]?.stringValue else { return nil }
        self.init(reason, message)
    }
}
