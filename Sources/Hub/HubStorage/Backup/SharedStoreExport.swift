import CorbelAPI
import Effects
import ResourceStore
import StoreEtcd
import StoreSQLite

/// Copies the objects in etcd to SQLite while hubs serve, so that every backup has one format.
struct SharedStoreExport: Sendable {
    let etcd: EtcdConfiguration
    let time: any TimeSource

    /// Writes the objects of one revision to a store in a new directory.
    ///
    /// - Throws: `conflict` unless the data directory has the store's CA.
    func write(to directory: String, for dataDirectory: String, files: any FileStore) async throws {
        let ca = try await files.read(dataDirectory + "/pki/hosts.pem", limit: 64 << 10)
        try await files.makeDirectory(directory, mode: 0o700)
        try await etcd.connect(files: files, time: time) { cluster in
            let found = try await HubRecord.find(in: try await cluster.store())
            guard let record = found?.record, record.keys.identity == ca else {
                throw StatusError(.conflict, "--store: \(etcd.address.text) is not the store of \(dataDirectory)")
            }
            try record.requireServing(etcd.address.text)
            let source = try await cluster.store(ahead: record.ahead)
            let revision = try await source.currentRevision()
            let copy = try await StoreMigration.open(directory, after: revision)
            defer { try? copy.close() }
            _ = try await StoreComparison(source: source, target: copy, sourceRevision: revision).synchronize { _ in }
        }
    }
}
