public import CorbelAPI

/// The controllers of the hub or of one site, as a state machine over a shared cache: events in, work out.
///
/// The machine owns the cache, a queue per reconciler, and the state of writes in flight. Its shell lists, watches,
/// writes and keeps time, but makes no decisions.
///
///     event                     effect
///     listed, watched, read     the cache changes; affected keys are queued
///     watched(expired)          the kind is listed again; decisions continue on the cached state
///     loaded                    the blob is in the snapshot, or is loaded again after a backoff
///     tick                      delayed keys that are due are queued; kinds that lag are listed again
///     performed                 the key waits until the cache has its writes; failures are retried after a backoff
///
/// After each batch of events, the machine updates the ``SnapshotIndex``. It then takes keys from the queues if every
/// fixed kind is synced and there is room for more work in flight.
public struct ControllerStateMachine: Sendable {
    /// The maximum number of keys to reconcile per call of `handle`. The remaining keys follow with the next tick,
    /// which is due immediately.
    static let maxDecisionsPerEvent = 256
    static let backoff = Backoff()
    /// How long the cache may lag behind one of the machine's writes before the kind is listed again.
    static let cacheLagLimit = Duration.seconds(30)

    /// An object's key as one reconciler processes it.
    public struct WorkKey: Sendable, Hashable, Comparable {
        public var reconciler: String
        public var key: ObjectKey

        public init(_ reconciler: String, _ key: ObjectKey) {
            self.reconciler = reconciler
            self.key = key
        }

        /// Hashes only the object's key, since an object has few reconcilers.
        public func hash(into hasher: inout Hasher) { hasher.combine(key) }

        public static func < (left: WorkKey, right: WorkKey) -> Bool {
            (left.reconciler, left.key) < (right.reconciler, right.key)
        }
    }

    /// Writes to perform, in order. The first failure ends the work, since the writes after it assume its success.
    /// There are two exceptions: a refused manifest or eviction does not keep the next ones from being tried, and an
    /// eviction that a budget refuses stops nothing.
    public struct Work: Sendable, Hashable {
        public var key: WorkKey
        public var mutations: [Mutation]
        /// The kinds that the machine lists again afterwards.
        var relists: Set<GroupKind> = []

        /// Returns the next write after these results of the previous ones, or `nil` if the work has finished.
        public func next(after results: [WriteResult]) -> Mutation? {
            guard results.count < mutations.count, results.last != .noResponse else { return nil }
            let next = mutations[results.count]
            let isBlocked = zip(mutations, results).contains { mutation, result in
                guard case .failed(let error) = result, !mutation.toleratesError(error) else { return false }
                return !(mutation.isIndependent && next.isIndependent)
            }
            return isBlocked ? nil : next
        }
    }

    /// The result of a write.
    public enum WriteResult: Sendable, Hashable {
        /// The write succeeded. Contains the object as stored, if the server returned it.
        case done(Unstructured?)
        /// The server refused the write, and nothing was written.
        case failed(StatusError)
        /// There was no response, so the write may have succeeded. The object is read again.
        case noResponse
    }

    /// The result of an attempt to load a blob.
    public enum LoadResult: Sendable {
        case loaded(JSONValue)
        case failed(String)
    }

    public enum Event: Sendable {
        case listed(GroupKind, [Unstructured], resourceVersion: String)
        case watched(GroupKind, WatchEvent)
        /// The results of the work's writes, in order, up to the write that ended the work.
        case performed(WorkKey, [WriteResult])
        /// The response to `read`; `nil` if the object does not exist. The shell retries a read that fails.
        case read(ObjectKey, Unstructured?)
        case loaded(BlobReference, LoadResult)
        /// The responses to all queries that are polled now. They wake no reconciler.
        case polled([ObjectQuery: ObjectQuery.Response])
        /// Something outside the API server has changed for this primary object.
        case woken(ObjectKey)
        case tick
    }

    public enum Action: Sendable, Hashable {
        /// List the kind, report `listed`, and watch it from the list's resourceVersion, replacing the previous watch.
        case list(GroupKind)
        /// End the list or watch of the kind.
        case unwatch(GroupKind)
        case read(ObjectKey)
        /// Load and parse a blob after a delay, and report `loaded`.
        case load(BlobReference, after: Duration)
        case perform(Work)
        /// The waits of the key have changed; empty if it no longer waits for anything.
        case waits(WorkKey, [Wait])
    }

    /// The maximum number of keys with writes in flight.
    let maxInFlight: Int
    let reconcilers: [any Reconciler]
    /// For each kind, the reconcilers that have it as their primary kind. `watches` has the reconcilers that watch it
    /// as a secondary kind.
    let primaries: [GroupKind: [(reconciler: Int, own: ChangePredicate, others: ChangePredicate)]]
    let batchPeriods: [Duration]
    let watches: [GroupKind: [(reconciler: Int, watch: WatchedKind)]]
    let indexReaders: [(reconciler: Int, watch: WatchedIndex)]
    var isIndexStale = false
    /// The kinds that are always watched, with all of their objects.
    public let fixedKinds: Set<GroupKind>
    /// Every kind that is watched now, sorted: the fixed kinds, and those of the index.
    public internal(set) var kinds: [GroupKind]
    public internal(set) var cache = InformerCache()
    /// Whether every fixed kind has been listed at least once.
    private(set) var hasSynced = false
    /// The kinds whose list was requested and has not arrived.
    var listing: Set<GroupKind>
    var queues: [WorkQueue]
    var inFlight: [WorkKey: Work] = [:]
    /// The keys that are not reconciled until the cache has seen their own writes.
    var awaitingCache: [WorkKey: CacheWait] = [:]
    var failures: [WorkKey: Int] = [:]
    /// The cached objects with a value that this release does not know, and the keys that are not reconciled for that.
    var unknownValues: [ObjectKey: FieldError] = [:]
    var heldKeys: Set<WorkKey> = []
    var hasMoreToDecide = false
    /// How far the wall clock was ahead of the monotonic one at the last events.
    private var clockOffset: Duration?
    /// How much the wall clock may deviate between two calls of `handle` before it counts as stepped.
    private static let clockTolerance = Duration.seconds(30)

    /// The state of a key whose writes the cache has not seen yet, like the expectations of Kubernetes' controllers.
    struct CacheWait: Sendable, Hashable {
        var expectations: Set<InformerCache.Expectation>
        var since: Timestamp
        /// Whether to reconcile the key again when the wait ends.
        var wasWoken: Bool
        /// The kinds whose next list was requested before the wait started, and may lack the key's writes.
        var outdatedLists: Set<GroupKind>
    }

    public init(reconcilers: [any Reconciler], maxInFlight: Int = 16, queueLimit: Int = 100_000) {
        precondition(maxInFlight > 0, "the number of keys in flight must be greater than zero")
        precondition(Set(reconcilers.map(\.name)).count == reconcilers.count, "two reconcilers have the same name")
        self.reconcilers = reconcilers
        self.maxInFlight = maxInFlight
        batchPeriods = reconcilers.map(\.batchPeriod)
        primaries = Dictionary(grouping: reconcilers.indices) { reconcilers[$0].primary }.mapValues { indices in
            indices.map { ($0, reconcilers[$0].predicate, reconcilers[$0].predicateForOthers) }
        }
        watches = Dictionary(
            grouping: reconcilers.indices.flatMap { index in reconcilers[index].watches.map { (index, $0) } },
            by: \.1.kind)
        indexReaders = reconcilers.indices.compactMap { index in reconcilers[index].watchedIndex.map { (index, $0) } }
        let index = indexReaders.first?.watch.empty
        fixedKinds = Set(primaries.keys).union(watches.keys).union(index?.sources ?? [])
        kinds = fixedKinds.sorted()
        listing = fixedKinds
        queues = reconcilers.map { _ in WorkQueue(limit: queueLimit) }
        cache.snapshot.index = index
    }

    /// Returns the initial actions.
    public func start() -> [Action] { kinds.map { .list($0) } }

    /// Returns when the next `tick` is due, on the same clock as `handle`, or `nil` if only events can bring work.
    public func nextWake(now: Timestamp) -> Timestamp? {
        let lagging = awaitingCache.values.map(\.since).min().map { $0 + Self.cacheLagLimit }
        // Before every kind is listed, and while there is no room for more work in flight, only events bring work.
        guard hasSynced, inFlight.count < maxInFlight else { return lagging }
        if hasMoreToDecide { return now }
        return queues.reduce(lagging) { first, queue in
            guard let due = queue.nextDue else { return first }
            return min(first ?? due, due)
        }
    }

    /// Handles the events since the last call and returns the resulting actions. An object that changes several times
    /// in between is reconciled once.
    ///
    /// - Parameters:
    ///   - now: Local monotonic time, which delays are based on, so that a jump of the wall clock neither prolongs
    ///     nor shortens them.
    ///   - wallClock: The time for the reconcilers, since objects contain wall-clock times.
    ///   - random: A number in 0..<1 that spreads retries.
    public mutating func handle(
        _ events: some Sequence<Event>, now: Timestamp, wallClock: Timestamp, random: Double
    ) -> [Action] {
        detectClockStep(now: now, wallClock: wallClock)
        var actions: [Action] = []
        for event in events { actions += apply(event, now: now, random: random) }
        actions += updateIndex(now: now)
        endFulfilledCacheWaits(now: now)
        refillOverflowedQueues()
        return actions + decide(now: now, wallClock: wallClock)
    }

    private mutating func detectClockStep(now: Timestamp, wallClock: Timestamp) {
        let (before, offset) = (clockOffset, wallClock - now)
        clockOffset = offset
        // Even a small backward step can put the clock before `watchedSince`, which must never be in the future.
        if let before, let since = cache.snapshot.watchedSince, since <= wallClock,
            offset > before - Self.clockTolerance, offset < before + Self.clockTolerance
        {
            return
        }
        cache.snapshot.watchedSince = wallClock
        guard before != nil, hasSynced else { return }
        // Reconcilers have derived their delays, and whether something has expired, from the old time.
        for index in reconcilers.indices {
            for object in cache.snapshot.list(reconcilers[index].primary) { wake(object.key, of: index, now: now) }
        }
    }

    private mutating func apply(_ event: Event, now: Timestamp, random: Double) -> [Action] {
        switch event {
        case .listed(let kind, _, _) where !isWatched(kind), .watched(let kind, _) where !isWatched(kind): break
        case .listed(let kind, let objects, let version):
            if cache.snapshot.unlistedKinds.remove(kind) != nil { isIndexStale = true }
            enqueue(cache.replace(kind, with: objects, resourceVersion: version), now: now)
            hasSynced = hasSynced || fixedKinds.allSatisfy(cache.hasSynced)
            listing.remove(kind)
            dropReadExpectations(of: kind)
        case .watched(let kind, .expired): return requestLists(of: [kind])
        case .watched(let kind, let event): enqueue(cache.apply(event, of: kind).map { [$0] } ?? [], now: now)
        case .performed(let key, let results): return finish(key, results, now: now, random: random)
        case .read(let key, let object): handleRead(key, object, now: now)
        case .loaded(let blob, let result): return finishLoad(of: blob, result, random: random)
        case .polled(let responses): cache.snapshot.polls = responses
        case .woken(let key): for primary in primaries[key.kind] ?? [] { wake(key, of: primary.reconciler, now: now) }
        case .tick: return relistLaggingKinds(now: now)
        }
        return []
    }
}
