import APICore
import EffectsLinux
import Foundation
import GRDB
public import ResourceStore
import Synchronization

/// A store in an SQLite database in a directory.
///
/// The database is in WAL mode with `synchronous=FULL`: a write returns after its commit is on disk. Writes that
/// wait at the same time share one commit, but each is evaluated on its own. Reads do not wait for the writer, and
/// each sees one snapshot.
///
/// One process can open a directory at a time; a second one is refused. The connections close with `close()`, or else
/// when the last reference to the store and its watches is gone, which also unlocks the directory.
public final class SQLiteStore: ResourceStore {
    /// The version of the schema that this program writes. A database of a newer version is refused and left as it is.
    public static let schemaVersion = 1

    private let lock: FileLock.Held
    private let broadcaster: WatchBroadcaster
    let pool: DatabasePool
    private let writes: WriteQueue
    private let recent = EntryCache(limit: 16 << 20)

    /// Opens the store in a directory, and creates both if they do not exist.
    ///
    /// - Parameter directory: The path of a directory on a local file system that nothing else writes to.
    /// - Throws: A `StatusError`: `conflict` if another process has the directory open or a newer program wrote it,
    ///   `serviceUnavailable` or `internalError` if the files cannot be used.
    public init(directory: String, limits: WatchLimits = WatchLimits()) throws {
        lock = try Self.lock(directory)
        let path = directory + "/store.sqlite"
        let (pool, revision) = try StatusError.opening(path) {
            let pool = try Self.open(path)
            return (pool, try pool.read { try $0.currentRevision() })
        }
        self.pool = pool
        broadcaster = WatchBroadcaster(at: revision, limits: limits)
        writes = WriteQueue(pool, at: revision) { [broadcaster, recent] events in
            recent.apply(events)
            broadcaster.publish(events)
        }
    }

    /// Waits for operations in progress, moves the log into the database, and closes both, so that the database file
    /// is complete on its own. Later operations on the store fail.
    ///
    /// - Throws: A `StatusError`. Nothing is lost in that case: the log stays beside the database, and is read when
    ///   the store is next opened.
    public func close() throws {
        recent.removeAll()
        try StatusError.mapping {
            // Closing alone leaves the log behind if the last connection to close is a reader, which may not write.
            try pool.barrierWriteWithoutTransaction { _ = try $0.checkpoint(.truncate) }
            try pool.close()
        }
    }

    /// The number of writes and commits since the store was opened.
    public var statistics: SQLiteStatistics { writes.statistics }
}

/// The number of writes that became durable, and the number of commits that they took.
public struct SQLiteStatistics: Sendable, Hashable {
    public var writes = 0
    public var commits = 0
}

extension SQLiteStore {
    public func get(_ key: StoreKey) async throws -> StoreEntry? {
        try await recent.entry(key) {
            // A single statement sees one snapshot without a transaction around it.
            try await StatusError.mapping { try await pool.unsafeRead { try $0.entry(key) } }
        }
    }

    public func list(
        _ prefix: StoreKey, at revision: StoreRevision?, limit: Int?, after key: StoreKey?
    ) async throws -> StorePage {
        try await StatusError.mapping {
            try await pool.read { try $0.page(KeyRange(prefix, after: key), at: revision, limit: limit) }
        }
    }

    public func count(_ prefix: StoreKey) async throws -> Int {
        try await StatusError.mapping { try await pool.unsafeRead { try $0.count(KeyRange(prefix), at: nil) } }
    }

    public func put(
        _ key: StoreKey, _ value: [UInt8], expecting expectation: StoreExpectation
    ) async throws -> StoreOutcome {
        try await writes.submit(.put(key, value, expectation))
    }

    public func delete(_ key: StoreKey, expecting revision: StoreRevision) async throws -> StoreOutcome {
        try await writes.submit(.delete(key, revision))
    }

    public func watch(_ prefix: StoreKey, after revision: StoreRevision?) async throws -> StoreWatch {
        if let revision {
            try await StatusError.mapping { try await pool.read { try $0.check(revision) } }
        }
        return try await broadcaster.watch(prefix, after: revision) { [self] prefix, position in
            try await StatusError.mapping { try await pool.read { try $0.history(KeyRange(prefix), after: position) } }
        }
    }

    public func freshness(of prefix: StoreKey, since revision: StoreRevision?) async throws -> StoreFreshness {
        broadcaster.freshness(of: prefix, since: revision)
    }

    public func currentRevision() async throws -> StoreRevision {
        try await StatusError.mapping { try await pool.unsafeRead { try $0.currentRevision() } }
    }

    /// Removes the history in small steps, so that writers can commit in between. If a step fails or the task is
    /// cancelled, the next call removes the rest.
    public func compact(_ revision: StoreRevision) async throws {
        try await StatusError.mapping {
            try await pool.write { try $0.startCompaction(revision) }
            broadcaster.compact(revision)
            while try await pool.write({ try $0.compactStep() }) { try Task.checkCancellation() }
        }
    }
}
