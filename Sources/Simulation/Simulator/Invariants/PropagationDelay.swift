import CorbelAPI

/// How long a change may take to reach the controllers before an invariant expects them to know it.
enum PropagationDelay {
    /// Agents poll every few seconds; watches, queues and the link add their own delays.
    static let maximum = Duration.seconds(120)
}

extension SimulatedWorld {
    /// Until when slow watches or lost requests delay changes beyond ``PropagationDelay/maximum``.
    var propagationIsSlowUntil: Timestamp { max(watchesAreSlowUntil, networkIsLossyUntil) }
}
