import Effects
import Synchronization

/// Passes bytes from one task to another, a piece at a time. The client waits until the receiver has taken the previous
/// piece, so a slow receiver slows it down instead of filling memory.
final class BytePipe: Sendable {
    private struct State {
        var piece: [UInt8]?
        var isClosed = false
        /// Sent with the next change.
        var change = Signal()
    }

    private let state = Mutex(State())

    /// Sends a piece that is not empty. Returns `false` if the pipe is closed or the task is cancelled.
    func send(_ piece: [UInt8]) async -> Bool {
        await result { state in
            if state.isClosed { return false }
            guard state.piece == nil else { return nil }
            state.piece = piece
            return true
        } ?? false
    }

    /// Returns the next piece; `nil` if the pipe is closed and empty, or the task is cancelled.
    func next() async -> [UInt8]? {
        let piece = await result { $0.piece.take() ?? ($0.isClosed ? [] : nil) } ?? []
        return piece.isEmpty ? nil : piece
    }

    /// Ends the pipe. The receiver still gets the piece that was sent last.
    func close() {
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
