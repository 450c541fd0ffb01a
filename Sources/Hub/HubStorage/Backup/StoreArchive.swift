import CorbelAPI
import EffectsLinux
import ResourceStore
import StoreSQLite

/// The operations on a hub's SQLite store that backup and restore need.
struct StoreArchive: Sendable {
    /// Copies a consistent snapshot of the store in a directory into an empty file, while a hub continues to use it.
    func copyStore(of directory: String, to path: String) async throws {
        try await BlockingWork.run { try SQLiteArchive.copy(storeIn: directory, to: path) }
    }

    /// Checks a copy without changing it.
    func check(_ path: String) async throws -> ArchivedStore {
        let contents = try await BlockingWork.run { try SQLiteArchive.check(path) }
        return ArchivedStore(revision: contents.revision, objects: contents.objects)
    }

    /// Reads one value from a copy without changing it.
    func value(of key: StoreKey, in path: String) async throws -> [UInt8]? {
        try await BlockingWork.run { try SQLiteArchive.value(of: key, in: path) }
    }

    /// Advances the store in `directory` past every revision that a client may have seen, without changing any object.
    /// Then passes the store to `body`, and closes it.
    func resetHistory(
        storeOf directory: String, _ body: (any ResourceStore) async throws -> Void
    ) async throws {
        _ = try SQLiteArchive.resetHistory(storeIn: directory)
        let store = try SQLiteStore(directory: directory)
        do {
            try await body(store)
        } catch {
            // An error from closing must not hide `error`.
            try? store.close()
            throw error
        }
        try store.close()
    }
}

/// The revision and the number of objects of a store file.
struct ArchivedStore: Sendable, Hashable {
    var revision: StoreRevision
    var objects: Int
}
