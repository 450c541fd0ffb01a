import APIServer
import CorbelAPI
import ResourceClient
import ResourceStore
import Synchronization
import Testing

@Suite("The cache of recent objects")
struct ObjectCacheTests {
    private final class CountingStore: ResourceStore {
        let base = MemoryStore()
        let reads = Mutex(0)

        func get(_ key: StoreKey) async throws -> StoreEntry? {
            reads.withLock { $0 += 1 }
            return try await base.get(key)
        }

        func list(
            _ prefix: StoreKey, at revision: StoreRevision?, limit: Int?, after key: StoreKey?
        ) async throws -> StorePage {
            reads.withLock { $0 += 1 }
            return try await base.list(prefix, at: revision, limit: limit, after: key)
        }

        func freshness(of prefix: StoreKey, since revision: StoreRevision?) async throws -> StoreFreshness {
            try await base.freshness(of: prefix, since: revision)
        }

        func count(_ prefix: StoreKey) -> Int { 0 }
        func put(_ key: StoreKey, _ value: [UInt8], expecting: StoreExpectation) -> StoreOutcome {
            .mismatch(current: nil)
        }
        func delete(_ key: StoreKey, expecting revision: StoreRevision) -> StoreOutcome { .mismatch(current: nil) }
        func watch(_ prefix: StoreKey, after revision: StoreRevision?) throws -> StoreWatch {
            throw CancellationError()
        }
        func compact(_ revision: StoreRevision) {}
        func currentRevision() -> StoreRevision { .initial }
    }

    @Test("An object, its absence and a list are read again only after a change to them")
    func readsOnlyChanges() async throws {
        let store = CountingStore()
        let (client, cache) = (try await Server(store: store.base).client, ObjectCache(store: store, registry: .hub))
        let map = ConfigMap(namespace: "default", name: "a")
        func look() async throws -> [Int] {
            let found = try await cache.find(map.key) == nil ? 0 : 1
            let listed = try await cache.list(ConfigMap.definition, namespace: "default")?.count ?? -1
            return [found, listed, store.reads.withLock { $0 }]
        }
        #expect(try await look() == [0, 0, 2])
        _ = try await client.create(Secret(namespace: "default", name: "a"), by: "test")
        #expect(try await look() == [0, 0, 2])
        _ = try await client.create(map, by: "test")
        #expect(try await [look(), look()] == [[1, 1, 4], [1, 1, 4]])
        _ = try await client.create(ConfigMap(namespace: "default", name: "b"), by: "test")
        #expect(try await look() == [1, 2, 5])
        try await client.delete(map.key)
        #expect(try await look() == [0, 1, 7])
    }

    @Test("Neither a long name nor a long list gets into the cache")
    func boundsEntries() async throws {
        let store = CountingStore()
        let (client, cache) = (try await Server(store: store.base).client, ObjectCache(store: store, registry: .hub))
        let long = ConfigMap.key(namespace: "default", name: String(repeating: "a", count: 1000))
        #expect(try await cache.find(long) == nil && store.reads.withLock { $0 } == 0)
        for number in 0...100 {
            _ = try await client.create(ConfigMap(namespace: "default", name: "map-\(number)"), by: "test")
        }
        #expect(try await cache.list(ConfigMap.definition, namespace: "default") == nil)
    }
}
