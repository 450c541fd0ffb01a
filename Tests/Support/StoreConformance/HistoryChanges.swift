import ResourceStore

/// The writes of a history that took effect, each with its revision.
///
/// Acknowledged writes carry their revisions. Those of the others are inferred from what clients and watches saw: a
/// value identifies the put that stored it, and an object is deleted only once.
struct HistoryChanges {
    /// A write and its revision, which is its place in the order of all writes.
    struct Change {
        var operation: History.Operation
        var revision: StoreRevision

        /// The entry that the write stored; `nil` for a deletion.
        var entry: StoreEntry? {
            guard case .put(let value, _, _) = operation.action else { return nil }
            return StoreEntry(operation.key, value, revision)
        }
    }

    private var changes: [StoreRevision: Change] = [:]
    /// The writes without an outcome whose effect has not been observed, sorted by the time of their calls.
    private var lost: [History.Operation]

    /// - Throws: ``ConformanceFailure`` if two writes share a revision, or if a client or watch saw something that
    ///   was never written.
    init(_ history: History) throws {
        lost = history.operations.filter(\.isLost).sorted { $0.started < $1.started }
        for operation in history.operations { try recordCommit(operation) }
        for operation in history.operations {
            if let entry = operation.observedState?.entry { try record(entry, seenBy: "\(operation)") }
        }
        for watch in history.watches {
            for event in watch.events { try record(event) }
        }
    }

    /// All changes, sorted by revision.
    var ordered: [Change] { changes.values.sorted { $0.revision < $1.revision } }

    /// Returns a deletion of exactly this object that may have happened without being observed.
    func possibleDeletion(of entry: StoreEntry) -> History.Operation? { lost.first { $0.deletes(entry) } }

    private mutating func recordCommit(_ operation: History.Operation) throws {
        switch operation.action {
        case .put(_, _, .committed(let revision)?), .delete(_, .committed(let revision)?):
            if let other = changes[revision] {
                throw ConformanceFailure(
                    subject: "\(operation)", expected: "a revision of its own", seen: "that of \(other.operation)")
            }
            changes[revision] = Change(operation: operation, revision: revision)
        case .get, .put, .delete: break
        }
    }

    private mutating func record(_ entry: StoreEntry, seenBy witness: String) throws {
        if changes[entry.revision] == nil, let index = lost.firstIndex(where: { $0.stores(entry) }) {
            changes[entry.revision] = Change(operation: lost.remove(at: index), revision: entry.revision)
        }
        guard changes[entry.revision]?.entry != entry else { return }
        throw ConformanceFailure(
            subject: witness, expected: "what a client stored as \(entry.revision)",
            seen: "\(entry.key) with \(String(decoding: entry.value, as: UTF8.self))")
    }

    private mutating func record(_ event: StoreEvent) throws {
        let witness = "a watch's event of \(event.revision)"
        switch event {
        case .put(let entry, let previous):
            try record(entry, seenBy: witness)
            if let previous { try record(previous, seenBy: witness) }
        case .delete(let revision, let last):
            try record(last, seenBy: witness)
            if changes[revision] == nil, let index = lost.firstIndex(where: { $0.deletes(last) }) {
                changes[revision] = Change(operation: lost.remove(at: index), revision: revision)
            }
            if let change = changes[revision], change.operation.deletes(last) { return }
            throw ConformanceFailure(
                subject: witness, expected: "a change that a client made",
                seen: "a deletion of \(last.key), last stored as \(last.revision)")
        case .progress: break
        }
    }
}

extension History.Operation {
    fileprivate func stores(_ entry: StoreEntry) -> Bool {
        guard case .put(let value, _, _) = action else { return false }
        return key == entry.key && value == entry.value
    }

    fileprivate func deletes(_ entry: StoreEntry) -> Bool {
        guard case .delete(let revision, _) = action else { return false }
        return key == entry.key && revision == entry.revision
    }
}
