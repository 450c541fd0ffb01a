import Synchronization

/// A value that several tasks share, and whose changes they can wait for.
public final class Observed<Value: Sendable>: Sendable {
    private struct State {
        var value: Value
        var waiters: [Int: AsyncStream<Void>.Continuation] = [:]
        var lastWaiter = 0
    }

    private let state: Mutex<State>

    public init(_ value: Value) { state = Mutex(State(value: value)) }

    public var value: Value { state.withLock { $0.value } }

    public func change<Output: Sendable>(_ body: (inout Value) -> Output) -> Output {
        let (output, waiters) = state.withLock { (body(&$0.value), Array($0.waiters.values)) }
        for waiter in waiters { waiter.yield() }
        return output
    }

    /// Returns when the value meets a condition, or the task is cancelled.
    public func wait(until isMet: (Value) -> Bool) async {
        let (changes, continuation) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        let id = state.withLock { state in
            state.lastWaiter += 1
            state.waiters[state.lastWaiter] = continuation
            return state.lastWaiter
        }
        defer { state.withLock { $0.waiters[id] = nil } }
        continuation.yield()
        for await _ in changes where isMet(value) { return }
    }
}
