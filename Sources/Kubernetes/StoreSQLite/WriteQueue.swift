import APICore
import GRDB
import ResourceStore
import Synchronization

/// A write that waits for its turn.
enum PendingWrite: Sendable {
    case put(StoreKey, [UInt8], StoreExpectation)
    case delete(StoreKey, StoreRevision)

    var size: Int {
        switch self {
        case .put(_, let value, _): value.count
        case .delete: 0
        }
    }
}

/// Group commit: while one batch of writes becomes durable, the next one gathers.
///
/// A commit costs a disk flush, whatever its size, so the writes that arrive during a flush share the next one. Each
/// is evaluated on its own, in the order of arrival, and sees those before it in its batch. Watches learn of a batch
/// after its commit and before its writers do.
final class WriteQueue: Sendable {
    fileprivate struct Request: Sendable {
        var write: PendingWrite
        var writer: CheckedContinuation<StoreOutcome, any Error>
    }

    fileprivate struct State {
        var waiting: [Request] = []
        var isCommitting = false
        /// The revision of the database. Only the batch that is being committed changes it.
        var revision: StoreRevision
        var statistics = SQLiteStatistics()
    }

    private static let waitingLimit = 20_000
    fileprivate static let batchLimit = 512
    fileprivate static let batchBytes = 8 << 20

    private let pool: DatabasePool
    private let publish: @Sendable ([StoreEvent]) -> Void
    private let state: Mutex<State>

    /// - Parameter publish: Called with each batch after its commit and before its writers resume.
    init(_ pool: DatabasePool, at revision: StoreRevision, publish: @escaping @Sendable ([StoreEvent]) -> Void) {
        self.pool = pool
        self.publish = publish
        state = Mutex(State(revision: revision))
    }

    var statistics: SQLiteStatistics { state.withLock { $0.statistics } }

    /// Returns after the write is durable, or after its expectation was found not to hold.
    ///
    /// Cancellation does not withdraw a write, because the writer would not know its outcome.
    func submit(_ write: PendingWrite) async throws -> StoreOutcome {
        try await withCheckedThrowingContinuation { writer in
            let isFirst = state.withLock { state -> Bool? in
                guard state.waiting.count < Self.waitingLimit else { return nil }
                state.waiting.append(Request(write: write, writer: writer))
                defer { state.isCommitting = true }
                return !state.isCommitting
            }
            guard let isFirst else {
                let message = "\(Self.waitingLimit) writes are already waiting for the store"
                writer.resume(throwing: StatusError(.tooManyRequests, message, retryAfter: .seconds(1)))
                return
            }
            if isFirst { scheduleCommit() }
        }
    }

    /// Schedules one batch. Each takes its own turn in the database's queue, so that compaction gets one in between.
    private func scheduleCommit() {
        pool.asyncWriteWithoutTransaction { [self] db in
            commit(state.withLock { $0.removeBatch() }, to: db)
            let isMore = state.withLock { state in
                state.isCommitting = !state.waiting.isEmpty
                return state.isCommitting
            }
            if isMore { scheduleCommit() }
        }
    }

    private func commit(_ batch: [Request], to db: Database) {
        let revision = state.withLock { $0.revision }
        var events: [StoreEvent] = []
        var outcomes: [StoreOutcome] = []
        do {
            try db.inTransaction(.immediate) {
                for request in batch {
                    let last = events.last?.revision ?? revision
                    outcomes.append(try db.apply(request.write, at: last.next, into: &events))
                }
                return .commit
            }
        } catch {
            return fail(batch, in: db, because: (error as? DatabaseError).map { StatusError($0) } ?? error)
        }
        finish(events)
        for (request, outcome) in zip(batch, outcomes) { request.writer.resume(returning: outcome) }
    }

    /// Handles the failure of a batch, of which nothing was written. While the store is unavailable, such as on a full
    /// disk, all of its writes fail. Any other error may be due to a single one, such as a write to a damaged row: each
    /// half is tried again, until that one is alone.
    private func fail(_ batch: [Request], in db: Database, because error: any Error) {
        if batch.count > 1, (error as? StatusError)?.reason != .serviceUnavailable {
            let middle = batch.count / 2
            commit(Array(batch[..<middle]), to: db)
            commit(Array(batch[middle...]), to: db)
        } else {
            for request in batch { request.writer.resume(throwing: error) }
        }
    }

    private func finish(_ events: [StoreEvent]) {
        guard let last = events.last else { return }
        state.withLock { state in
            state.revision = last.revision
            state.statistics.writes += events.count
            state.statistics.commits += 1
        }
        publish(events)
    }
}

extension WriteQueue.State {
    /// Removes and returns the oldest requests, bounded in number and bytes, but at least one.
    fileprivate mutating func removeBatch() -> [WriteQueue.Request] {
        var count = 0
        var bytes = 0
        for request in waiting.prefix(WriteQueue.batchLimit) {
            bytes += request.write.size
            if count > 0 && bytes > WriteQueue.batchBytes { break }
            count += 1
        }
        let batch = Array(waiting.prefix(count))
        waiting.removeFirst(count)
        return batch
    }
}
