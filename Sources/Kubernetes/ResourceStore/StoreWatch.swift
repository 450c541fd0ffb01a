/// The changes under one prefix, in the order of their revisions. The sequence does not end by itself.
///
/// It supports one reader, which iterates it once. It throws `expired` if the reader has to list again,
/// `serviceUnavailable` if the store is gone, and `CancellationError` if the reader's task was cancelled or the watch
/// was ended. Releasing the last reference to the watch ends it.
public struct StoreWatch: AsyncSequence, Sendable {
    public typealias Element = StoreEvent

    private let cursor: WatchCursor
    private var transform: @Sendable (StoreEvent) -> StoreEvent = { $0 }

    init(_ cursor: WatchCursor) { self.cursor = cursor }

    /// Requests one ``StoreEvent/progress(_:)``, which follows every change up to its revision. Requests made before
    /// it arrives count as one.
    public func requestProgress() { cursor.requestProgress() }

    /// A closure that ends the watch for its reader. It does not retain the watch, and has no effect once the
    /// watch is gone.
    public var ending: @Sendable () -> Void { { [weak cursor] in cursor?.end() } }

    /// Returns this watch, with `change` applied to the entries of its events.
    public func mapEntries(_ change: @escaping @Sendable (StoreEntry) -> StoreEntry) -> StoreWatch {
        var mapped = self
        mapped.transform = { [transform] event in
            switch transform(event) {
            case .put(let entry, let previous): .put(change(entry), previous: previous.map(change))
            case .delete(let revision, let last): .delete(revision: revision, last: change(last))
            case .progress: event
            }
        }
        return mapped
    }

    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(cursor: cursor, transform: transform) }

    public struct AsyncIterator: AsyncIteratorProtocol {
        let cursor: WatchCursor
        let transform: @Sendable (StoreEvent) -> StoreEvent

        public func next() async throws -> StoreEvent? { transform(try await cursor.next()) }

        /// Returns the next change if it has already arrived.
        public func nextIfAvailable() -> StoreEvent? { cursor.nextIfAvailable().map(transform) }
    }
}
