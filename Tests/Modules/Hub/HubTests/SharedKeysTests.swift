import CorbelAPI
import EffectsLinux
import PKI
import ResourceStore
import TestSupport
import Testing

@testable import HubStorage

@Suite("The keys of hubs that share a store")
struct SharedKeysTests {
    private let store = MemoryStore()
    private let files = MemoryFiles()
    private let key = RecoveryKey()

    private func directory(_ path: String, key: RecoveryKey?) -> DataDirectory {
        DataDirectory(path: path, files: files, random: SystemRandom(), time: SystemClock(), givenRecoveryKey: key)
    }

    private func membership(of path: String) -> SharedStore {
        SharedStore("etcd://test", directory: directory(path, key: key))
    }

    private func join(from directory: String) async throws -> HubRecord.Stored {
        try await membership(of: directory).join(store)
    }

    @Test("A store from an older version gets the host CA once, for all of its hubs")
    func addsHostCAOnce() async throws {
        var old = try await join(from: "/old")
        old.record.keys = HubKeys(files: old.record.keys.files.filter { !$0.key.hasPrefix("hosts.") })
        _ = try await store.put(HubRecord.key, old.record.json.encoded, expecting: .revision(old.revision))
        let joined = try await join(from: "/one")
        #expect(joined.record.keys.isComplete)
        #expect(joined.record.keys.files["ca.pem"] == old.record.keys.files["ca.pem"])
        // Another hub, and the first one when it starts again.
        for directory in ["/two", "/one"] { #expect(try await join(from: directory) == joined) }
        #expect(files.texts["/one/pki/hosts.key"] != nil)
        #expect(files.texts["/one/pki/hosts.key"] == files.texts["/two/pki/hosts.key"])
    }

    @Test(
        "A hub exits when another adds a key, and then rejoins with the keys of both", .timeLimit(.minutes(1)))
    func rejoinsAfterKeyIsAdded() async throws {
        let joined = try await join(from: "/one")
        // The record of a newer version, with an additional key and without one that this version needs.
        var newer = joined.record
        newer.keys = HubKeys(
            files: newer.keys.files.filter { !$0.key.hasPrefix("tokens.") }.merging(["later.key": [1]]) { $1 })
        _ = try await store.put(HubRecord.key, newer.json.encoded, expecting: .revision(joined.revision))
        let error = await #expect(throws: StatusError.self) {
            try await membership(of: "/one").watchRecord(store, joinedBy: joined)
        }
        #expect(error?.reason == .conflict)
        let again = try await join(from: "/one")
        #expect(again.record.keys.isComplete && again.record.keys.files["later.key"] == [1])
        #expect(try await join(from: "/two") == again)
    }

    @Test("A hub that has lost its revision key cannot migrate")
    func missingRevisionKeyBlocksMigration() async throws {
        _ = try await join(from: "/old")
        try await files.writeDurably("/old/pki/server.pem", [], mode: 0o644)
        try await files.remove("/old/pki/revisions.key")
        let target = MemoryStore()
        let migration = StoreMigration(files: files, time: SystemClock(), random: SystemRandom()) { _ in }
        let error = await #expect(throws: StatusError.self) {
            try await migration.run(
                from: .init("sqlite:/old", store, dataDirectory: "/old"), to: .init("etcd://new", target), ahead: 0)
        }
        #expect(error?.message.contains("revisions.key is missing") == true)
        #expect(try await target.count("/") == 0)
    }

    @Test(
        "The store has no readable private key, and a hub joins only with the recovery key", arguments: [true, false])
    func requiresRecoveryKey(hasOtherKey: Bool) async throws {
        _ = try await join(from: "/one")
        let stored = String(decoding: try #require(try await store.get(HubRecord.key)).value, as: UTF8.self)
        #expect(stored.contains("CERTIFICATE") && !stored.contains("PRIVATE KEY"))
        let other = SharedStore("etcd://test", directory: directory("/two", key: hasOtherKey ? RecoveryKey() : nil))
        let error = await #expect(throws: StatusError.self) { try await other.join(store) }
        #expect(error?.message.contains("--recovery-key") == true && files.texts["/two/pki/ca.pem"] == nil)
    }

    @Test("A hub replaces neither a lost recovery key, nor its own by another")
    func keepsRecoveryKey() async throws {
        try await directory("/one", key: key).recordUse(of: key)
        for given in [nil, RecoveryKey()] {
            await #expect(throws: StatusError.self) { try await directory("/one", key: given).ensureRecoveryKey() }
        }
        #expect(files.texts["/one/pki/recovery.key"] == nil)
    }
}
