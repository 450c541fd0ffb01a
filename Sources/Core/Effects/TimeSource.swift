public import APICore

/// The clocks of a machine, and sleeping.
///
/// The two clocks must not be mixed: ``now`` is the time of day, as users and certificates have it, and may jump;
/// ``uptime`` only grows, and all deadlines use it.
public protocol TimeSource: Sendable {
    /// The time of day in Coordinated Universal Time. It jumps when the clock is set.
    var now: Timestamp { get }

    /// The time since boot, without suspension. It restarts at about zero with every reboot.
    var uptime: Duration { get }

    /// Sleeps for `duration` of ``uptime``. Throws only `CancellationError`, when the task is cancelled.
    func sleep(for duration: Duration) async throws

    /// The same time source with suspension included in ``uptime`` and in sleeps. For periods that others continue to
    /// count while this host is suspended, such as the term of a lease.
    var countingSuspension: any TimeSource { get }
}

extension TimeSource {
    /// A simulated time, as in tests, is never suspended.
    public var countingSuspension: any TimeSource { self }
}
