import DequeModule

/// The newest changes of a store in the order of their revisions, complete after ``floor``.
public struct RevisionLog: Sendable {
    private var events = Deque<StoreEvent>()
    /// The revision after which the log is complete. It has no older changes.
    public private(set) var floor: StoreRevision
    /// The size of all changes in the log, in bytes of keys and values.
    public private(set) var bytes = 0

    public init(floor: StoreRevision = .initial) { self.floor = floor }

    public var count: Int { events.count }

    /// Adds the newest change. Two changes can share a revision only in a store that other programs write to as well,
    /// as an administrator can with etcd's own tools.
    public mutating func append(_ event: StoreEvent) {
        precondition(
            event.revision >= events.last?.revision ?? floor,
            "revision \(event.revision) is written after \(events.last?.revision ?? floor)")
        bytes += event.size
        events.append(event)
    }

    /// Discards every change up to and including a revision.
    public mutating func trim(through revision: StoreRevision) {
        while let first = events.first, first.revision <= revision { removeFirst() }
        floor = max(floor, revision)
    }

    /// Discards the oldest changes until at most `count` are left, of at most `limit` bytes. A single change
    /// may be larger.
    public mutating func trim(toCount count: Int, bytes limit: Int) {
        while events.count > count || (bytes > limit && events.count > 1) { removeFirst() }
    }

    /// Returns the changes after a revision to keys with a prefix, oldest first, at most `limit` of them.
    ///
    /// - Precondition: The log is complete from there: `revision >= floor`.
    public func events(_ prefix: StoreKey, after revision: StoreRevision, limit: Int = .max) -> [StoreEvent] {
        precondition(revision >= floor, "the log starts after \(floor), but \(revision) is older")
        var found: [StoreEvent] = []
        var position = events.partitioningIndex { $0.revision > revision }
        while position < events.count, found.count < limit {
            let event = events[position]
            if event.key?.hasPrefix(prefix) ?? false { found.append(event) }
            position += 1
        }
        return found
    }

    /// Returns the entries at a revision of all keys that have changed since; `nil` for a key that did not exist.
    public func states(_ prefix: StoreKey, at revision: StoreRevision) -> [StoreKey: StoreEntry?] {
        var states: [StoreKey: StoreEntry?] = [:]
        for event in events(prefix, after: revision) {
            guard let key = event.key, states[key] == nil else { continue }
            states.updateValue(event.before, forKey: key)
        }
        return states
    }

    private mutating func removeFirst() {
        guard let event = events.popFirst() else { return }
        bytes -= event.size
        floor = event.revision
    }
}

extension StoreEvent {
    /// The entry of the key before the change.
    var before: StoreEntry? {
        switch self {
        case .put(_, let previous): previous
        case .delete(_, let last): last
        case .progress: nil
        }
    }

    /// The approximate size of the event in memory, in bytes.
    var size: Int {
        switch self {
        case .put(let entry, let previous): entry.size + (previous?.size ?? 0)
        case .delete(_, let last): last.size
        case .progress: 0
        }
    }
}

extension StoreEntry {
    fileprivate var size: Int { key.utf8.count + value.count }
}
