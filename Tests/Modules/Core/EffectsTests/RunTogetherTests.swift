import CorbelAPI
import Effects
import Synchronization
import Testing

@Suite("Parts that run together", .timeLimit(.minutes(1)))
struct RunTogetherTests {
    /// Ends only when it is cancelled.
    private static let waiting: @Sendable () async throws -> Void = Signal().wait

    @Test("The first part that ends cancels the others")
    func firstToEndCancelsOthers() async throws { try await runTogether([Self.waiting, {}, nil, Self.waiting]) }

    @Test("The error of a part ends the others, and is thrown")
    func errorCancelsOthers() async {
        let error = StatusError(.conflict, "the part failed")
        await #expect(throws: error) { try await runTogether([Self.waiting, { throw error }]) }
    }

    @Test("The first operation that ends gives the result, once the others have ended too")
    func returnsFirstResult() async throws {
        let hasEnded = Mutex(false)
        let result: Int = try await firstResult(of: [
            { 1 },
            {
                try await Self.waiting()
                hasEnded.withLock { $0 = true }
                return 2
            },
        ])
        #expect(result == 1)
        #expect(hasEnded.withLock { $0 })
    }
}
