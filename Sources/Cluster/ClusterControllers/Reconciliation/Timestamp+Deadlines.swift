import CorbelAPI

// Deadlines that count from a stored timestamp, which may come from a wrong clock.
extension Timestamp {
    /// Returns what remains of `delay`, or `nil` if it is over. For delays that may safely end early, such as a
    /// backoff: a timestamp more than `delay` in the future counts as over, so a wrong clock at most doubles the delay.
    func remaining(of delay: Duration, now: Timestamp) -> Duration? {
        let remaining = self + delay - now
        return remaining > .zero && remaining <= delay * 2 ? remaining : nil
    }

    /// Returns when to check `limit` again, or `nil` if it has passed. For timeouts that must not expire early. The
    /// result never exceeds `limit`, because the clock may have been set back only briefly.
    func nextCheck(of limit: Duration, now: Timestamp) -> Duration? {
        let remaining = min(limit, self + limit - now)
        return remaining > .zero ? remaining : nil
    }

    /// Returns the later of this reported time and `observed`, the time at which this controller first saw the state.
    /// The reporter's clock may be behind, which would expire every timeout early. An `observed` in the future comes
    /// from a local clock that was ahead, and is ignored.
    func notBefore(_ observed: Timestamp?, now: Timestamp) -> Timestamp {
        guard let observed, observed <= now else { return self }
        return max(self, observed)
    }
}
