import APICore
import Effects
import EffectsLinux
import Foundation
import GRDB

/// The schema, version 1.
///
/// - `change` is the log: one row for every write, at its revision. Rows are only ever appended, and compaction
///   removes the oldest. A value is in the database once, in the row of the write that stored it.
/// - `object` refers to the current row of each object in the log. Its rows are small and sorted by key: a get is two
///   lookups, a list is a range scan, and neither grows with the history of an object.
/// - `previous` links a row to the one that it replaced. It gives a watch the previous value and a list of the past
///   the former state of an object, and it identifies what compaction may remove: the predecessors of the rows up to
///   the compacted revision.
/// - `compaction` has the promised revision, below which reads are refused, and the revision up to which rows
///   have been removed.
///
/// Keys are blobs because blobs sort by their bytes. `deleted` distinguishes a deletion from an empty value.
private let schema = """
    CREATE TABLE change (
        revision INTEGER PRIMARY KEY,
        key BLOB NOT NULL,
        previous INTEGER,
        deleted INTEGER NOT NULL,
        value BLOB
    );
    CREATE TABLE object (
        key BLOB PRIMARY KEY,
        revision INTEGER NOT NULL
    ) WITHOUT ROWID;
    CREATE TABLE compaction (
        id INTEGER PRIMARY KEY CHECK (id = 1),
        promised INTEGER NOT NULL,
        removed INTEGER NOT NULL
    );
    INSERT INTO compaction VALUES (1, 1, 0);
    """

extension SQLiteStore {
    /// Creates the directory, and locks it. Only its owner may enter it, because the store contains secrets. If the
    /// directory exists, others may be able to enter it, so only the owner can read the database either. SQLite gives
    /// the log the same mode.
    static func lock(_ directory: String) throws -> FileLock.Held {
        do {
            try FileManager.default.createDirectory(
                atPath: directory, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
            let lock = try FileLock(directory: directory, name: "store.lock").acquire()
            try LinuxFiles.createPrivateFile(directory + "/store.sqlite")
            return lock
        } catch let error as EffectError where error.code == .busy {
            throw StatusError(.conflict, "\(error.message): stop it first")
        } catch {
            throw StatusError(.serviceUnavailable, "cannot use the directory \(directory): \(error)")
        }
    }

    /// Checks the version before opening the database for writing, because opening alone changes it.
    static func open(_ path: String) throws -> DatabasePool {
        if FileManager.default.fileExists(atPath: path) {
            try refuseTruncatedFile(path)
            try refuseNewerVersion(path)
        }
        let pool = try DatabasePool(path: path, configuration: configuration)
        try pool.writeWithoutTransaction { db in
            // GRDB sets NORMAL in WAL mode, and a power failure would then lose the last commits.
            try db.execute(sql: "PRAGMA synchronous = FULL")
            try db.execute(sql: "PRAGMA journal_size_limit = 67108864")
            // Checkpoint after 16 MB, so that a page that is written several times until then is moved only once.
            try db.execute(sql: "PRAGMA wal_autocheckpoint = 2000")
            // In kilobytes. Keeps the pages that writes use repeatedly in memory; SQLite's default is 2 MB.
            try db.execute(sql: "PRAGMA cache_size = -16000")
            try migrate(db)
        }
        return pool
    }

    private static var configuration: Configuration {
        var configuration = Configuration()
        configuration.maximumReaderCount = 4
        // All writes go through one queue, so the only other owner of the lock is an administrator with a tool.
        configuration.busyMode = .timeout(5)
        configuration.label = "store"
        // For new databases. Most objects take two to three kilobytes, and two would not fit into SQLite's 4096 bytes.
        configuration.prepareDatabase { try $0.execute(sql: "PRAGMA page_size = 8192") }
        return configuration
    }

    /// Refuses a file that is too short for a database. SQLite treats a file of one byte as empty, and reports
    /// one of a few more bytes as not a database. An empty file is what an interrupted first start leaves behind.
    private static func refuseTruncatedFile(_ path: String) throws {
        let size = try FileManager.default.attributesOfItem(atPath: path)[.size] as? Int ?? 0
        guard (1..<smallestDatabase).contains(size) else { return }
        throw StatusError(
            .internalError,
            "\(path): the store's database is damaged: it has \(size) bytes, but a database has at least "
                + "\(smallestDatabase)")
    }

    /// One page of the smallest size that SQLite supports.
    private static let smallestDatabase = 512

    static func refuseNewerVersion(_ path: String) throws {
        let found = try writtenVersion(path)
        guard found > schemaVersion else { return }
        throw StatusError(
            .conflict,
            "\(path) has schema version \(found), but this program supports versions up to \(schemaVersion): "
                + "use the program that wrote it or a newer one, or restore the backup from before the upgrade"
                + ", which loses all changes since")
    }

    private static func writtenVersion(_ path: String) throws -> Int {
        var configuration = Configuration()
        // The previous owner of the store may still be closing it.
        configuration.busyMode = .timeout(5)
        var reading = configuration
        reading.readonly = true
        do {
            return try DatabaseQueue(path: path, configuration: reading).read(version)
        } catch let error as DatabaseError where error.extendedResultCode == .SQLITE_READONLY_ROLLBACK {
            // A first start was interrupted while the database was switched to WAL mode. SQLite rolls the incomplete
            // write back only for a connection that may write, and can be read only after that.
            return try DatabaseQueue(path: path, configuration: configuration).read(version)
        }
    }

    private static func version(_ db: Database) throws -> Int {
        try Int.fetchOne(db, sql: "PRAGMA user_version") ?? 0
    }

    /// Migrates a database to the current schema. A new one has version 0. Older programs refuse it from then on.
    private static func migrate(_ db: Database) throws {
        let found = try version(db)
        guard found != schemaVersion else { return }
        try db.inTransaction(.exclusive) {
            // Migrations from older schemas belong here.
            if found == 0 { try db.execute(sql: schema) }
            try db.execute(sql: "PRAGMA user_version = \(schemaVersion)")
            return .commit
        }
    }
}
