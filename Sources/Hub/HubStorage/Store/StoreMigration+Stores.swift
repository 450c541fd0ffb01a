import CorbelAPI
import Effects
import EffectsLinux
import ResourceStore
import StoreEtcd
import StoreSQLite

extension StoreMigration {
    /// The result of a migration.
    public struct Summary: Sendable {
        public let source: String
        public let target: String
        public let objects: Int
    }

    /// Moves a hub from the SQLite store in its data directory to etcd.
    ///
    /// - Throws: `notFound` if the directory has no store, `conflict` if etcd contains something else.
    public func run(fromDirectory path: String, to etcd: EtcdConfiguration) async throws -> Summary {
        guard try await files.exists(path + "/store.sqlite") else {
            throw StatusError(.notFound, "\(path) contains no store: no hub has served from it")
        }
        return try await FileLock(directory: path).hold {
            let local = try SQLiteStore(directory: path)
            // If closing fails, SQLite recovers from its write-ahead log at the next start.
            defer { try? local.close() }
            let source = Location("sqlite:\(path)", local, dataDirectory: path)
            return try await etcd.connect(files: files, time: time) { cluster in
                let next = try await local.currentRevision().rawValue + Self.revisionGap
                let ahead = try await HubRecord.find(in: try await cluster.store())?.record.ahead ?? next
                let target = Location(etcd.address.text, try await cluster.store(ahead: ahead))
                let objects = try await run(from: source, to: target, ahead: ahead)
                return Summary(source: source.name, target: target.name, objects: objects)
            }
        }
    }

    /// Moves a hub from etcd to an SQLite store in a data directory, which is created if it is missing.
    ///
    /// - Throws: `notFound` if etcd contains no hub, `conflict` if the directory contains something else.
    public func run(from etcd: EtcdConfiguration, toDirectory path: String) async throws -> Summary {
        try await etcd.connect(files: files, time: time) { cluster in
            let record = try await HubRecord.find(in: try await cluster.store())?.record
            let remote = try await cluster.store(ahead: record?.ahead ?? 0)
            let source = Location(etcd.address.text, remote)
            try await files.makeDirectory(path, mode: 0o700)
            return try await FileLock(directory: path).hold {
                let local = try await Self.open(path, after: try await remote.currentRevision())
                defer { try? local.close() }
                let target = Location("sqlite:\(path)", local, dataDirectory: path)
                let objects = try await run(from: source, to: target, ahead: 0)
                return Summary(source: source.name, target: target.name, objects: objects)
            }
        }
    }

    /// Opens the SQLite store in a directory. If it is empty, its revisions start `revisionGap` after `revision`.
    static func open(_ path: String, after revision: StoreRevision) async throws -> SQLiteStore {
        if try await isEmpty(path) {
            _ = try SQLiteArchive.resetHistory(storeIn: path, ahead: revision.rawValue + revisionGap)
        }
        return try SQLiteStore(directory: path)
    }

    private static func isEmpty(_ path: String) async throws -> Bool {
        let store = try SQLiteStore(directory: path)
        defer { try? store.close() }
        return try await store.count("/") == 0
    }
}
