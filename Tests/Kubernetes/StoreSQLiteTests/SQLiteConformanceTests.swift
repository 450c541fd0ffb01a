import ResourceStore
import TestSupport
import StoreConformance
import StoreSQLite
import Testing

@Suite("SQLiteStore conformance")
struct SQLiteConformanceTests {
    @Test("The store passes all conformance checks", .timeLimit(.minutes(2)), arguments: StoreCheck.all)
    func conforms(_ check: StoreCheck) async throws {
        try await ScratchDirectory.with { directory in
            try await check.run(on: SQLiteStore(directory: directory, limits: check.limits))
        }
    }
}
