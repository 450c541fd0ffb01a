/// Runs several parts of a program at the same time until one of them ends. Then cancels the others, and waits until
/// they have ended too.
///
/// - Parameter parts: At least one part; `nil` elements are skipped.
/// - Throws: The error of the part that ended first.
public func runTogether(_ parts: [(@Sendable () async throws -> Void)?]) async throws {
    try await firstResult(of: parts.compactMap(\.self))
}

/// Runs several operations at the same time until one of them ends. Then cancels the others, waits until they have
/// ended too, and returns the result of the first.
///
/// - Parameter operations: At least one operation. An operation that only sleeps acts as a timeout.
/// - Throws: The error of the operation that ended first.
public func firstResult<Value: Sendable>(
    of operations: [@Sendable () async throws -> Value]
) async throws -> Value {
    try await withThrowingTaskGroup(of: Value.self) { group in
        for operation in operations { group.addTask(operation: operation) }
        guard let first = try await group.next() else { preconditionFailure("there is no operation to run") }
        group.cancelAll()
        return first
    }
}
