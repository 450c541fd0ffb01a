import CorbelAPI
import ResourceStore
import Storage

/// The files of a ``ReplicatedStorage`` in a store, under keys that no API serves. A value is a line with the file's
/// size and time, followed by its content unless it is a blob.
struct FileIndex: Sendable {
    private static let prefix = "/.registry/"
    private static let attempts = 8
    private static let newline = UInt8(ascii: "\n")

    let store: any ResourceStore

    func file(_ key: String) async throws -> StoredFile? {
        try await store.get(StoreKey(Self.prefix + key)).map(Self.file(in:))
    }

    func content(_ key: String) async throws -> [UInt8]? {
        guard let entry = try await store.get(StoreKey(Self.prefix + key)) else { return nil }
        return Array(entry.value.drop { $0 != Self.newline }.dropFirst())
    }

    func files(below directory: String) async throws -> [StoredFile] {
        try await store.list(StoreKey("\(Self.prefix)\(directory)/")).entries.map(Self.file(in:))
    }

    func write(_ file: StoredFile, content: [UInt8] = []) async throws {
        let key = StoreKey(Self.prefix + file.key)
        let value = Array("\(file.size) \(file.modified.microseconds)\n".utf8) + content
        var expected = StoreExpectation.absent
        for _ in 0..<Self.attempts {
            guard case .mismatch(let current) = try await store.put(key, value, expecting: expected) else { return }
            expected = current.map { StoreExpectation.revision($0.revision) } ?? .absent
        }
        throw StatusError(.serviceUnavailable, "other requests keep writing \(file.key): try again")
    }

    /// A write at the same time counts as the later one.
    func remove(_ key: String) async throws {
        guard let entry = try await store.get(StoreKey(Self.prefix + key)) else { return }
        _ = try await store.delete(entry.key, expecting: entry.revision)
    }

    private static func file(in entry: StoreEntry) -> StoredFile {
        let line = String(repairing: entry.value.prefix { $0 != newline })
        let numbers = line.split(separator: " ").compactMap { Int64($0) }
        return StoredFile(
            key: String(entry.key.text.dropFirst(prefix.count)), size: numbers.first ?? 0,
            modified: Timestamp(microseconds: numbers.last ?? 0))
    }
}
