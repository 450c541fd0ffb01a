/// What a host currently contributes to its pool. It is the same for all controllers.
///
///     availability                counts against updates   against removals   verdict if the budget is used up
///     available                   no                       no
///     notJoined, awaitingQuorum   no                       no
///     maintenance                 yes                      no                 blocked
///     abandoned                   no                       yes                blocked
///     cordoned, disrupted         yes                      yes                deferred
///     outOfService                yes                      yes                blocked
///     stalled, unready, leaving   yes                      yes                blocked
public enum Availability: Sendable, Hashable, CaseIterable {
    case available
    /// Has never run pods or voted, and may stay off for weeks.
    case notJoined
    /// Has a disruptive task, but stays up because the datastore needs its vote. It must not block others, because it
    /// may be waiting for them to repair or remove an unhealthy member.
    case awaitingQuorum
    /// Is in maintenance, and waits for its turn to be drained.
    case maintenance
    /// Is drained for maintenance, or switched off, until a person brings it back.
    case outOfService
    /// Is being drained, or is returning, for a request that was admitted.
    case cordoned
    /// Runs a task that may take it down, or restarts.
    case disrupted
    /// Like `disrupted`, but has reported no progress for longer than the task may take.
    case stalled
    /// Its Node is not ready, and no task explains that.
    case unready
    /// Is being removed from the cluster. Its drain may need the other hosts.
    case leaving
    /// Is being removed, and is a worker that is dead or has never joined.
    case abandoned

    public var countsAgainstUpdate: Bool { ![.available, .notJoined, .awaitingQuorum, .abandoned].contains(self) }
    var countsAgainstRemoval: Bool { ![.available, .notJoined, .awaitingQuorum, .maintenance].contains(self) }
}
