import ResourceStore
import StoreConformance
import StoreSQLite
import TestSupport
import Testing

@Suite("SQLiteStore conformance")
struct SQLiteConformanceTests {
    @Test("The store passes all conformance checks", .timeLimit(.minutes(2)), arguments: StoreCheck.all)
    func passesConformanceChecks(_ check: StoreCheck) async throws {
        try await ScratchDirectory.with { directory in
            try await check.run(on: SQLiteStore(directory: directory, limits: check.limits))
        }
    }
}
