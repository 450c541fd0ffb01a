import Etcd
import ResourceStore

/// The mapping of the store's keys and revisions to etcd, where keys have a prefix and revisions are lower by
/// a fixed number.
extension EtcdStore.Configuration {
    /// A key just before all keys of the root: `.` sorts before `/`.
    var beacon: StoreKey { StoreKey(root.text.dropLast() + ".beacon") }

    /// The range in etcd of all keys of the root and the beacon.
    var followed: EtcdRange { EtcdRange(from: Array(inEtcd(beacon).utf8), to: inEtcd(root).prefixEnd ?? [0]) }

    /// The revision at which etcd started. Revisions before it belong to another store, and are too old.
    var first: StoreRevision { fromEtcd(.initial) }

    func inEtcd(_ key: StoreKey) -> StoreKey { StoreKey(prefix + key.text) }

    func inEtcd(_ revision: StoreRevision) -> StoreRevision { StoreRevision(revision.rawValue - ahead) }

    /// etcd uses revision 0 for a key that does not exist. Nothing was ever stored at 0 or before, so such a revision
    /// is replaced by one that no key has.
    func inEtcd(_ condition: StoreCondition) -> EtcdCondition {
        let revision = condition.revision.map { inEtcd($0).rawValue }
        return EtcdCondition(inEtcd(condition.key), is: revision.map { $0 > 0 ? $0 : -1 } ?? 0)
    }

    func fromEtcd(_ revision: StoreRevision) -> StoreRevision { StoreRevision(revision.rawValue + ahead) }

    func fromEtcd(_ entry: StoreEntry) -> StoreEntry {
        // Every requested key has the prefix.
        let key = prefix.isEmpty ? entry.key : StoreKey(String(entry.key.text.utf8.dropFirst(prefix.utf8.count)) ?? "")
        return StoreEntry(key, entry.value, fromEtcd(entry.revision))
    }

    func fromEtcd(_ event: StoreEvent) -> StoreEvent {
        switch event {
        case .put(let entry, let previous): .put(fromEtcd(entry), previous: previous.map(fromEtcd))
        case .delete(let revision, let last): .delete(revision: fromEtcd(revision), last: fromEtcd(last))
        case .progress(let revision): .progress(fromEtcd(revision))
        }
    }
}

/// The state of a key in the store that a write requires.
struct StoreCondition {
    var key: StoreKey
    /// The revision that stored the key's value; `nil` if the key must not exist.
    var revision: StoreRevision?

    init(_ key: StoreKey, is revision: StoreRevision?) {
        self.key = key
        self.revision = revision
    }
}

extension EtcdClient {
    /// Writes the store's own key and returns the revision of that change.
    func putBeacon(of configuration: EtcdStore.Configuration) async throws -> StoreRevision {
        let beacon = EtcdRange(configuration.inEtcd(configuration.beacon)).json
        return configuration.fromEtcd(try await send("/v3/kv/put", beacon).headerRevision())
    }
}
