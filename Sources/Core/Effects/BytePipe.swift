import Synchronization

/// Passes bytes from one task to another, a chunk at a time. `send` waits until the receiver has read the previous
/// chunk, which gives backpressure.
public final class BytePipe: Sendable {
    private struct State {
        var chunk: [UInt8]?
        var isClosed = false
        /// The number of calls of `send` that have not returned.
        var senders = 0
        /// Sent with the next change.
        var change = Signal()
    }

    private let state = Mutex(State())

    public init() {}

    /// The chunks that ``next()`` returns.
    public var stream: AsyncThrowingStream<[UInt8], any Error> { AsyncThrowingStream(unfolding: { await self.next() }) }

    /// Sends a non-empty chunk. Returns `false` if the pipe is closed or the task is cancelled.
    ///
    /// A concurrent call closes the pipe: the chunks would have no order, and each one that waits takes up memory.
    public func send(_ chunk: [UInt8]) async -> Bool {
        let isConcurrent = state.withLock { state -> Bool in
            state.senders += 1
            return state.senders > 1
        }
        defer { state.withLock { $0.senders -= 1 } }
        if isConcurrent { close() }
        return await result { state in
            if state.isClosed { return false }
            guard state.chunk == nil else { return nil }
            state.chunk = chunk
            return true
        } ?? false
    }

    /// Returns the next chunk; `nil` if the pipe is closed and empty, or the task is cancelled.
    public func next() async -> [UInt8]? {
        let chunk = await result { $0.chunk.take() ?? ($0.isClosed ? [] : nil) } ?? []
        return chunk.isEmpty ? nil : chunk
    }

    /// Closes the pipe. The receiver still gets the chunk that was sent last.
    public func close() {
        let change = state.withLock { state in
            state.isClosed = true
            return state.change
        }
        change.send()
    }

    /// Calls `attempt` now and after every change until it returns a value. Returns `nil` if the task is cancelled.
    private func result<Value: Sendable>(_ attempt: (inout State) -> Value?) async -> Value? {
        while !Task.isCancelled {
            let (value, change) = state.withLock { state in
                let value = attempt(&state)
                let change = state.change
                if value != nil { state.change = Signal() }
                return (value, change)
            }
            if let value {
                change.send()
                return value
            }
            await change.wait()
        }
        return nil
    }
}
