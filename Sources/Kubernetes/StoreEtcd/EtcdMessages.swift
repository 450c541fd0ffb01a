import APICore
import ResourceStore

/// A range of etcd's keys: from `start` up to `end`, if there is one.
struct EtcdRange: Sendable, Hashable {
    var start: [UInt8]
    /// The first key after the range; `nil` for the single key `start`.
    var end: [UInt8]?

    init(_ key: StoreKey) { start = Array(key.utf8) }

    init(from start: [UInt8], to end: [UInt8]) {
        self.start = start
        self.end = end
    }

    /// The keys with a prefix that come after `key`.
    init(prefix: StoreKey, after key: StoreKey? = nil) {
        let first = Array(prefix.utf8)
        // A key followed by a zero byte is its immediate successor.
        let next = key.map { Array($0.utf8) + [0] } ?? first
        start = first.lexicographicallyPrecedes(next) ? next : first
        // A single zero byte is etcd's notation for "to the last key".
        end = prefix.prefixEnd ?? [0]
    }

    /// The fields of every request that names keys.
    var json: JSONValue {
        var json: JSONValue = ["key": .string(Base64.encode(start))]
        if let end { json["range_end"] = .string(Base64.encode(end)) }
        return json
    }
}

/// A condition of a transaction, in etcd's own revision numbers.
struct EtcdCondition {
    var key: StoreKey
    /// The revision that stored the current value; 0 if the key must not exist.
    var revision: Int64

    init(_ key: StoreKey, is revision: Int64) {
        self.key = key
        self.revision = revision
    }

    fileprivate var json: JSONValue {
        var json = EtcdRange(key).json
        json["target"] = "MOD"
        json["result"] = "EQUAL"
        json["mod_revision"] = .string(String(revision))
        return json
    }
}

/// Returns a transaction that makes one change under conditions (`etcdserverpb.TxnRequest`). If they do not hold,
/// the response has the entry under the key of the first condition, and then the one under the key of the fence,
/// if there is one.
func transaction(_ conditions: [EtcdCondition], behind fence: EtcdCondition?, then operation: JSONValue) -> JSONValue {
    let read = conditions.prefix(1) + [fence].compactMap(\.self)
    return [
        "compare": .array((conditions + [fence].compactMap(\.self)).map(\.json)), "success": .array([operation]),
        "failure": .array(read.map { ["request_range": EtcdRange($0.key).json] }),
    ]
}

extension JSONValue {
    /// A 64-bit number, which protobuf's JSON writes as a string and omits if it is zero.
    func int64(_ field: String) -> Int64 { self[field]?.stringValue.flatMap { Int64($0) } ?? 0 }

    /// etcd's revision at the time of the response.
    func headerRevision() throws -> StoreRevision {
        let revision = self["header"]?.int64("revision") ?? 0
        if revision < 1 { throw StatusError(.serviceUnavailable, "etcd's response has no revision") }
        return StoreRevision(revision)
    }

    /// The entries of a range.
    func entries() throws -> [StoreEntry] { try (self["kvs"]?.arrayValue ?? []).map { try $0.entry() } }

    /// A key with its value (`mvccpb.KeyValue`).
    func entry() throws -> StoreEntry {
        StoreEntry(try storeKey(), try base64("value"), StoreRevision(int64("mod_revision")))
    }

    func storeKey() throws -> StoreKey {
        guard let key = StoreKey(utf8: try base64("key")) else {
            throw StatusError(.internalError, "etcd contains a key under the store's root that is not UTF-8")
        }
        return key
    }

    private func base64(_ field: String) throws -> [UInt8] {
        guard let text = self[field]?.stringValue else { return [] }
        guard let bytes = Base64.decode(text) else {
            throw StatusError(.serviceUnavailable, "etcd's response has invalid base64 in \(field)")
        }
        return bytes
    }
}

extension JSONValue {
    /// A change (`mvccpb.Event`), requested with the previous value.
    ///
    /// - Throws: `expired` if the previous value is already compacted, so that the event would be incomplete.
    func storeEvent() throws -> StoreEvent {
        guard let pair = self["kv"] else { throw StatusError(.serviceUnavailable, "etcd's event has no key") }
        let previous = try self["prev_kv"]?.entry()
        let entry = try pair.entry()
        if self["type"]?.stringValue == "DELETE" {
            guard let previous else { throw StatusError.revisionTooOld() }
            return .delete(revision: entry.revision, last: previous)
        }
        if previous == nil && pair.int64("version") > 1 { throw StatusError.revisionTooOld() }
        return .put(entry, previous: previous)
    }
}
