/// Counts how much uptime a host has had to become healthy, across reboots.
///
/// It accumulates the uptimes that it is given, so it needs neither a wall clock nor a start time. A power failure
/// loses only what is not yet in the journal: at most one checkpoint interval per boot.
public struct ValidationClock: Sendable, Hashable {
    /// The boot being counted. `countedTo` is the uptime in it up to which time has been counted.
    public var bootID: String
    public var countedTo: Duration
    /// The total time counted.
    public var elapsed: Duration
    /// The part of `elapsed` in which the cluster kept the host from being healthy. It extends the deadline but not
    /// the hard limit.
    public var excused: Duration

    public init(bootID: String, uptime: Duration) {
        self.bootID = bootID
        countedTo = uptime
        elapsed = .zero
        excused = .zero
    }

    /// Counts up to `uptime`. After a reboot, all of the new boot counts.
    mutating func advance(bootID: String, uptime: Duration, isExcused: Bool) {
        if bootID != self.bootID {
            self.bootID = bootID
            countedTo = .zero
        }
        let passed = max(.zero, uptime - countedTo)
        countedTo = max(countedTo, uptime)
        elapsed += passed
        if isExcused { excused += passed }
    }

    /// The time that counts against the deadline.
    var charged: Duration { elapsed - excused }
}
