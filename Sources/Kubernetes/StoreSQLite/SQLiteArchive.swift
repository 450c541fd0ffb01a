import APICore
import Foundation
import GRDB
public import ResourceStore

/// Operations on the database file of a store: copying it while others write, checking it, and starting a new history.
public enum SQLiteArchive {
    /// The revision and the size of a database.
    public struct Contents: Sendable, Hashable {
        public var revision: StoreRevision
        public var objects: Int
    }

    /// How far a new history is ahead of the one that it continues: more revisions than a store goes through between
    /// a backup and its loss.
    public static let leap: Int64 = 1_000_000_000

    /// Writes a store's database, as it was at one moment, to a file that is new or empty. A process that has the
    /// store open can continue to write. The file survives the end of this process, but a power failure only once it
    /// has been synchronized.
    ///
    /// - Parameter directory: The directory of the store, which is not changed.
    /// - Throws: A `StatusError` that names the database.
    public static func copy(storeIn directory: String, to path: String) throws {
        let source = directory + "/store.sqlite"
        try reading(source) { try $0.execute(sql: "VACUUM INTO ?", arguments: [path]) }
    }

    /// Checks a database that nothing has open, without changing it.
    ///
    /// - Throws: A `StatusError` that names the file and what is wrong with it.
    public static func check(_ path: String) throws -> Contents {
        try reading(path) { db in
            let findings = try String.fetchAll(db, sql: "PRAGMA quick_check(3)")
            guard findings == ["ok"] else {
                throw StatusError(.internalError, "\(path) is damaged: \(findings.joined(separator: "; "))")
            }
            return try db.contents()
        }
    }

    /// Returns the value of a key in a database that nothing has open; `nil` if there is none.
    ///
    /// - Throws: A `StatusError` that names the file.
    public static func value(of key: StoreKey, in path: String) throws -> [UInt8]? {
        try reading(path) { try $0.entry(key)?.value }
    }

    /// Starts a new history for the store in a directory. All objects stay as they are and earlier revisions are
    /// refused. The revisions continue so far ahead that clients which know old ones notice, and list again.
    ///
    /// - Parameters:
    ///   - directory: A directory that nothing else has open.
    ///   - ahead: How far after the last revision of the old history the new one starts.
    public static func resetHistory(storeIn directory: String, ahead: Int64 = leap) throws -> Contents {
        let path = directory + "/store.sqlite"
        return try StatusError.opening(path) {
            let pool = try SQLiteStore.open(path)
            let contents = try pool.write { db in
                try db.startNewHistory(ahead: ahead)
                return try db.contents()
            }
            try pool.close()
            return contents
        }
    }

    private static func reading<Result>(_ path: String, _ body: (Database) throws -> Result) throws -> Result {
        guard FileManager.default.fileExists(atPath: path) else {
            throw StatusError(.notFound, "\(path) does not exist")
        }
        return try StatusError.opening(path) {
            try SQLiteStore.refuseNewerVersion(path)
            var configuration = Configuration()
            configuration.readonly = true
            configuration.busyMode = .timeout(5)
            return try DatabaseQueue(path: path, configuration: configuration).inDatabase(body)
        }
    }
}

extension Database {
    fileprivate func contents() throws -> SQLiteArchive.Contents {
        let objects = try Int.fetchOne(self, sql: "SELECT count(*) FROM object") ?? 0
        return SQLiteArchive.Contents(revision: try currentRevision(), objects: objects)
    }

    /// Deletes the rows that do not hold a current object, and adds a placeholder deletion with the new revision, which
    /// no watch can request.
    fileprivate func startNewHistory(ahead: Int64) throws {
        let revision = try currentRevision().rawValue + ahead
        try execute(sql: "DELETE FROM change WHERE revision NOT IN (SELECT revision FROM object)")
        try execute(
            sql: "INSERT INTO change (revision, key, previous, deleted, value) VALUES (?, ?, NULL, 1, NULL)",
            arguments: [revision, Data()])
        try execute(sql: "UPDATE compaction SET promised = ?, removed = ?", arguments: [revision, revision])
    }
}
