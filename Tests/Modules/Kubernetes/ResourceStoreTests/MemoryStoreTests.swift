import ResourceStore
import StoreConformance
import Testing

@Suite("MemoryStore")
struct MemoryStoreTests {
    @Test("The store passes all conformance checks", .timeLimit(.minutes(1)), arguments: StoreCheck.all)
    func passesConformanceChecks(_ check: StoreCheck) async throws {
        try await check.run(on: MemoryStore(limits: check.limits))
    }
}
