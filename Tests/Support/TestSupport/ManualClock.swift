public import CorbelAPI
public import Effects
import EffectsLinux
import Synchronization

/// A time source that advances only when the test says so, with a wall clock that can be set.
public final class ManualClock: TimeSource {
    /// The initial time of the wall clock.
    public static let start = Timestamp(seconds: 1_800_000_000)
    private static let firstUptime = Duration.seconds(1000)

    private struct State {
        var uptime = ManualClock.firstUptime
        var wallOffset = Duration.zero
        var next = 0
        var sleepers: [Int: (deadline: Duration, continuation: CheckedContinuation<Void, any Error>)] = [:]
    }

    private let state = Mutex(State())

    public init() {}

    public var uptime: Duration { state.withLock { $0.uptime } }
    public var now: Timestamp { state.withLock { Self.start + $0.uptime - Self.firstUptime + $0.wallOffset } }

    /// Sets the wall clock forwards or backwards, without advancing the uptime.
    public func jump(by duration: Duration) { state.withLock { $0.wallOffset += duration } }

    public func sleep(for duration: Duration) async throws {
        let id = state.withLock { state in
            state.next += 1
            return state.next
        }
        try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { continuation in
                let sleeps = state.withLock { state -> Bool in
                    if Task.isCancelled { return false }
                    state.sleepers[id] = (state.uptime + duration, continuation)
                    return true
                }
                if !sleeps { continuation.resume(throwing: CancellationError()) }
            }
        } onCancel: {
            state.withLock { $0.sleepers.removeValue(forKey: id) }?.continuation.resume(throwing: CancellationError())
        }
    }

    /// Advances the time once a task sleeps, and waits until one sleeps again.
    public func advance(by duration: Duration) async {
        await waitForSleeper()
        pass(duration)
        await waitForSleeper()
    }

    /// Advances the time once at least `count` tasks sleep.
    public func advance(by duration: Duration, withSleepers count: Int) async {
        await waitForSleeper(count)
        pass(duration)
    }

    /// Advances the time, and wakes every task whose deadline has passed.
    public func pass(_ duration: Duration) {
        let due = state.withLock { state in
            state.uptime += duration
            let due = state.sleepers.filter { $0.value.deadline <= state.uptime }
            for id in due.keys { state.sleepers[id] = nil }
            return due.values.map(\.continuation)
        }
        for continuation in due { continuation.resume() }
    }

    /// Waits until exactly `count` tasks sleep.
    ///
    /// - Returns: Whether that happened within a minute of real time, so that a test cannot hang.
    public func waitForSleepers(_ count: Int) async -> Bool {
        let end = SystemClock().uptime + .seconds(60)
        while state.withLock({ $0.sleepers.count }) != count {
            if Task.isCancelled || SystemClock().uptime > end { return false }
            await Task.yield()
        }
        return true
    }

    /// Returns when a task sleeps: one that runs in a loop has then finished a pass.
    public func waitForSleeper() async { await waitForSleeper(1) }

    private func waitForSleeper(_ count: Int) async {
        while state.withLock({ $0.sleepers.count < count }), !Task.isCancelled { await Task.yield() }
    }
}
