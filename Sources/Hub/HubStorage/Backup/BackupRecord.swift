import Administration
import CorbelAPI
import PKI
import ResourceStore

/// What the hubs of a store share about their backups. No API serves it, and it is encrypted at rest.
struct BackupRecord: NestedObject {
    final class Fields: Sendable {
        let policy = Field<HubBackupPolicy>("policy", "The schedule and the bucket.")
        let lastAttempt = Field<Timestamp?>("lastAttempt", "When a hub last started a scheduled backup.")
        let lastSuccess = Field<Timestamp?>("lastSuccess", "The time of the last backup that a hub has completed.")
        let history = Field<String?>("history", "The ID of the restore that the store has come from.")
        let isKeySaved = Field<Bool>("keySaved", "Whether anybody has downloaded the recovery key.")
    }

    static let fields = Fields()
    static let key: StoreKey = "/.backups"
    private static let retryInterval = Duration.seconds(3600)

    var json: JSONValue

    /// Whether a scheduled backup should start. Times far ahead date from before the clock was set back.
    func isDue(at now: Timestamp) -> Bool {
        guard let interval = self.policy.interval else { return false }
        func isRecent(_ time: Timestamp?, _ period: Duration) -> Bool {
            time.map { now - $0 < period && $0 - now < period } ?? false
        }
        return !isRecent(self.lastSuccess, interval) && !isRecent(self.lastAttempt, min(interval, Self.retryInterval))
    }

    static func read(from store: any ResourceStore) async throws -> BackupRecord { parse(try await store.get(key)) }

    /// Changes the record atomically, and returns whether it differs now.
    @discardableResult
    static func change(in store: any ResourceStore, _ body: (inout BackupRecord) -> Void) async throws -> Bool {
        while true {
            let entry = try await store.get(key)
            var record = parse(entry)
            body(&record)
            if record.json == parse(entry).json { return false }
            let expected = entry.map { StoreExpectation.revision($0.revision) } ?? .absent
            if case .committed = try await store.put(key, record.json.encoded, expecting: expected) { return true }
        }
    }

    /// A damaged record counts as none, so that a new policy can replace it.
    private static func parse(_ entry: StoreEntry?) -> BackupRecord {
        BackupRecord(json: (try? JSONValue(parsing: entry?.value ?? [])) ?? [:])
    }
}

extension BackupRecord {
    /// Reads the record from its value in a copy of the store.
    init(encrypted value: [UInt8]?, with recoveryKey: RecoveryKey) {
        let plain = value.flatMap { recoveryKey.values.decrypt($0, named: Self.key.text) }
        self.init(json: (try? JSONValue(parsing: plain ?? [])) ?? [:])
    }
}
