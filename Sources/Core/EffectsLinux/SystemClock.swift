public import APICore
public import Effects
import Glibc

/// The kernel's clocks: `CLOCK_REALTIME` for the time of day, `CLOCK_MONOTONIC` for the uptime, and `CLOCK_BOOTTIME`
/// for the uptime including suspension.
public struct SystemClock: TimeSource {
    private let countsSuspension: Bool

    public init() { countsSuspension = false }
    private init(countsSuspension: Bool) { self.countsSuspension = countsSuspension }

    public var countingSuspension: any TimeSource { SystemClock(countsSuspension: true) }

    public var now: Timestamp {
        let time = read(CLOCK_REALTIME)
        return Timestamp(microseconds: Int64(time.tv_sec) * 1_000_000 + Int64(time.tv_nsec) / 1000)
    }

    public var uptime: Duration {
        let time = read(countsSuspension ? CLOCK_BOOTTIME : CLOCK_MONOTONIC)
        return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
    }

    /// Sleeps on the corresponding Swift clock: on Linux the suspending one is `CLOCK_MONOTONIC`, and the continuous
    /// one `CLOCK_BOOTTIME`.
    public func sleep(for duration: Duration) async throws {
        if countsSuspension {
            try await Task.sleep(for: duration, clock: .continuous)
        } else {
            try await Task.sleep(for: duration, clock: .suspending)
        }
    }

    private func read(_ clock: clockid_t) -> timespec {
        var time = timespec()
        let status = clock_gettime(clock, &time)
        precondition(status == 0, "clock_gettime(2) failed")
        return time
    }
}
