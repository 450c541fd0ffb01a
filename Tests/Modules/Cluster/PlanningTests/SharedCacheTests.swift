import CorbelAPI
import Effects
import Planning
import Testing

@Suite struct SharedCacheTests {
    @Test("Callers with equal keys share one computation, and an error is not kept")
    func sharesComputations() async throws {
        let cache = SharedCache<String, Int>(limit: 1 << 20)
        await #expect(throws: StatusError.self) {
            try await cache.value(for: "a") { throw StatusError(.serviceUnavailable, "busy") }
        }
        let (started, finish) = (Signal(), Signal())
        async let first = cache.value(for: "a") {
            started.send()
            await finish.wait()
            return (1, 0)
        }
        await started.wait()
        async let second = cache.value(for: "a") { (2, 0) }
        finish.send()
        let values = try await [first, second]
        #expect(values == [1, 1])
    }

    @Test("Above its limit, the cache drops what was used least recently")
    func evicts() {
        let cache = SharedCache<String, Int>(limit: 250_000)
        cache.insert(1, bytes: 100_000, for: "a")
        cache.insert(2, bytes: 100_000, for: "b")
        _ = cache["a"]
        cache.insert(3, bytes: 100_000, for: "c")
        #expect([cache["a"], cache["b"], cache["c"]] == [1, nil, 3])
    }
}
