/// Measures for how long conditions have held in consecutive passes. It is only in memory, so a restart makes a grace
/// period longer, and never shorter.
struct GracePeriods: Sendable {
    private var earlier: [String: Duration] = [:]
    private var starts: [String: Duration] = [:]
    private var uptime = Duration.zero

    /// Starts a pass, and forgets the conditions that the last one has not observed.
    mutating func advance(to uptime: Duration) {
        earlier = starts
        starts = [:]
        self.uptime = uptime
    }

    /// Records that a condition holds, and returns whether it has for `period`.
    mutating func observe(_ condition: String, for period: Duration) -> Bool {
        let start = earlier[condition] ?? uptime
        starts[condition] = start
        return uptime - start >= period
    }
}
