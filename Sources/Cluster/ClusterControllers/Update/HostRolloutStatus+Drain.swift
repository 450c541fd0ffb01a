import CorbelAPI

extension HostRolloutStatus {
    /// When the current drain started; `nil` if the host is not being drained.
    var drainStart: Timestamp? { self.phase == .draining ? self.since : nil }

    /// Returns the seconds of the current drain and the interrupted ones together. An earlier leader with another clock
    /// may have started the current drain, so it counts only from `watchedSince`.
    func totalDrainSeconds(watchedSince: Timestamp?, now: Timestamp) -> Int {
        let start = drainStart?.notBefore(watchedSince, now: now)
        let current = start.map { max(0, Int((now - $0).components.seconds)) } ?? 0
        return (self.drainedSeconds ?? 0) + current
    }
}
