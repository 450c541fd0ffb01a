import CorbelAPI

/// A host's current attempt to become a member. Nobody is on site, so a failed attempt is retried automatically, with
/// a backoff from 30 seconds to 15 minutes, for as long as the pool includes the host.
struct BootstrapAttempt {
    /// The number of the attempt, from 1.
    let number: Int
    /// Whether a user has requested this attempt.
    let isRequested: Bool
    /// Whether the host has been given the task and has not failed.
    let isUnderWay: Bool
    /// The remaining backoff before the next attempt, or `nil` if an attempt is under way or due.
    let delay: Duration?

    init(of host: HostMachine, now: Timestamp) {
        let requested = host.annotation(Annotation.retry).flatMap { RetriedTask.number($0) }
        let state = Self.state(of: host, allowed: requested ?? 1, now: now)
        (number, isUnderWay, delay) = state
        isRequested = requested == state.number
    }

    private static func state(
        of host: HostMachine, allowed: Int, now: Timestamp
    ) -> (number: Int, isUnderWay: Bool, delay: Duration?) {
        let told = host.task.flatMap { $0.type == .bootstrap ? Self.number(in: $0.id) : nil }
        guard let told else { return (max(1, allowed), false, nil) }
        guard allowed <= told else { return (allowed, false, nil) }
        guard let status = host.currentTaskStatus, status.phase.isFailure else { return (told, true, nil) }
        let rest = RetriedTask.rest(of: host, after: told, now: now)
        return rest != nil ? (told, false, rest) : (told + 1, false, nil)
    }

    private static func number(in id: String) -> Int {
        id.split(separator: "-").last.flatMap { RetriedTask.number($0) } ?? 1
    }
}
