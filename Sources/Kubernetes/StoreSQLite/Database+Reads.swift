import Foundation
import GRDB
import ResourceStore

extension Database {
    func currentRevision() throws -> StoreRevision {
        let row = try cachedStatement(sql: "SELECT max(revision) FROM change")
        return try Int64.fetchOne(row).map { StoreRevision($0) } ?? .initial
    }

    func compactedRevision() throws -> StoreRevision {
        let row = try cachedStatement(sql: "SELECT promised FROM compaction")
        return try Int64.fetchOne(row).map { StoreRevision($0) } ?? .initial
    }

    /// - Throws: `expired` or `timeout` for a revision that the store no longer has, or has not reached.
    func check(_ revision: StoreRevision) throws {
        try revision.check(compacted: compactedRevision(), current: currentRevision())
    }

    func entry(_ key: StoreKey) throws -> StoreEntry? {
        let sql = "SELECT c.revision, c.value FROM object o JOIN change c ON c.revision = o.revision WHERE o.key = ?"
        guard let row = try Row.fetchOne(cachedStatement(sql: sql), arguments: [Data(key.utf8)]) else { return nil }
        return StoreEntry(key, try row.bytes(1), StoreRevision(row[0]))
    }

    func revision(of key: StoreKey) throws -> StoreRevision? {
        let statement = try cachedStatement(sql: "SELECT revision FROM object WHERE key = ?")
        return try Int64.fetchOne(statement, arguments: [Data(key.utf8)]).map { StoreRevision($0) }
    }

    /// Returns the number of objects in a range, without those that were stored after a revision.
    func count(_ range: KeyRange, at revision: StoreRevision?) throws -> Int {
        let sql = "SELECT count(*) FROM object WHERE key >= ? AND key < ? AND revision <= ?"
        let arguments: StatementArguments = [range.lower, range.upper, revision?.rawValue ?? .max]
        return try Int.fetchOne(cachedStatement(sql: sql), arguments: arguments) ?? 0
    }
}

extension Database {
    /// Returns a page of the store as it was at a revision: the objects that have not changed since, and the former
    /// state of those that have.
    func page(_ range: KeyRange, at revision: StoreRevision?, limit: Int?) throws -> StorePage {
        let current = try currentRevision()
        let moment = revision ?? current
        try moment.check(compacted: compactedRevision(), current: current)
        let former = moment == current ? [] : try formerRevisions(range, at: moment)
        var budget = PageBudget(limit: limit)
        var entries = try unchangedEntries(range, at: moment, limit: limit, &budget)
        if !former.isEmpty {
            // Each part ends where it would fill a page alone, which is not before the end of the merged page.
            let restored = try self.entries(storedAt: former, PageBudget(limit: limit))
            budget = PageBudget(limit: limit)
            entries = (entries + restored).sorted { $0.key < $1.key }.prefix { budget.admit($0) }
        }
        guard budget.isSpent else { return StorePage(entries: entries, revision: moment, remaining: 0) }
        let total = try count(range, at: moment) + former.count
        return StorePage(entries: entries, revision: moment, remaining: total - entries.count)
    }

    private func unchangedEntries(
        _ range: KeyRange, at moment: StoreRevision, limit: Int?, _ budget: inout PageBudget
    ) throws -> [StoreEntry] {
        let sql = """
            SELECT o.key, o.revision, c.value FROM object o JOIN change c ON c.revision = o.revision
            WHERE o.key >= ? AND o.key < ? AND o.revision <= ? ORDER BY o.key LIMIT ?
            """
        let arguments: StatementArguments = [range.lower, range.upper, moment.rawValue, limit ?? -1]
        let rows = try Row.fetchCursor(cachedStatement(sql: sql), arguments: arguments)
        var entries: [StoreEntry] = []
        while let entry = try rows.next()?.entry(), budget.admit(entry) { entries.append(entry) }
        return entries
    }

    /// Returns the revisions that stored the objects which existed at a revision and have changed since, in the order
    /// of their keys.
    private func formerRevisions(_ range: KeyRange, at moment: StoreRevision) throws -> [Int64] {
        // In an aggregate, SQLite takes a bare column from the row with the minimum: the first change since.
        let sql = """
            SELECT p.revision FROM (
                SELECT min(revision), previous FROM change
                WHERE revision > ? AND key >= ? AND key < ? GROUP BY key
            ) first JOIN change p ON p.revision = first.previous ORDER BY p.key
            """
        return try Int64.fetchAll(
            cachedStatement(sql: sql), arguments: [moment.rawValue, range.lower, range.upper])
    }

    private func entries(storedAt revisions: [Int64], _ budget: PageBudget) throws -> [StoreEntry] {
        let statement = try cachedStatement(sql: "SELECT key, revision, value FROM change WHERE revision = ?")
        var budget = budget
        var entries: [StoreEntry] = []
        for revision in revisions {
            guard let entry = try Row.fetchOne(statement, arguments: [revision])?.entry(), budget.admit(entry) else {
                break
            }
            entries.append(entry)
        }
        return entries
    }
}

extension Database {
    /// How many changes, including those of other keys, are searched for one batch of history.
    private static var historyScanLimit: Int64 { 10_000 }

    func history(_ range: KeyRange, after position: StoreRevision) throws -> StoreHistory {
        try check(position)
        let end = min(try currentRevision(), StoreRevision(position.rawValue + Self.historyScanLimit))
        let sql = """
            SELECT c.key, c.revision, c.value, c.deleted, p.revision, p.value
            FROM change c LEFT JOIN change p ON p.revision = c.previous
            WHERE c.revision > ? AND c.revision <= ? AND c.key >= ? AND c.key < ? ORDER BY c.revision
            """
        let rows = try Row.fetchCursor(
            cachedStatement(sql: sql), arguments: [position.rawValue, end.rawValue, range.lower, range.upper])
        var budget = HistoryBudget()
        var events: [StoreEvent] = []
        while !budget.isSpent, let event = try rows.next()?.event() {
            budget.add(event)
            events.append(event)
        }
        let last = budget.isSpent ? events.last : nil
        return StoreHistory(events: events, through: last?.revision ?? end)
    }
}

extension Row {
    fileprivate func key(_ index: Int) throws -> StoreKey {
        guard let key = StoreKey(utf8: try bytes(index)) else {
            throw DatabaseError(resultCode: .SQLITE_CORRUPT, message: "a key is not UTF-8")
        }
        return key
    }

    /// The entry in the columns key, revision and value.
    fileprivate func entry() throws -> StoreEntry {
        StoreEntry(try key(0), try bytes(2), StoreRevision(self[1]))
    }

    /// Returns a column's bytes, copied once. NULL is read as no bytes.
    fileprivate func bytes(_ index: Int) throws -> [UInt8] {
        try withUnsafeData(atIndex: index) { data in data.map { [UInt8]($0) } ?? [] }
    }

    /// The change and the entry that it replaced, in the columns of a history.
    fileprivate func event() throws -> StoreEvent {
        let key = try key(0)
        let revision = StoreRevision(self[1])
        let previousRevision: Int64? = self[4]
        let previous = try previousRevision.map { StoreEntry(key, try bytes(5), StoreRevision($0)) }
        let isDeletion: Bool = self[3]
        if !isDeletion { return .put(StoreEntry(key, try bytes(2), revision), previous: previous) }
        guard let previous else {
            throw DatabaseError(resultCode: .SQLITE_CORRUPT, message: "revision \(revision) removed nothing")
        }
        return .delete(revision: revision, last: previous)
    }
}
