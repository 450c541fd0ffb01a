import ResourceStore
import Synchronization

/// Records the operations of a store's clients, timed by one shared clock.
final class HistoryRecorder: Sendable {
    private struct State {
        var clock = 0
        var operations: [History.Operation] = []

        mutating func tick() -> Int {
            clock += 1
            return clock
        }
    }

    private let state = Mutex(State())

    var operations: [History.Operation] { state.withLock { $0.operations } }

    /// Returns the start time of a call. Must be called right before it.
    func start() -> Int { state.withLock { $0.tick() } }

    /// Records an operation that was called at `start` and has just completed.
    func end(_ key: StoreKey, _ action: History.Action, since start: Int) {
        state.withLock { state in
            let end = state.tick()
            state.operations.append(History.Operation(key, action, start...end))
        }
    }
}
