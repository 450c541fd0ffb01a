import DequeModule
import Synchronization

/// The position of a watch's reader: in the store's history, in the changes replayed when it joined the broadcaster,
/// or at the broadcaster.
///
///     catching up --(the broadcaster's tail reaches back to the position)--> joined
///
/// While it catches up, it has one batch of history in memory, and reads the next once the reader has consumed it.
final class WatchCursor: Sendable {
    private struct State {
        /// Every change up to here has been delivered or waits in `replay`.
        var position: StoreRevision
        var replay = Deque<StoreEvent>()
        var queue: WatchQueue?
        var wantsProgress = false
        var isEnded = false
    }

    private let prefix: StoreKey
    private let broadcaster: WatchBroadcaster
    private let history: StoreHistoryReader
    private let state: Mutex<State>

    init(
        _ prefix: StoreKey, after revision: StoreRevision, broadcaster: WatchBroadcaster,
        history: @escaping StoreHistoryReader
    ) {
        self.prefix = prefix
        self.broadcaster = broadcaster
        self.history = history
        state = Mutex(State(position: revision))
    }

    deinit {
        if let queue = state.withLock({ $0.queue }) { broadcaster.leave(queue) }
    }

    /// Joins the broadcaster, or reads the first batch of history.
    func start() async throws {
        if try join() == nil { try await readHistory() }
    }

    func next() async throws -> StoreEvent {
        while true {
            if let event = state.withLock({ $0.replay.popFirst() }) { return event }
            if let queue = try join() {
                // Joining may have replayed events that come before those of the queue.
                if let event = state.withLock({ $0.replay.popFirst() }) { return event }
                return try await queue.next()
            }
            try Task.checkCancellation()
            try await readHistory()
        }
    }

    /// Returns the next event if it has already arrived.
    func nextIfAvailable() -> StoreEvent? {
        let (event, queue) = state.withLock { ($0.replay.popFirst(), $0.queue) }
        return event ?? queue?.nextIfAvailable()
    }

    func end() {
        let queue = state.withLock { state in
            state.isEnded = true
            return state.queue
        }
        queue?.end(CancellationError())
    }

    func requestProgress() {
        let queue = state.withLock { state in
            state.wantsProgress = state.queue == nil
            return state.queue
        }
        if let queue { broadcaster.offerProgress(queue) }
    }

    private func join() throws -> WatchQueue? {
        try state.withLock { state in
            if state.isEnded { throw CancellationError() }
            if let queue = state.queue { return queue }
            guard let joined = try broadcaster.join(prefix, after: state.position) else { return nil }
            state.queue = joined.queue
            state.replay.append(contentsOf: joined.replay)
            if state.wantsProgress { broadcaster.offerProgress(joined.queue) }
            return joined.queue
        }
    }

    private func readHistory() async throws {
        let position = state.withLock { $0.position }
        let batch = try await history(prefix, position)
        precondition(
            batch.revision >= position, "a history after \(position) cannot end at \(batch.revision)")
        state.withLock { state in
            state.position = batch.revision
            state.replay.append(contentsOf: batch.events)
        }
    }
}
