import CorbelAPI
public import ResourceStore

/// The entry in a store that identifies its hub and tracks migrations. No API serves it.
///
///     (none)    -> serving     a hub starts on an empty shared store
///     (none)    -> importing   a migration into the store starts
///     importing -> serving     that migration completes
///     serving   -> moved       a migration out of the store closes it
///
/// A shared store always has a record, which contains the encrypted keys of its hubs. An SQLite store has one only
/// after a migration, and its keys are in the data directory.
public struct HubRecord: Sendable, Hashable {
    enum State: Sendable, Hashable {
        case serving
        /// A migration has yet to copy all of the objects.
        case importing(from: String)
        case moved(to: String)
    }

    /// Outside the prefix of every tenant.
    static let key: StoreKey = "/.hub"
    /// The version of this format. A record with another one is refused.
    static let version = 1

    var state: State
    /// The ID of the last migration into or out of the store, so that only that migration can be resumed; empty if
    /// there was none.
    var migration = ""
    var keys: HubKeys
    /// The offset of the store's revisions from etcd's; see `EtcdStore.Configuration.ahead`.
    var ahead: Int64

    /// A record, and the revision at which it was stored.
    public struct Stored: Sendable, Hashable {
        var record: HubRecord
        var revision: StoreRevision

        /// `revision` as a serving hub sees it. The record is first read without the offset, because only the record
        /// contains that offset.
        var servedRevision: StoreRevision { StoreRevision(revision.rawValue + record.ahead) }
    }

    static func find(in store: any ResourceStore) async throws -> Stored? {
        guard let entry = try await store.get(key) else { return nil }
        do {
            return Stored(record: try HubRecord(json: JSONValue(parsing: entry.value)), revision: entry.revision)
        } catch let error as JSONError {
            throw StatusError(.internalError, "\(key) in the store is not a JSON document: \(error)")
        }
    }

    /// - Throws: `conflict` if the store is being migrated into, or was migrated away.
    func requireServing(_ store: String) throws {
        switch state {
        case .serving: return
        case .importing(let source):
            throw StatusError(
                .conflict,
                "a migration from \(source) into \(store) was interrupted or is still running: run the same `corbel "
                    + "hub migrate` again")
        case .moved(let target):
            throw StatusError(
                .conflict, "the objects in \(store) were moved to \(target): serve from there instead")
        }
    }

    /// Writes the record again, if there is one, which ends the hubs that have joined the store before.
    static func fenceOtherHubs(of store: any ResourceStore) async throws {
        guard let entry = try await store.get(key) else { return }
        // A conflict has the same effect.
        _ = try await store.put(key, entry.value, expecting: .revision(entry.revision))
    }

    /// Rejects a store from which no hub may serve. A store without a record is accepted.
    public static func requireServing(from store: any ResourceStore, named name: String) async throws {
        try await find(in: store)?.record.requireServing(name)
    }
}

extension HubRecord {
    var json: JSONValue {
        var json: JSONValue = [
            "version": JSONValue(Self.version), "migration": .string(migration), "ahead": .string(String(ahead)),
            "keys": keys.json,
        ]
        switch state {
        case .serving: json["state"] = "Serving"
        case .importing(let source):
            json["state"] = "Importing"
            json["from"] = .string(source)
        case .moved(let target):
            json["state"] = "Moved"
            json["to"] = .string(target)
        }
        return json
    }

    /// - Throws: `internalError` if the record has another version or an unknown state.
    init(json: JSONValue) throws {
        let version = json["version"]?.intValue ?? 0
        guard version == Self.version else {
            throw StatusError(
                .internalError,
                "\(Self.key) in the store has version \(version), but this program supports version \(Self.version)")
        }
        migration = json["migration"]?.stringValue ?? ""
        switch json["state"]?.stringValue {
        case "Serving": state = .serving
        case "Importing": state = .importing(from: json["from"]?.stringValue ?? "")
        case "Moved": state = .moved(to: json["to"]?.stringValue ?? "")
        default: throw StatusError(.internalError, "\(Self.key) in the store is in an unknown state")
        }
        keys = HubKeys(json: json["keys"] ?? [:])
        ahead = json["ahead"]?.stringValue.flatMap { Int64($0) } ?? 0
    }
}
