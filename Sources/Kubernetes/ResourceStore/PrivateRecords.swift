import APICore

/// Texts in the store that no API serves, because their keys are outside the prefix of all objects. Hubs share them,
/// and backups and migrations include them.
public struct PrivateRecords: Sendable {
    public struct Record: Sendable {
        public var name: String
        public var text: String
        fileprivate var revision: StoreRevision
    }

    private let store: any ResourceStore
    private let prefix: String

    /// - Parameter prefix: The prefix of the keys, such as `/.hashes/`.
    public init(store: any ResourceStore, prefix: String) {
        self.store = store
        self.prefix = prefix
    }

    public func find(_ name: String) async throws -> Record? {
        try await store.get(StoreKey(prefix + name)).map(record)
    }

    public func all() async throws -> [Record] { try await store.list(StoreKey(prefix)).entries.map(record) }

    /// - Throws: `conflict` if the record is written at the same time.
    public func write(_ text: String, as name: String) async throws {
        let expectation = try await find(name).map { StoreExpectation.revision($0.revision) } ?? .absent
        guard case .committed = try await store.put(StoreKey(prefix + name), Array(text.utf8), expecting: expectation)
        else { throw StatusError(.conflict, "another request is making the same change; try again") }
    }

    /// Creates a record unless it exists. Of several concurrent calls, only one returns `true`.
    public func create(_ text: String, as name: String) async throws -> Bool {
        let outcome = try await store.put(StoreKey(prefix + name), Array(text.utf8), expecting: .absent)
        return if case .committed = outcome { true } else { false }
    }

    /// Replaces a record unless it has changed. Of several concurrent calls, only one returns `true`.
    public func replace(_ record: Record, with text: String) async throws -> Bool {
        let key = StoreKey(prefix + record.name)
        let outcome = try await store.put(key, Array(text.utf8), expecting: .revision(record.revision))
        return if case .committed = outcome { true } else { false }
    }

    /// Removes a record unless it has changed. Of several concurrent calls, only one returns `true`.
    @discardableResult
    public func remove(_ record: Record) async throws -> Bool {
        let outcome = try await store.delete(StoreKey(prefix + record.name), expecting: record.revision)
        return if case .committed = outcome { true } else { false }
    }

    private func record(_ entry: StoreEntry) -> Record {
        Record(
            name: String(entry.key.text.dropFirst(prefix.count)), text: String(repairing: entry.value),
            revision: entry.revision)
    }
}
