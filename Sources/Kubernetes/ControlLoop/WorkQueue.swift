public import CorbelAPI

/// A queue of keys to reconcile.
///
/// A key is in the queue at most once, however often it is added, and only one worker at a time processes it. A
/// key that is added while it is being processed is queued again when that has finished. (The contract of
/// client-go's `workqueue`.)
///
///     state        add              add(at:)          next             done
///     absent       waiting          delayed           -                -
///     delayed      waiting          the earlier time  waiting if due   -
///     waiting      waiting          waiting, delayed  processing       -
///     processing   processing*      delayed           -                absent; * waiting
public struct WorkQueue: Sendable {
    /// A preference lasts this long, for this many keys at most, and only matters in a queue of this length.
    private static let preference = (period: Duration.seconds(60), keys: 32, backlog: 100)

    private var limit: Int
    private var preferred: [(key: ObjectKey, until: Timestamp)] = []
    private var waiting = FIFOQueue()
    private var delayed = DelayQueue()
    /// The keys being processed; the value is whether the key was added again meanwhile.
    private var processing: [ObjectKey: Bool] = [:]
    /// Whether a key was dropped because the queue was full. The owner adds every key again once there is room.
    public private(set) var hasOverflowed = false

    /// Creates a queue for at most `limit` keys.
    public init(limit: Int = 100_000) {
        precondition(limit > 0, "the limit of a queue must be greater than zero")
        self.limit = limit
    }

    public var count: Int { waiting.count }
    public var hasRoom: Bool { waiting.count + delayed.count <= limit / 2 }

    /// When the first delayed key is due.
    public var nextDue: Timestamp? { delayed.first }

    public mutating func add(_ key: ObjectKey) {
        if processing[key] != nil {
            processing[key] = true
            return
        }
        guard !waiting.contains(key) else { return }
        guard makeRoom() else { return }
        waiting.append(key)
    }

    /// Adds the key at a later time. If the key is already delayed, the earlier time applies.
    public mutating func add(_ key: ObjectKey, at moment: Timestamp) {
        guard delayed.contains(key) || makeRoom() else { return }
        delayed.add(key, at: moment)
    }

    /// Lets a key overtake a backlog for a while. One change of an object takes several reconciles, and each of them
    /// would otherwise wait for a change that affects thousands.
    public mutating func prefer(_ key: ObjectKey, now: Timestamp) {
        preferred.removeAll { $0.key == key || $0.until <= now }
        if preferred.count < Self.preference.keys { preferred.append((key, now + Self.preference.period)) }
    }

    /// Returns the next key to process. The caller calls `done` when it has finished.
    public mutating func next(now: Timestamp) -> ObjectKey? {
        if let due = nextDue, due <= now {
            for key in delayed.removeDue(now: now) { add(key) }
        }
        let hasBacklog = waiting.count > Self.preference.backlog
        let urgent = hasBacklog ? preferred.first { now < $0.until && waiting.contains($0.key) }?.key : nil
        guard let key = urgent.flatMap({ waiting.remove($0) }) ?? waiting.removeFirst() else { return nil }
        processing[key] = false
        return key
    }

    public mutating func done(_ key: ObjectKey) {
        guard let isDirty = processing.removeValue(forKey: key) else {
            preconditionFailure("done() was called for \(key), which is not in progress")
        }
        if isDirty { add(key) }
    }

    /// Raises the limit so that each of so many objects can both wait and be delayed. A queue that cannot hold them all
    /// would overflow again whenever it is refilled.
    public mutating func reserveRoom(for objects: Int) { limit = max(limit, 4 * objects) }

    /// Clears `hasOverflowed`; the caller is about to add every key again.
    public mutating func clearOverflow() { hasOverflowed = false }

    private mutating func makeRoom() -> Bool {
        if waiting.count + delayed.count < limit { return true }
        hasOverflowed = true
        return false
    }
}

/// A queue of distinct keys.
private struct FIFOQueue: Sendable {
    private var keys: [ObjectKey] = []
    private var head = 0
    private var members: Set<ObjectKey> = []

    var count: Int { members.count }

    func contains(_ key: ObjectKey) -> Bool { members.contains(key) }

    mutating func append(_ key: ObjectKey) {
        members.insert(key)
        keys.append(key)
    }

    /// The key's place is skipped later, or serves it once more if it has been appended again by then.
    mutating func remove(_ key: ObjectKey) -> ObjectKey? { members.remove(key) }

    mutating func removeFirst() -> ObjectKey? {
        while head < keys.count {
            let key = keys[head]
            head += 1
            // Dropping the used part only when it exceeds half of the array makes removal amortised constant time.
            if head * 2 > keys.count {
                keys.removeFirst(head)
                head = 0
            }
            if let member = members.remove(key) { return member }
        }
        return nil
    }
}

/// Distinct keys by due time. Outdated events are skipped when they surface.
private struct DelayQueue: Sendable {
    private var events = EventQueue<ObjectKey>()
    private var moments: [ObjectKey: Timestamp] = [:]

    var count: Int { moments.count }
    var first: Timestamp? { events.next }

    func contains(_ key: ObjectKey) -> Bool { moments[key] != nil }

    mutating func add(_ key: ObjectKey, at moment: Timestamp) {
        if let current = moments[key], current <= moment { return }
        moments[key] = moment
        events.schedule(key, at: moment)
    }

    /// Returns the due keys by time. Orders equal times by key, so that the order never depends on that of the calls.
    mutating func removeDue(now: Timestamp) -> [ObjectKey] {
        var due: [(moment: Timestamp, key: ObjectKey)] = []
        while let next = events.next, next <= now, let (moment, key) = events.popFirst() {
            guard moments[key] == moment else { continue }
            moments[key] = nil
            due.append((moment, key))
        }
        return due.sorted { $0 < $1 }.map(\.key)
    }
}
