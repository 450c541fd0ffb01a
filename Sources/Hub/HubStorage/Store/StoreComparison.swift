import ResourceStore

/// Makes a target store equal to a source store, by a merge join over their sorted keys.
struct StoreComparison: Sendable {
    enum Difference: Sendable, Hashable {
        case missing(StoreEntry)
        /// The target has a different value, stored at `targetRevision`.
        case changed(StoreEntry, targetRevision: StoreRevision)
        case extra(StoreEntry)
    }

    private static let pageSize = 500
    /// How many differences are resolved at a time.
    private static let batchSize = 64

    let source: any ResourceStore
    let target: any ResourceStore
    /// The revision at which the source is read; `nil` for the newest of each page.
    var sourceRevision: StoreRevision?

    /// The result of one pass.
    struct Result: Sendable, Hashable {
        var objects = 0
        var differences = 0
    }

    /// Compares every key and value, and changes the target where it differs. Without a `sourceRevision`, the stores
    /// are known to be equal only if a pass finds no difference while nothing else writes.
    func synchronize(_ progress: (Int) -> Void) async throws -> Result {
        var result = Result()
        var (sourceCursor, targetCursor) = (Cursor(source, at: sourceRevision), Cursor(target, at: nil))
        var pending: [Difference] = []
        while true {
            let (sourceEntry, targetEntry) = (try await sourceCursor.peek(), try await targetCursor.peek())
            if sourceEntry == nil, targetEntry == nil { break }
            let difference = Self.difference(sourceEntry, targetEntry)
            if let sourceEntry, targetEntry.map({ sourceEntry.key <= $0.key }) ?? true {
                sourceCursor.advance()
                result.objects += 1
                if result.objects % 1000 == 0 { progress(result.objects) }
            }
            if let targetEntry, sourceEntry.map({ targetEntry.key <= $0.key }) ?? true { targetCursor.advance() }
            guard let difference else { continue }
            result.differences += 1
            pending.append(difference)
            if pending.count == Self.batchSize {
                try await apply(pending)
                pending = []
            }
        }
        try await apply(pending)
        return result
    }

    private static func difference(_ source: StoreEntry?, _ target: StoreEntry?) -> Difference? {
        guard let source else { return target.map { .extra($0) } }
        guard let target, target.key <= source.key else { return .missing(source) }
        if target.key < source.key { return .extra(target) }
        return source.value == target.value ? nil : .changed(source, targetRevision: target.revision)
    }

    /// Writes the differences concurrently, so that the store can batch its commits. A write that conflicts is left to
    /// the next pass.
    private func apply(_ differences: [Difference]) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for difference in differences {
                group.addTask {
                    switch difference {
                    case .missing(let entry): _ = try await target.put(entry.key, entry.value, expecting: .absent)
                    case .changed(let entry, let revision):
                        _ = try await target.put(entry.key, entry.value, expecting: .revision(revision))
                    case .extra(let entry): _ = try await target.delete(entry.key, expecting: entry.revision)
                    }
                }
            }
            try await group.waitForAll()
        }
    }

    /// The entries of a store without its record, read a page at a time.
    private struct Cursor {
        private let store: any ResourceStore
        private let revision: StoreRevision?
        private var page: ArraySlice<StoreEntry> = []
        private var last: StoreKey?
        private var isAtEnd = false

        init(_ store: any ResourceStore, at revision: StoreRevision?) {
            self.store = store
            self.revision = revision
        }

        mutating func peek() async throws -> StoreEntry? {
            while page.isEmpty, !isAtEnd {
                let next = try await store.list("/", at: revision, limit: pageSize, after: last)
                last = next.entries.last?.key
                isAtEnd = next.remaining == 0 || next.entries.isEmpty
                page = next.entries.filter { $0.key != HubRecord.key }[...]
            }
            return page.first
        }

        mutating func advance() { page.removeFirst() }
    }
}
