import Hub
import CorbelAPI
import ResourceStore
import StoreSQLite

/// Access to a hub's SQLite store, as its backups need it.
struct SQLiteStoreArchive: StoreArchive {
    func copyStore(of directory: String, to path: String) async throws {
        try SQLiteArchive.copy(storeIn: directory, to: path)
    }

    func check(_ path: String) async throws -> ArchivedStore {
        let contents = try SQLiteArchive.check(path)
        return ArchivedStore(revision: contents.revision, objects: contents.objects)
    }

    func resetHistory(
        storeOf directory: String, _ body: @Sendable (any ResourceStore) async throws -> Void
    ) async throws {
        _ = try SQLiteArchive.resetHistory(storeIn: directory)
        let store = try SQLiteStore(directory: directory)
        do {
            try await body(store)
        } catch {
            // The first error says more than one from closing the store afterwards.
            try? store.close()
            throw error
        }
        try store.close()
    }
}
