/// Runs several parts of a program at the same time until one of them ends. Then cancels the others, and waits until
/// they have ended too.
///
/// - Parameter parts: At least one part; `nil` stands for one that this program does without.
/// - Throws: The error of the part that ended first.
public func runTogether(_ parts: [(@Sendable () async throws -> Void)?]) async throws {
    try await firstResult(of: parts.compactMap(\.self))
}

/// Runs several operations at the same time until one of them ends. Then cancels the others, waits until they have
/// ended too, and returns the result of the first.
///
/// - Parameter operations: At least one operation. One that sleeps limits the time of the others.
/// - Throws: The error of the operation that ended first.
public func firstResult<Answer: Sendable>(
    of operations: [@Sendable () async throws -> Answer]
) async throws -> Answer {
    try await withThrowingTaskGroup(of: Answer.self) { group in
        for operation in operations { group.addTask(operation: operation) }
        guard let first = try await group.next() else { preconditionFailure("there is no operation to run") }
        group.cancelAll()
        return first
    }
}
