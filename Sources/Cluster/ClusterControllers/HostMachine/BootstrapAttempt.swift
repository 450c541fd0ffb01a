import CorbelAPI

/// A host's current attempt to join. Edge sites are unattended, so a failed attempt is retried with a backoff from 30
/// seconds to 15 minutes, for as long as the pool includes the host.
struct BootstrapAttempt {
    /// The number of the attempt, from 1.
    let number: Int
    /// Whether a user has requested this attempt.
    let isRequested: Bool
    /// Whether the host has been given the task and has not failed.
    let isInProgress: Bool
    /// The remaining backoff before the next attempt, or `nil` if an attempt is under way or due.
    let delay: Duration?

    init(of host: HostMachine, now: Timestamp) {
        let requested = host.annotation(Annotation.retry).flatMap { RetriedTask.number($0) }
        let state = Self.state(of: host, allowed: requested ?? 1, now: now)
        (number, isInProgress, delay) = state
        isRequested = requested == state.number
    }

    private static func state(
        of host: HostMachine, allowed: Int, now: Timestamp
    ) -> (number: Int, isInProgress: Bool, delay: Duration?) {
        guard let last = host.task?.bootstrapAttempt else { return (max(1, allowed), false, nil) }
        guard allowed <= last else { return (allowed, false, nil) }
        guard let status = host.currentTaskStatus, status.phase.isFailure else { return (last, true, nil) }
        let backoff = RetriedTask.backoff(of: host, after: last, now: now)
        return backoff != nil ? (last, false, backoff) : (last + 1, false, nil)
    }
}

extension HostTask {
    /// The number of the attempt, which is stored only as the last part of `id`; `nil` unless the type is Bootstrap.
    fileprivate var bootstrapAttempt: Int? {
        guard self.type == .bootstrap else { return nil }
        return self.id.split(separator: "-").last.flatMap { RetriedTask.number($0) } ?? 1
    }
}
