/// Waits until other tasks have met a condition. If they never do, it throws once the time limit of the test is over.
public func until(_ isMet: () async throws -> Bool) async throws {
    while try await !isMet() {
        try Task.checkCancellation()
        await Task.yield()
    }
}
