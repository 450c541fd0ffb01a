import Effects

/// The order in which backends are tried: by preference, with recently failed backends last.
///
/// A value without a clock: callers pass the current time, from any monotonic clock.
struct BackendOrder: Sendable {
    /// The time for which a failed backend is tried last.
    let penalty: Duration
    /// The time at which the penalty of each failed backend ends.
    private var penalized: [SocketEndpoint: Duration] = [:]

    init(penalty: Duration) { self.penalty = penalty }

    /// Returns the backends without duplicates: first those without a penalty, then the rest, each group by
    /// preference. Forgets the penalties of backends that are not in the list.
    mutating func order(_ preferred: [SocketEndpoint], at now: Duration) -> [SocketEndpoint] {
        var seen: Set<SocketEndpoint> = []
        let distinct = preferred.filter { seen.insert($0).inserted }
        penalized = penalized.filter { seen.contains($0.key) && now < $0.value }
        return distinct.filter { penalized[$0] == nil } + distinct.filter { penalized[$0] != nil }
    }

    /// Records that a backend refused a connection or timed out.
    mutating func recordFailure(of backend: SocketEndpoint, at now: Duration) { penalized[backend] = now + penalty }

    /// Records that a backend accepted a connection, which lifts its penalty.
    mutating func recordSuccess(of backend: SocketEndpoint) { penalized[backend] = nil }
}
