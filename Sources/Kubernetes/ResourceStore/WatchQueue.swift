import APICore
import DequeModule
import Synchronization

/// The bounded queue between the store and one watch. Writers never wait for a reader.
///
///     state      | offer                            | next                | end
///     -----------|----------------------------------|---------------------|-------------------
///     idle       | queued                           | waiting             | ended
///     queued     | queued, or ended when it is full | the oldest event    | ended, events gone
///     waiting    | idle, the reader has the event   | not allowed         | ended, reader throws
///     ended      | dropped                          | the error           | ended
///
/// A waiting reader is removed under the lock, and resumed after it is released. Resuming a task needs a lock that a
/// concurrent cancellation of the task holds while it waits for this one.
final class WatchQueue: Sendable {
    fileprivate typealias Waiter = CheckedContinuation<StoreEvent, any Error>

    fileprivate struct State {
        var events = Deque<StoreEvent>()
        var bytes = 0
        var waiter: Waiter?
        var ending: (any Error)?
    }

    let prefix: StoreKey
    /// Changes up to this revision reach the reader in another way.
    private let start: StoreRevision
    private let limits: WatchLimits
    private let state = Mutex(State())

    init(prefix: StoreKey, start: StoreRevision, limits: WatchLimits) {
        self.prefix = prefix
        self.start = start
        self.limits = limits
    }

    /// Passes an event to the reader or queues it. Returns `false` if the watch has ended.
    func offer(_ event: StoreEvent) -> Bool {
        if event.revision <= start { return true }
        let (isOpen, waiter) = state.withLock { state -> (Bool, Waiter?) in
            guard state.ending == nil else { return (false, nil) }
            if let waiter = state.removeWaiter() { return (true, waiter) }
            state.append(event)
            return (!state.endIfFull(limits), nil)
        }
        waiter?.resume(returning: event)
        return isOpen
    }

    /// Tells the reader, after all earlier changes, that it has received everything up to a revision.
    func offerProgress(_ revision: StoreRevision) {
        let event = StoreEvent.progress(max(revision, start))
        let waiter = state.withLock { state -> Waiter? in
            guard state.ending == nil else { return nil }
            if let waiter = state.removeWaiter() { return waiter }
            if case .progress = state.events.last { _ = state.events.popLast() }
            state.events.append(event)
            return nil
        }
        waiter?.resume(returning: event)
    }

    func end(_ error: any Error) { state.withLock { $0.end(error) }?.resume(throwing: error) }

    /// Returns the oldest event in the queue, if any.
    func nextIfAvailable() -> StoreEvent? { state.withLock { $0.popFirst() } }

    func next() async throws -> StoreEvent {
        try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { continuation in
                let result = state.withLock { $0.nextResult(continuation) }
                if let result { continuation.resume(with: result) }
            }
        } onCancel: {
            end(CancellationError())
        }
    }
}

extension WatchQueue.State {
    fileprivate mutating func removeWaiter() -> WatchQueue.Waiter? {
        defer { waiter = nil }
        return waiter
    }

    fileprivate mutating func append(_ event: StoreEvent) {
        events.append(event)
        bytes += event.size
    }

    /// Ends the watch if its queue is full. One event always fits, however large. There is no reader to resume, since
    /// a queue with events has none waiting.
    fileprivate mutating func endIfFull(_ limits: WatchLimits) -> Bool {
        guard events.count > limits.queuedEvents || (bytes > limits.queuedBytes && events.count > 1) else {
            return false
        }
        _ = end(StatusError.watchTooSlow(limit: events.count - 1))
        return true
    }

    /// Ends the watch and returns the waiting reader, which the caller has to resume.
    fileprivate mutating func end(_ error: any Error) -> WatchQueue.Waiter? {
        guard ending == nil else { return nil }
        ending = error
        events.removeAll()
        bytes = 0
        return removeWaiter()
    }

    /// Returns the result for a reader; `nil` if it has to wait.
    fileprivate mutating func nextResult(_ reader: WatchQueue.Waiter) -> Result<StoreEvent, any Error>? {
        precondition(waiter == nil, "a watch has one reader at a time")
        if let ending { return .failure(ending) }
        guard let event = popFirst() else {
            waiter = reader
            return nil
        }
        return .success(event)
    }

    fileprivate mutating func popFirst() -> StoreEvent? {
        guard let event = events.popFirst() else { return nil }
        bytes -= event.size
        return event
    }
}
