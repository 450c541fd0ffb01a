import Synchronization

/// Admits a limited number of tasks at a time; the others wait in FIFO order.
public final class AsyncSemaphore: Sendable {
    private struct State {
        var free: Int
        var waiting: [CheckedContinuation<Void, Never>] = []

        /// Acquires a permit if one is free.
        mutating func tryAcquire() -> Bool {
            guard free > 0 else { return false }
            free -= 1
            return true
        }
    }

    private let state: Mutex<State>

    public init(width: Int) {
        precondition(width > 0, "the width of a semaphore must be greater than zero")
        state = Mutex(State(free: width))
    }

    /// The number of waiting tasks.
    public var waitingCount: Int { state.withLock { $0.waiting.count } }

    /// Waits for a permit, which the caller holds until it calls ``leave()``.
    public func enter() async {
        // Tasks rarely have to wait, and a continuation costs more than this check.
        if state.withLock({ $0.tryAcquire() }) { return }
        await withCheckedContinuation { continuation in
            let isAcquired = state.withLock { state in
                if state.tryAcquire() { return true }
                state.waiting.append(continuation)
                return false
            }
            if isAcquired { continuation.resume() }
        }
    }

    /// Passes the permit to the first waiting task, or frees it.
    public func leave() {
        let next = state.withLock { state -> CheckedContinuation<Void, Never>? in
            if !state.waiting.isEmpty { return state.waiting.removeFirst() }
            state.free += 1
            return nil
        }
        next?.resume()
    }
}
