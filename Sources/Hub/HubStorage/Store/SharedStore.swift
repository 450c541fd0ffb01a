import CorbelAPI
import Effects
public import ResourceStore

/// A hub's membership in a store that several hubs share.
public struct SharedStore: Sendable {
    private let directory: DataDirectory
    /// The name of the store, for display.
    private let name: String

    public init(_ name: String, directory: DataDirectory) {
        self.name = name
        self.directory = directory
    }

    /// Copies the shared keys from the store into the data directory. The first hub instead stores the keys of its own
    /// directory, or new ones.
    ///
    /// - Returns: The record. This hub may write to the store only while the record is unchanged.
    /// - Throws: `conflict` if the store or the directory belongs to something else, or if the hub has moved
    ///   to another store.
    public func join(_ store: any ResourceStore) async throws -> HubRecord.Stored {
        while true {
            if let found = try await HubRecord.find(in: store) {
                try found.record.requireServing(name)
                try await directory.adopt(found.record.keys, of: name)
                if found.record.keys.isComplete { return found }
                // The record is from an older release with fewer shared keys. Changing it fences off the hubs that are
                // still running, which then exit. Keys of newer releases are kept, so each release changes the record
                // at most once.
                var record = found.record
                record.keys = record.keys.adding(try await directory.completeKeys())
                _ = try await store.put(HubRecord.key, record.json.encoded, expecting: .revision(found.revision))
                continue
            }
            try await requireNewStore(store)
            let record = HubRecord(state: .serving, keys: try await directory.completeKeys(), ahead: 0)
            // The first hub wins, and the loop reads the record again.
            _ = try await store.put(HubRecord.key, record.json.encoded, expecting: .absent)
        }
    }

    /// Rejects a store without a record, unless both the store and the hub are new.
    private func requireNewStore(_ store: any ResourceStore) async throws {
        if try await directory.files.entry(at: directory.storePath)?.size ?? 0 > 0 {
            throw StatusError(
                .conflict,
                "\(directory.path) contains a store of its own, and \(name) is empty: run `corbel hub migrate --from "
                    + "sqlite:\(directory.path) --to \(name)` to move it")
        }
        if try await directory.hasServed() {
            throw StatusError(
                .conflict,
                "\(name) is empty, but a hub has served from \(directory.path) before: specify the store that it "
                    + "served from, or remove \(directory.path)/pki/server.pem to start with an empty one")
        }
        let count = try await store.count("/")
        // Another hub may have started in the meantime.
        if count > 0, try await HubRecord.find(in: store) == nil {
            throw StatusError(
                .conflict, "\(name) contains \(count) keys that do not belong to a hub: specify another prefix")
        }
    }

    /// Watches the record of a store that this hub has joined, until it is cancelled.
    ///
    /// - Throws: `conflict` once this hub can no longer write: the store was migrated away, or the record has changed
    ///   and the hub must rejoin.
    public func watchRecord(_ store: any ResourceStore, joinedBy joined: HubRecord.Stored) async throws {
        while true {
            do {
                let start = try await store.currentRevision()
                guard let found = try await HubRecord.find(in: store) else {
                    throw StatusError(.conflict, "\(name) no longer belongs to a hub: it has been emptied")
                }
                try found.record.requireServing(name)
                guard found.revision == joined.servedRevision else {
                    throw StatusError(
                        .conflict,
                        "another hub has changed the shared record in \(name): restart this hub to rejoin")
                }
                for try await _ in try await store.watch(HubRecord.key, after: start) { break }
            } catch let error as StatusError where error.isTransient || error.reason == .expired {
                // The store is unavailable, or has compacted the revision: check again.
                try await directory.time.sleep(for: .seconds(1))
            }
        }
    }
}
