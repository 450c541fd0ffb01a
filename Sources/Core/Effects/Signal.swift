import Synchronization

/// An event that happens once, and that any number of tasks can wait for.
public final class Signal: Sendable {
    /// Wakes the tasks that wait; `nil` once the signal has been sent.
    private let waiting = Mutex<[AsyncStream<Void>.Continuation]?>([])

    public init() {}

    /// Whether the signal has been sent.
    public var isSent: Bool { waiting.withLock { $0 == nil } }

    /// Resumes all current and future waiters. Further calls have no effect.
    public func send() {
        for continuation in waiting.withLock({ $0.take() }) ?? [] { continuation.finish() }
    }

    /// Returns once the signal has been sent or the task is cancelled.
    public func wait() async {
        // Each task has a stream of its own, because a cancelled task ends its stream for all.
        let (stream, continuation) = AsyncStream.makeStream(of: Void.self)
        let isSent = waiting.withLock { waiting in
            waiting?.append(continuation)
            return waiting == nil
        }
        if !isSent { for await _ in stream {} }
    }
}
