import CorbelAPI
import ResourceStore

/// Texts in the store that no API serves, because their keys are outside the prefix of all objects. Hubs share them,
/// and backups and migrations include them.
struct PrivateRecords: Sendable {
    struct Record: Sendable {
        var name: String
        var text: String
        fileprivate var revision: StoreRevision
    }

    let store: any ResourceStore
    /// The prefix of the keys, such as `/.hashes/`.
    let prefix: String

    func find(_ name: String) async throws -> Record? { try await store.get(StoreKey(prefix + name)).map(record) }

    func all() async throws -> [Record] { try await store.list(StoreKey(prefix)).entries.map(record) }

    /// - Throws: `conflict` if the record is written at the same time.
    func write(_ text: String, as name: String) async throws {
        let expectation = try await find(name).map { StoreExpectation.revision($0.revision) } ?? .absent
        guard case .committed = try await store.put(StoreKey(prefix + name), Array(text.utf8), expecting: expectation)
        else { throw StatusError(.conflict, "another request is making the same change; try again") }
    }

    /// Replaces a record unless it has changed. Of several concurrent calls, only one returns `true`.
    func replace(_ record: Record, with text: String) async throws -> Bool {
        let key = StoreKey(prefix + record.name)
        let outcome = try await store.put(key, Array(text.utf8), expecting: .revision(record.revision))
        return if case .committed = outcome { true } else { false }
    }

    /// Removes a record unless it has changed. Of several concurrent calls, only one returns `true`.
    @discardableResult
    func remove(_ record: Record) async throws -> Bool {
        let outcome = try await store.delete(StoreKey(prefix + record.name), expecting: record.revision)
        return if case .committed = outcome { true } else { false }
    }

    private func record(_ entry: StoreEntry) -> Record {
        Record(
            name: String(entry.key.text.dropFirst(prefix.count)), text: String(repairing: entry.value),
            revision: entry.revision)
    }
}
