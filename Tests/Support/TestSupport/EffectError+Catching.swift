public import Effects

/// Runs an operation that must fail, and returns its error; `nil` if it succeeds or throws another type of error.
public func effectError(_ body: () async throws -> some Any) async -> EffectError? {
    do {
        _ = try await body()
        return nil
    } catch {
        return error as? EffectError
    }
}
