import ClientConformance
import Testing

@Suite("In-process client")
struct ConformanceTests {
    @Test("The client passes all conformance checks", .timeLimit(.minutes(1)), arguments: ClientCheck.all)
    func passesConformanceCheck(_ check: ClientCheck) async throws {
        try await check.run(on: try await Server().client)
    }
}
