import ResourceStore

/// Checks whether a store that runs one operation at a time could have produced a history: whether it is
/// linearizable, for each key and across the order of all writes.
///
/// That requires a point in time for each operation between its call and its response. Finding such points is hard in
/// general. Here the revisions order the writes, and each write names the revision that it replaced. So the states of
/// a key follow from each other, and every read belongs to one of them. What remains to check is real time: an
/// operation that completed before another started must not be ordered after it.
///
/// Watches are checked against the same writes: each event once, in order, with the correct previous entry.
public struct HistoryChecker: Sendable {
    private let history: History

    /// - Parameter history: All operations on its keys, none of which existed before.
    public init(_ history: History) { self.history = history }

    /// - Throws: ``ConformanceFailure`` with the first contradiction.
    public func check() throws {
        let changes = try HistoryChanges(history)
        try TimelineEntry.check(
            changes.ordered.map { TimelineEntry(operation: $0.operation, position: Int($0.revision.rawValue)) })
        let operations = Dictionary(grouping: history.operations, by: \.key)
        var events: [StoreEvent] = []
        for key in operations.keys.sorted() {
            let states = try KeyStates(key, changes)
            try states.check(operations[key] ?? [])
            events += states.events
        }
        events.sort { $0.revision < $1.revision }
        for watch in history.watches { try watch.check(events) }
    }
}

/// An operation and its place in an order.
private struct TimelineEntry {
    var operation: History.Operation
    var position: Int

    /// - Throws: ``ConformanceFailure`` if an operation is ordered after one that started later than it completed.
    static func check(_ timeline: [TimelineEntry]) throws {
        var newest: History.Operation?
        // Operations at the same position may have happened in any order, so sort them by the time of their calls.
        let ordered = timeline.sorted { ($0.position, $0.operation.started) < ($1.position, $1.operation.started) }
        for operation in ordered.map(\.operation) {
            if let newest, operation.ended < newest.started {
                throw ConformanceFailure(
                    subject: "\(newest)", expected: "to come after \(operation), which had already completed",
                    seen: "the opposite")
            }
            if newest.map({ $0.started < operation.started }) ?? true { newest = operation }
        }
    }
}

/// The successive states of a key, from its initial absence.
private struct KeyStates {
    struct State {
        var entry: StoreEntry?
        /// The write that led to the state; `nil` for the first state.
        var cause: History.Operation?
        /// The revision of that write; `nil` for the first state, and for a deletion that was not observed.
        var revision: StoreRevision?
    }

    private var states = [State()]

    /// - Throws: ``ConformanceFailure`` if a write replaced something other than what it expected.
    init(_ key: StoreKey, _ changes: HistoryChanges) throws {
        for change in changes.ordered where change.operation.key == key {
            if change.operation.replaced == nil { appendDeletion(changes) }
            try expect("what \(change.operation) replaced", last?.revision, is: change.operation.replaced)
            states.append(State(entry: change.entry, cause: change.operation, revision: change.revision))
        }
        appendDeletion(changes)
    }

    private var last: StoreEntry? { states.last?.entry }

    /// Appends the deletion of the last object if one was sent whose outcome is unknown. Its place is certain: right
    /// after the object that it names.
    private mutating func appendDeletion(_ changes: HistoryChanges) {
        guard let last, let deletion = changes.possibleDeletion(of: last) else { return }
        states.append(State(cause: deletion))
    }

    /// The events that watches of the key must deliver.
    var events: [StoreEvent] {
        zip(states, states.dropFirst()).compactMap { before, state in
            if let entry = state.entry { return .put(entry, previous: before.entry) }
            guard let revision = state.revision, let last = before.entry else { return nil }
            return .delete(revision: revision, last: last)
        }
    }

    func check(_ operations: [History.Operation]) throws {
        var timeline: [TimelineEntry] = []
        var absences: [History.Operation] = []
        for (index, state) in states.enumerated() {
            if let cause = state.cause { timeline.append(TimelineEntry(operation: cause, position: 2 * index)) }
        }
        for operation in operations {
            if operation.isSpuriousMismatch {
                throw ConformanceFailure(subject: "\(operation)", expected: "a commit", seen: "a refusal")
            }
            guard let observedState = operation.observedState else { continue }
            guard let entry = observedState.entry else {
                absences.append(operation)
                continue
            }
            let index = states.firstIndex { $0.entry == entry }
            guard let index else { preconditionFailure("no write stored \(entry.revision), which was seen") }
            timeline.append(TimelineEntry(operation: operation, position: 2 * index + 1))
        }
        try TimelineEntry.check(timeline + place(absences, among: timeline))
    }

    /// Assigns a state to each read that found no object. Absence has no revision, so such a read may belong to one
    /// of several states. It gets the earliest one that the operations completed before its call allow: if that is too
    /// late for other operations, so are all later ones.
    private func place(_ absences: [History.Operation], among timeline: [TimelineEntry]) throws -> [TimelineEntry] {
        var completed = timeline.sorted { $0.operation.ended < $1.operation.ended }[...]
        var earliest = 0
        return try absences.sorted { $0.started < $1.started }.map { operation in
            while let first = completed.first, first.operation.ended < operation.started {
                earliest = max(earliest, first.position)
                completed.removeFirst()
            }
            let index = states.indices.first { states[$0].entry == nil && 2 * $0 + 1 >= earliest }
            guard let index else {
                throw ConformanceFailure(subject: "\(operation)", expected: "an object", seen: "none")
            }
            return TimelineEntry(operation: operation, position: 2 * index + 1)
        }
    }
}

extension History.Watch {
    /// - Parameter changes: The changes to all keys, in order.
    fileprivate func check(_ changes: [StoreEvent]) throws {
        let expected = changes.filter { change in
            change.revision > after && change.revision <= through && change.key?.hasPrefix(prefix) ?? false
        }
        // Compare the ends too, so that neither sequence is longer than the other.
        for (seen, expected) in zip(events.map(Optional.some) + [nil], expected.map(Optional.some) + [nil]) {
            try expect("an event of a watch of \(prefix)", seen?.revision, is: expected?.revision)
            try expect("an event of a watch of \(prefix)", seen, is: expected)
        }
        try checkContinuity()
    }

    /// Checks that consecutive events of a key fit together. If the response to a deletion was lost, only the key's
    /// next event shows that the watch missed the deletion.
    private func checkContinuity() throws {
        var known: [StoreKey: StoreEntry?] = [:]
        for event in events {
            switch event {
            case .put(let entry, let previous):
                if let last = known[entry.key] { try expect("what \(entry.revision) replaced", previous, is: last) }
                known[entry.key] = entry
            case .delete(_, let last): known.updateValue(nil, forKey: last.key)
            case .progress: break
            }
        }
    }
}
