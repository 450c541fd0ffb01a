public import APICore
import Synchronization

/// The limits on the memory that a store uses for its watches.
public struct WatchLimits: Sendable {
    /// The size of the tail: the newest changes, which are kept in memory for watches that start in the past.
    public var tailEvents: Int
    public var tailBytes: Int
    /// How much may wait for the reader of one watch before the watch ends with `expired`. A value that waits for
    /// many readers is in memory only once.
    public var queuedEvents: Int
    public var queuedBytes: Int

    public init(
        tailEvents: Int = 10_000, tailBytes: Int = 32 << 20, queuedEvents: Int = 4096, queuedBytes: Int = 16 << 20
    ) {
        self.tailEvents = tailEvents
        self.tailBytes = tailBytes
        self.queuedEvents = queuedEvents
        self.queuedBytes = queuedBytes
    }
}

/// A batch of a store's history, read for a watch that starts before the broadcaster's tail.
public struct StoreHistory: Sendable {
    public var events: [StoreEvent]
    /// Every change to the prefix up to this revision is in ``events`` or precedes them.
    public var revision: StoreRevision

    public init(events: [StoreEvent], through revision: StoreRevision) {
        self.events = events
        self.revision = revision
    }
}

/// Reads changes to keys with a prefix after a revision, oldest first and in bounded number. Throws `expired` if they
/// are compacted.
public typealias StoreHistoryReader = @Sendable (StoreKey, StoreRevision) async throws -> StoreHistory

/// Delivers the changes of a store to the watches that they concern.
///
/// The store publishes each change once, in the order of the revisions, after it is durable. A watch that starts
/// within the broadcaster's tail joins at once. An older one first reads the history from the store, at its reader's
/// pace, until it reaches the broadcaster's tail.
///
/// The cost of a change grows with the number of watches that it concerns and with the number of different lengths of
/// watched prefixes, not with the total number of watches.
public final class WatchBroadcaster: Sendable {
    fileprivate struct State {
        var tail: RevisionLog
        var revision: StoreRevision
        /// No watch starts before this revision.
        var compacted = StoreRevision.initial
        var queues: [KeyPrefix: [ObjectIdentifier: WatchQueue]] = [:]
        /// The number of watched prefixes by their length in bytes.
        var lengths: [Int: Int] = [:]
    }

    /// The most changes that are searched for a key. A read costs less than a longer search.
    private static let searchLimit: Int64 = 2000

    private let limits: WatchLimits
    private let state: Mutex<State>

    /// - Parameter revision: The current revision of the store. The first published change comes after it.
    public init(at revision: StoreRevision, limits: WatchLimits = WatchLimits()) {
        self.limits = limits
        state = Mutex(State(tail: RevisionLog(floor: revision), revision: revision))
    }

    /// The revision of the last change that was published.
    public var revision: StoreRevision { state.withLock { $0.revision } }

    /// The number of watches that have caught up and receive published changes.
    public var watchCount: Int { state.withLock { $0.queues.values.reduce(0) { $0 + $1.count } } }

    public func publish(_ events: [StoreEvent]) {
        state.withLock { state in
            for event in events {
                state.tail.append(event)
                state.revision = event.revision
                state.fanOut(event)
            }
            state.tail.trim(toCount: limits.tailEvents, bytes: limits.tailBytes)
        }
    }

    /// Returns whether no change to keys with a prefix has been published after a revision.
    public func freshness(of prefix: StoreKey, since revision: StoreRevision?) -> StoreFreshness {
        state.withLock { state in
            guard let revision, revision >= state.tail.floor, revision <= state.revision,
                state.revision.rawValue - revision.rawValue <= Self.searchLimit
            else { return StoreFreshness(revision: state.revision, isUnchanged: false) }
            let isUnchanged = state.tail.events(prefix, after: revision, limit: 1).isEmpty
            return StoreFreshness(revision: state.revision, isUnchanged: isUnchanged)
        }
    }

    /// Forgets the changes up to a revision, which the broadcaster may not have reached yet. Watches that have joined
    /// are not affected.
    public func compact(_ revision: StoreRevision) {
        state.withLock { state in
            state.compacted = max(state.compacted, revision)
            state.tail.trim(through: min(revision, state.revision))
        }
    }

    /// Ends every watch with an error and starts again at a revision. For a store that may have missed some of
    /// its own changes.
    public func restart(at revision: StoreRevision, ending error: StatusError) {
        state.withLock { state in
            for queue in state.queues.values.flatMap(\.values) { queue.end(error) }
            state = State(tail: RevisionLog(floor: revision), revision: revision)
        }
    }

    /// Starts a watch after a revision, which the store must have reached, but not necessarily the broadcaster.
    ///
    /// - Throws: The error of `history` for the first batch, so that a compacted revision is reported here.
    public func watch(
        _ prefix: StoreKey, after revision: StoreRevision? = nil, history: @escaping StoreHistoryReader
    ) async throws -> StoreWatch {
        let cursor = WatchCursor(prefix, after: revision ?? self.revision, broadcaster: self, history: history)
        try await cursor.start()
        return StoreWatch(cursor)
    }
}

extension WatchBroadcaster {
    /// Joins a watch to the broadcaster. Returns the changes in the tail that the watch has not seen and the queue for
    /// new ones, or `nil` if the broadcaster's tail starts later.
    ///
    /// - Throws: `expired` if the revision is compacted.
    func join(_ prefix: StoreKey, after revision: StoreRevision) throws -> (replay: [StoreEvent], queue: WatchQueue)? {
        try state.withLock { state -> (replay: [StoreEvent], queue: WatchQueue)? in
            if revision < state.compacted { throw StatusError.revisionTooOld() }
            guard revision >= state.tail.floor else { return nil }
            let queue = WatchQueue(prefix: prefix, start: max(revision, state.revision), limits: limits)
            state.insert(queue)
            return (state.tail.events(prefix, after: revision), queue)
        }
    }

    func leave(_ queue: WatchQueue) { state.withLock { $0.remove(queue) } }

    /// Reads the revision and queues the progress under one lock, so that no change slips in between.
    func offerProgress(_ queue: WatchQueue) { state.withLock { queue.offerProgress($0.revision) } }
}

extension WatchBroadcaster.State {
    fileprivate mutating func insert(_ queue: WatchQueue) {
        let prefix = KeyPrefix(queue.prefix)
        if queues[prefix] == nil { lengths[prefix.length, default: 0] += 1 }
        queues[prefix, default: [:]][ObjectIdentifier(queue)] = queue
    }

    fileprivate mutating func remove(_ queue: WatchQueue) {
        let prefix = KeyPrefix(queue.prefix)
        guard queues[prefix]?.removeValue(forKey: ObjectIdentifier(queue)) != nil else { return }
        guard queues[prefix]?.isEmpty ?? false else { return }
        queues[prefix] = nil
        lengths[prefix.length, default: 1] -= 1
        if lengths[prefix.length] == 0 { lengths[prefix.length] = nil }
    }

    fileprivate mutating func fanOut(_ event: StoreEvent) {
        guard let key = event.key else { return }
        var ended: [WatchQueue] = []
        for length in lengths.keys where length <= key.utf8.count {
            guard let interested = queues[KeyPrefix(key, length: length)] else { continue }
            for queue in interested.values where !queue.offer(event) { ended.append(queue) }
        }
        for queue in ended { remove(queue) }
    }
}

/// The first bytes of a key, for lookups: each change looks up a prefix of each length, without copying the key.
private struct KeyPrefix: Hashable {
    private let key: StoreKey
    let length: Int

    /// The whole key.
    init(_ key: StoreKey) { self.init(key, length: key.utf8.count) }

    /// - Precondition: The key has at least `length` bytes.
    init(_ key: StoreKey, length: Int) {
        self.key = key
        self.length = length
    }

    private func withBytes<Result>(_ body: (UnsafeBufferPointer<UInt8>) -> Result) -> Result {
        key.withBytes { body(UnsafeBufferPointer(rebasing: $0.prefix(length))) }
    }

    static func == (left: KeyPrefix, right: KeyPrefix) -> Bool {
        left.withBytes { left in right.withBytes { left.elementsEqual($0) } }
    }

    func hash(into hasher: inout Hasher) {
        withBytes { hasher.combine(bytes: UnsafeRawBufferPointer($0)) }
    }
}
