public import ResourceStore

/// The parts of a backup that depend on the kind of store.
public protocol StoreArchive: Sendable {
    /// Copies the store of a directory, as of one moment, into an empty file, while a hub continues to use it.
    func copyStore(of directory: String, to path: String) async throws

    /// Checks such a file without changing it.
    func check(_ path: String) async throws -> ArchivedStore

    /// Starts a new history for the store of a directory: every object stays as it is, and every revision that a
    /// client may have seen is in the past. Then passes the store to `body`, and closes it.
    func resetHistory(
        storeOf directory: String, _ body: @Sendable (any ResourceStore) async throws -> Void) async throws
}

/// The state of a store in a file.
public struct ArchivedStore: Sendable, Hashable {
    public var revision: StoreRevision
    public var objects: Int

    public init(revision: StoreRevision, objects: Int) {
        self.revision = revision
        self.objects = objects
    }
}
