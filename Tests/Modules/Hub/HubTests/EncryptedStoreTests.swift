import CorbelAPI
import PKI
import ResourceStore
import Testing

@testable import HubStorage

@Suite("Encryption at rest")
struct EncryptedStoreTests {
    private let base = MemoryStore()
    private let value = Array("a secret value".utf8)

    @Test(
        "Every way of reading returns what was written, and the store below has none of it",
        arguments: ["/default/core/secrets/a/b", "/.hashes/admin", "/.backups"] as [StoreKey])
    func roundTrips(key: StoreKey) async throws {
        let store = try await EncryptedStore(base, key: RecoveryKey())
        let events = try await store.watch("/", after: nil).makeAsyncIterator()
        _ = try await store.put(key, value, expecting: .absent)
        let stored = try #require(try await base.get(key))
        #expect(stored.value.firstRange(of: value) == nil)
        await #expect(throws: StatusError.self) { try await EncryptedStore(base, key: RecoveryKey()) }

        let entry = StoreEntry(key, value, stored.revision)
        #expect(try await store.get(key) == entry)
        #expect(try await store.list("/").entries == [entry])
        #expect(try await store.put(key, [], expecting: .absent) == .mismatch(current: entry))
        _ = try await store.delete(key, expecting: entry.revision)
        let last = try await store.currentRevision()
        #expect(try await events.next() == .put(entry, previous: nil))
        #expect(try await events.next() == .delete(revision: last, last: entry))
    }

    @Test("A value that is copied to another name is not decrypted, and hides no other")
    func bindsValuesToNames() async throws {
        let store = try await EncryptedStore(base, key: RecoveryKey())
        _ = try await store.put("/default/core/secrets/a/b", value, expecting: .absent)
        let stolen = try await base.list("/").entries.flatMap(\.value)
        _ = try await base.put("/default/core/secrets/thief/b", stolen, expecting: .absent)
        #expect(try await store.list("/").entries.map(\.value) == [value, stolen])
    }
}
