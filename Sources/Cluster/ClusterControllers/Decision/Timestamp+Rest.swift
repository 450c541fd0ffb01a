import CorbelAPI

// What is left of a period that began at this time, by clocks that may be wrong.
extension Timestamp {
    /// Returns what is left of a delay that may end too early, or `nil` if it is over. A clock that was ahead, perhaps
    /// by years, at most doubles the delay.
    func rest(of delay: Duration, now: Timestamp) -> Duration? {
        let rest = self + delay - now
        return rest > .zero && rest <= delay * 2 ? rest : nil
    }

    /// Returns when to check again whether a state that must not be given up too early has lasted for `limit`, or `nil`
    /// if it has. That is never later than after `limit`: the clock may have been set back for a moment only.
    func nextCheck(of limit: Duration, now: Timestamp) -> Duration? {
        let rest = min(limit, self + limit - now)
        return rest > .zero ? rest : nil
    }

    /// Returns when a state began that another host reports since this time, and that this plane has noticed later. The
    /// other clock may be behind this one, which would end every period too early. A time that is yet to come is from a
    /// clock of this plane that was ahead, and does not count.
    func orNoticed(at noticed: Timestamp?, now: Timestamp) -> Timestamp {
        guard let noticed, noticed <= now else { return self }
        return max(self, noticed)
    }
}
