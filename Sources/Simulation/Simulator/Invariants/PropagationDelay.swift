import CorbelAPI

/// How long news may take to arrive before an invariant expects it to be known.
enum PropagationDelay {
    /// Agents look every few seconds; watches, queues and the link add their own delays.
    static let maximum = Duration.seconds(120)
}

extension SimulatedWorld {
    /// The time until which news takes longer than usual.
    var newsIsLateUntil: Timestamp { max(watchesAreSlowUntil, networkIsLossyUntil) }
}
