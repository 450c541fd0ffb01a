import CorbelAPI
public import ResourceStore

/// What a store records about the hub that it belongs to: one entry beside all objects, which no API serves.
///
///     (none)  --a hub starts on a shared store----> serving
///     (none)  --a migration into it begins-----------> filling --everything is there--> serving
///     serving --a migration out of it----------------> moved
///
/// A shared store always has a record, with the keys that its hubs share. A store in files, whose keys are beside
/// it, has one only if a migration has touched it.
public struct HubRecord: Sendable, Hashable {
    public enum State: Sendable, Hashable {
        case serving
        /// A migration has yet to copy all of the objects.
        case filling(from: String)
        case moved(to: String)
    }

    /// Outside the prefix of every tenant.
    public static let key: StoreKey = "/.hub"
    /// The version of this format. A record with another one is refused.
    static let version = 1

    var state: State
    /// The last migration that involved the store, so that a migration only continues what it began itself; empty if
    /// there was none.
    var migration = ""
    var keys: HubKeys
    /// How far the store's revisions are ahead of those of its database.
    public var ahead: Int64

    /// A record, and the revision at which it was stored.
    public struct Found: Sendable, Hashable {
        public var record: HubRecord
        public var revision: StoreRevision

        /// The same revision in the store that hubs serve from. The record is read from a store that counts like
        /// its database, because only the record says how far ahead the other one is.
        public var servedRevision: StoreRevision { StoreRevision(revision.rawValue + record.ahead) }
    }

    public static func find(in store: any ResourceStore) async throws -> Found? {
        guard let entry = try await store.get(key) else { return nil }
        do {
            return Found(record: try HubRecord(json: JSONValue(parsing: entry.value)), revision: entry.revision)
        } catch let error as JSONError {
            throw StatusError(.internalError, "\(key) in the store is not a JSON document: \(error)")
        }
    }

    /// - Throws: `conflict`, saying what to do, if no hub may serve from the store.
    func requireServing(_ store: String) throws {
        switch state {
        case .serving: return
        case .filling(let source):
            throw StatusError(
                .conflict,
                "a migration from \(source) into \(store) was interrupted or is still running: run the same `corbel "
                    + "migrate` again")
        case .moved(let target):
            throw StatusError(
                .conflict, "the objects in \(store) were moved to \(target): serve from there instead")
        }
    }

    /// Rejects a store from which no hub may serve. A store without a record is accepted.
    static func requireServing(from store: any ResourceStore, named name: String) async throws {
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
        case .filling(let source):
            json["state"] = "Filling"
            json["from"] = .string(source)
        case .moved(let target):
            json["state"] = "Moved"
            json["to"] = .string(target)
        }
        return json
    }

    /// - Throws: `internalError` for anything that this program would not have written.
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
        case "Filling": state = .filling(from: json["from"]?.stringValue ?? "")
        case "Moved": state = .moved(to: json["to"]?.stringValue ?? "")
        default: throw StatusError(.internalError, "\(Self.key) in the store is in an unknown state")
        }
        keys = HubKeys(json: json["keys"] ?? [:])
        ahead = json["ahead"]?.stringValue.flatMap { Int64($0) } ?? 0
    }
}
