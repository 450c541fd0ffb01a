import ResourceStore

/// Finds the differences between two stores, and resolves them in the target. It reads both side by side, in the
/// order of their keys.
struct StoreComparison: Sendable {
    enum Difference: Sendable, Hashable {
        case missing(StoreEntry)
        /// The target has another value, at this revision.
        case other(StoreEntry, instead: StoreRevision)
        case surplus(StoreEntry)
    }

    private static let pageSize = 500
    /// How many differences are resolved at a time.
    private static let batch = 64

    let source: any ResourceStore
    let target: any ResourceStore

    /// The result of comparing everything.
    struct Result: Sendable, Hashable {
        var objects = 0
        var differences = 0
    }

    /// Compares every key and value of both stores, and changes the target where it differs from the source. Neither
    /// store is read at a single revision, so the two are only known to be equal if a pass finds no difference while
    /// nothing is written.
    func settle(_ progress: (Int) -> Void) async throws -> Result {
        var result = Result()
        var (left, right) = (Cursor(source), Cursor(target))
        var pending: [Difference] = []
        while true {
            let (one, other) = (try await left.peek(), try await right.peek())
            if one == nil, other == nil { break }
            let difference = Self.difference(one, other)
            if let one, other.map({ one.key <= $0.key }) ?? true {
                left.advance()
                result.objects += 1
                if result.objects % 1000 == 0 { progress(result.objects) }
            }
            if let other, one.map({ other.key <= $0.key }) ?? true { right.advance() }
            guard let difference else { continue }
            result.differences += 1
            pending.append(difference)
            if pending.count == Self.batch {
                try await carryOut(pending)
                pending = []
            }
        }
        try await carryOut(pending)
        return result
    }

    private static func difference(_ source: StoreEntry?, _ target: StoreEntry?) -> Difference? {
        guard let source else { return target.map { .surplus($0) } }
        guard let target, target.key <= source.key else { return .missing(source) }
        if target.key < source.key { return .surplus(target) }
        return source.value == target.value ? nil : .other(source, instead: target.revision)
    }

    /// Writes all differences concurrently: a store makes many writes durable together. A write that conflicts with
    /// another change is left to the next pass.
    private func carryOut(_ differences: [Difference]) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for difference in differences {
                group.addTask {
                    switch difference {
                    case .missing(let entry): _ = try await target.put(entry.key, entry.value, expecting: .absent)
                    case .other(let entry, let revision):
                        _ = try await target.put(entry.key, entry.value, expecting: .revision(revision))
                    case .surplus(let entry): _ = try await target.delete(entry.key, expecting: entry.revision)
                    }
                }
            }
            try await group.waitForAll()
        }
    }

    /// The entries of a store without its record, read a page at a time.
    private struct Cursor {
        private let store: any ResourceStore
        private var page: ArraySlice<StoreEntry> = []
        private var last: StoreKey?
        private var isAtEnd = false

        init(_ store: any ResourceStore) { self.store = store }

        mutating func peek() async throws -> StoreEntry? {
            while page.isEmpty, !isAtEnd {
                let next = try await store.list("/", at: nil, limit: pageSize, after: last)
                last = next.entries.last?.key
                isAtEnd = next.remaining == 0 || next.entries.isEmpty
                page = next.entries.filter { $0.key != HubRecord.key }[...]
            }
            return page.first
        }

        mutating func advance() { page.removeFirst() }
    }
}
