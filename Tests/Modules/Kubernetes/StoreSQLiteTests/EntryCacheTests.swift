import ResourceStore
import Testing

@testable import StoreSQLite

@Suite("Cache of entries")
struct EntryCacheTests {
    @Test("An entry that is written often does not displace the others")
    func rewritesEvictNothing() async throws {
        let cache = EntryCache(limit: 10_000)
        let quiet = StoreEntry("/quiet", [1], .initial)
        cache.apply([.put(quiet, previous: nil)])
        let busy = StoreEntry("/busy", [UInt8](repeating: 0, count: 1000), .initial.next)
        for _ in 0..<100 { cache.apply([.put(busy, previous: busy)]) }
        let found = try await cache.entry("/quiet") { nil }
        #expect(found == quiet)
    }
}
